# Builds the simulator for web pages: terrarium.wasm, and libterrarium-browser.a for modules that contain users' protocols.
# clang compiles both from the program's sources to WebAssembly, with wasi-libc. TERRARIUM_BROWSER is AUTO (build them in
# release builds if the tools are installed), ON (fail if the tools are missing) or OFF.
set(TERRARIUM_BROWSER AUTO CACHE STRING "the simulator as a module for web pages: AUTO, ON or OFF")
set_property(CACHE TERRARIUM_BROWSER PROPERTY STRINGS AUTO ON OFF)
if(NOT TERRARIUM_BROWSER OR (TERRARIUM_BROWSER STREQUAL "AUTO" AND
                             (TERRARIUM_RECORD OR TERRARIUM_LEAN OR NOT CMAKE_BUILD_TYPE STREQUAL "Release")))
  return()
endif()
set(parts ${CMAKE_BINARY_DIR}/browser)
set(here ${CMAKE_SOURCE_DIR}/sim/browser)

# The compile and link commands. Users' modules need the same (sim/browser/README.md).
# clang deprecates this name of the target, but Debian 12's wasi-libc has no other.
set(target_flags --target=wasm32-wasi -Wno-deprecated -mexception-handling)
set(compile_flags ${target_flags} -std=gnu23 -O2 -fno-strict-aliasing -mllvm -wasm-enable-sjlj
    -isystem ${here}/libc -isystem ${here}/libs -I${CMAKE_SOURCE_DIR} -fmacro-prefix-map=${CMAKE_SOURCE_DIR}/=)
set(link_flags ${target_flags} -nostartfiles -Wl,--no-entry -Wl,--gc-sections -Wl,-u,terrarium_play -Wl,--strip-all -Wl,-z,stack-size=1048576)

find_program(TERRARIUM_BROWSER_CC clang-22)
find_program(TERRARIUM_BROWSER_AR llvm-ar-22)
set(why "")
if(NOT TERRARIUM_BROWSER_CC OR NOT TERRARIUM_BROWSER_AR)
  set(why "clang-22 or llvm-ar-22 was not found")
elseif(NOT TERRARIUM_BROWSER_WORKS STREQUAL TERRARIUM_BROWSER_CC)
  file(MAKE_DIRECTORY ${parts})
  file(WRITE ${parts}/try.c "#include <setjmp.h>\n#include <stdio.h>\nstatic jmp_buf landing;\n"
       "__attribute__((export_name(\"f\"))) int f(void)\n{\n    if (_setjmp(landing) == 0) {\n        puts(\"\");\n        longjmp(landing, 1);\n    }\n    return 1;\n}\n")
  execute_process(COMMAND ${TERRARIUM_BROWSER_CC} ${compile_flags} ${link_flags} ${parts}/try.c ${here}/jump.c -o ${parts}/try.wasm
                  RESULT_VARIABLE failed OUTPUT_VARIABLE said ERROR_VARIABLE said)
  if(failed)
    string(REGEX REPLACE "\n.*" "" why "${said}")
  else()
    set(TERRARIUM_BROWSER_WORKS ${TERRARIUM_BROWSER_CC} CACHE INTERNAL "this compiler can do it")
  endif()
endif()
if(why)
  if(TERRARIUM_BROWSER STREQUAL "AUTO")
    message(STATUS "Skipping the WebAssembly module: ${why}")
    return()
  endif()
  message(FATAL_ERROR "TERRARIUM_BROWSER: ${why}\nDebian: apt-get install clang-22 llvm-22 lld-22 wasi-libc libclang-rt-22-dev-wasm32")
endif()

# Compiles FILE to an object, with options that only this file needs.
function(browser_object file)
  file(RELATIVE_PATH name ${CMAKE_SOURCE_DIR} ${file})
  set(object ${parts}/${name}.o)
  get_filename_component(folder ${object} DIRECTORY)
  file(MAKE_DIRECTORY ${folder})
  add_custom_command(OUTPUT ${object}
    COMMAND ${compiler_launcher} ${TERRARIUM_BROWSER_CC} ${compile_flags} ${ARGN} -MD -MF ${object}.d -c ${file} -o ${object}
    DEPENDS ${file} DEPFILE ${object}.d COMMENT "Building WebAssembly object ${name}.o" VERBATIM)
  set(objects ${objects} ${object} PARENT_SCOPE)
endfunction()

execute_process(COMMAND ${TERRARIUM_BROWSER_CC} -dumpversion OUTPUT_VARIABLE clang_version)
terrarium_werror(clang_werror Clang "${clang_version}")
set(warnings -Wall -Wextra -Wno-unused-parameter ${clang_werror})
set(folders base base/* tree protocol protocol/* ${sim_world_folders} sim/zk sim/zk/* sim/browser sim/browser/libs)
set(map " X(zookeeper)")
foreach(guest ${TERRARIUM_GUESTS})
  if(NOT guest STREQUAL "guest_libraft") # a library of the system
    string(REPLACE guest_ "" name ${guest})
    list(APPEND folders examples/${name})
    string(APPEND map " X(${name})")
  endif()
endforeach()
list(TRANSFORM folders PREPEND ${CMAKE_SOURCE_DIR}/)
list(TRANSFORM folders APPEND /*.c)
file(GLOB sources CONFIGURE_DEPENDS ${folders})
# Leave out the files that depend on the system's dynamic loader, and the list of guests.
list(FILTER sources EXCLUDE REGEX "/sim/world/(libc|object)\\.c$|/sim/browser/built\\.c$|/sim/report/view/view_(page|files)\\.c$")
set(objects "")
foreach(source ${sources})
  browser_object(${source} ${warnings})
endforeach()
foreach(name deflate inffast inflate inftrees trees)
  browser_object(${CMAKE_SOURCE_DIR}/vendor/zlib/${name}.c -w)
endforeach()
set(archive ${CMAKE_BINARY_DIR}/libterrarium-browser.a)
list(JOIN objects "\n" lines)
file(CONFIGURE OUTPUT ${parts}/objects CONTENT "${lines}\n")
add_custom_command(OUTPUT ${archive}
  COMMAND ${CMAKE_COMMAND} -E rm -f ${archive}
  COMMAND ${TERRARIUM_BROWSER_AR} rcs ${archive} @${parts}/objects
  DEPENDS ${objects} COMMENT "Linking WebAssembly archive libterrarium-browser.a" VERBATIM)

set(objects "")
browser_object(${here}/built.c ${warnings} "-DGUESTS_MAP(X)=${map}")
set(module ${CMAKE_BINARY_DIR}/terrarium.wasm)
add_custom_command(OUTPUT ${module}
  COMMAND ${TERRARIUM_BROWSER_CC} ${link_flags} ${objects} ${archive} -o ${module}
  DEPENDS ${objects} ${archive} COMMENT "Linking WebAssembly module terrarium.wasm" VERBATIM)

# The form in which the timeline page embeds the module (cli/view_module.c).
set(packed ${parts}/terrarium.wasm.gz)
add_custom_command(OUTPUT ${packed}
  COMMAND sh -c "gzip -9 -n -c \"$1\" >\"$2\"" sh ${module} ${packed}
  DEPENDS ${module} VERBATIM)
add_custom_target(browser ALL DEPENDS ${module} ${packed})
if(NOT TERRARIUM_PAGE_SIMULATOR)
  set(TERRARIUM_PAGE_SIMULATOR ${packed})
endif()
