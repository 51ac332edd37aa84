# Builds the simulator library for users' programs: terrarium::sim, with the headers base/step.h, sim/sim.h, sim/guest.h,
# sim/service.h, sim/byzantine.h, sim/main.h and those that they include. All other symbols are hidden. The library's
# global variables are in one section, so that sim/world/isolate.c can distinguish them from those of the user's program.
set(root ${PROJECT_SOURCE_DIR})
set(made ${PROJECT_BINARY_DIR})
if(PROJECT_IS_TOP_LEVEL)
  # The library has the objects of the program, except those that need the compression and cryptography libraries.
  set(parts base command sim sim_commands)
  set(objects "$<FILTER:$<TARGET_OBJECTS:base>,EXCLUDE,/base/codec/[^/]*$>" $<TARGET_OBJECTS:command> $<TARGET_OBJECTS:sim>
      $<TARGET_OBJECTS:sim_commands>)
else()
  include(${root}/cmake/folders.cmake)
  set(patterns base command ${sim_folders} ${sim_command_folders})
  list(TRANSFORM patterns REPLACE "(.+)" "${root}/\\1/*.c")
  file(GLOB sources CONFIGURE_DEPENDS ${patterns})
  include(${root}/cmake/page.cmake)
  set(parts terrarium_sim_parts)
  set(objects $<TARGET_OBJECTS:terrarium_sim_parts>)
  add_library(terrarium_sim_parts STATIC EXCLUDE_FROM_ALL ${sources})
  target_include_directories(terrarium_sim_parts PRIVATE ${root})
  # The enclosing project's warnings, which may be errors, are meant for its own code.
  target_compile_options(terrarium_sim_parts PRIVATE -O2 -fno-strict-aliasing -fno-lto -fvisibility=default -w)
  set_target_properties(terrarium_sim_parts PROPERTIES C_STANDARD 23 C_STANDARD_REQUIRED ON C_EXTENSIONS ON UNITY_BUILD OFF
                        POSITION_INDEPENDENT_CODE ON INTERPROCEDURAL_OPTIMIZATION OFF C_CLANG_TIDY "" C_CPPCHECK "")
endif()

set(object ${made}/terrarium-sim.o)
file(WRITE ${made}/terrarium-sim.ld
     "SECTIONS { terrasim_data : { *(.data .data.rel .data.rel.local .data.rel.local.* .bss .bss.* COMMON) } }\n")
add_custom_command(OUTPUT ${made}/libterrarium-sim.a ${made}/libterrarium-sim.so.1
  COMMAND ${CMAKE_C_COMPILER} -r -nostdlib -fno-lto -o ${object} -Wl,-T,${made}/terrarium-sim.ld ${objects}
  COMMAND ${CMAKE_OBJCOPY} --wildcard --keep-global-symbol=terrasim_* --remove-section=.gnu.*lto_* ${object}
  COMMAND ${CMAKE_COMMAND} -E rm -f ${made}/libterrarium-sim.a
  COMMAND ${CMAKE_AR} rcs ${made}/libterrarium-sim.a ${object}
  COMMAND ${CMAKE_C_COMPILER} -shared -fno-lto -o ${made}/libterrarium-sim.so.1 ${object} -Wl,-soname,libterrarium-sim.so.1
          -Wl,-Bsymbolic -ldl
  DEPENDS ${parts} ${objects} COMMENT "Linking the simulator library" COMMAND_EXPAND_LISTS VERBATIM)
add_custom_target(terrarium_simulator DEPENDS ${made}/libterrarium-sim.a)

set(headers base/bits.h base/bytes.h base/digest.h base/ensure.h base/err.h base/hash.h base/heap.h base/list.h base/map.h
    base/mem.h base/names.h base/rand.h base/ring.h base/sorted.h base/span.h base/step.h base/text.h sim/guest.h sim/main.h
    sim/byzantine.h sim/names.h sim/service.h sim/sim.h)
if(NOT PROJECT_IS_TOP_LEVEL)
  foreach(header ${headers})
    configure_file(${root}/${header} ${made}/include/terrarium-sim/${header} COPYONLY)
  endforeach()
  add_library(terrarium::sim STATIC IMPORTED GLOBAL)
  add_dependencies(terrarium::sim terrarium_simulator)
  set_target_properties(terrarium::sim PROPERTIES IMPORTED_LOCATION ${made}/libterrarium-sim.a
                        INTERFACE_INCLUDE_DIRECTORIES ${made}/include/terrarium-sim INTERFACE_LINK_LIBRARIES "${CMAKE_DL_LIBS}")
  return()
endif()

set_property(GLOBAL APPEND PROPERTY TERRARIUM_INSTALLED_HEADERS ${headers})

# This is a separate component because it is a separate package.
configure_file(${root}/packaging/terrarium-sim.pc.in ${made}/terrarium-sim.pc @ONLY)
install(FILES ${made}/libterrarium-sim.a ${made}/libterrarium-sim.so.1 DESTINATION lib COMPONENT simulator)
install(CODE "get_filename_component(prefix \"\${CMAKE_INSTALL_PREFIX}\" ABSOLUTE)
  execute_process(COMMAND ${CMAKE_COMMAND} -E create_symlink libterrarium-sim.so.1
  \"\$ENV{DESTDIR}\${prefix}/lib/libterrarium-sim.so\")
  list(APPEND CMAKE_INSTALL_MANIFEST_FILES \"\${prefix}/lib/libterrarium-sim.so\")" COMPONENT simulator)
install(FILES ${made}/terrarium-sim.pc DESTINATION lib/pkgconfig COMPONENT simulator)
if(TARGET browser)
  install(FILES ${made}/libterrarium-browser.a DESTINATION lib/wasm32-wasi COMPONENT simulator) # where clang looks for it
endif()
foreach(folder base sim)
  set(those ${headers})
  list(FILTER those INCLUDE REGEX "^${folder}/")
  list(TRANSFORM those PREPEND ${root}/)
  install(FILES ${those} DESTINATION include/terrarium-sim/${folder} COMPONENT simulator)
endforeach()
include(CMakePackageConfigHelpers)
write_basic_package_version_file(${made}/terrarium-sim-config-version.cmake COMPATIBILITY SameMajorVersion)
install(FILES ${root}/packaging/terrarium-sim-config.cmake ${made}/terrarium-sim-config-version.cmake
        DESTINATION lib/cmake/terrarium-sim COMPONENT simulator)
