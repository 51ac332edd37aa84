# Terrarium's build has one target per folder, including its subfolders. ARCHITECTURE.md lists which folders may include which.
cmake_minimum_required(VERSION 3.22...3.25)
project(terrarium VERSION 0.9.0 LANGUAGES C)
if(NOT PROJECT_IS_TOP_LEVEL)
  include(cmake/embedded.cmake) # the client library alone
  return()
endif()

set(CMAKE_C_STANDARD 11)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()

set(CMAKE_C_FLAGS_RELEASE "-O2 -DNDEBUG")

option(TERRARIUM_ASAN "AddressSanitizer" OFF)
option(TERRARIUM_TSAN "ThreadSanitizer" OFF)
option(TERRARIUM_UBSAN "UndefinedBehaviorSanitizer" OFF)
option(TERRARIUM_COVERAGE "coverage counters" OFF)
option(TERRARIUM_FUZZ "libFuzzer targets (clang)" OFF)
option(TERRARIUM_LTO "use link-time optimisation for the program and benchmarks (gcc, release builds)" ON)
set(TERRARIUM_PROFILE "" CACHE PATH "where it is recorded how the program runs (gcc; cmake/flags.cmake)")
option(TERRARIUM_RECORD "record that" OFF)
option(TERRARIUM_JEMALLOC "link the program with jemalloc if it is installed" ON)
set(TERRARIUM_WERROR OFF CACHE STRING "treat warnings as errors: ON, OFF, or AUTO (only with the compilers of CI), as the presets do")
option(TERRARIUM_LEAN "compile each file once: leave out the WebAssembly module and terrarium-guided" OFF)
# With the sanitizers, optimisation takes three quarters of the compile time, and pays only for the hottest code.
set(TERRARIUM_OPTIMISED "" CACHE STRING "the folders that an unoptimised build compiles with -O1")
option(TERRARIUM_TESTS "build the tests (requires libcheck) and benchmarks" ON)

# Without its depend mode, ccache preprocesses each new file twice, which makes a first build a quarter slower.
find_program(CCACHE ccache)
set(compiler_launcher ${CMAKE_C_COMPILER_LAUNCHER})
if(CCACHE AND NOT compiler_launcher)
  set(compiler_launcher env CCACHE_DEPEND=1 ${CCACHE})
endif()
if(NOT TERRARIUM_PROFILE) # ccache does not look at profiles, which only the native code uses
  set(CMAKE_C_COMPILER_LAUNCHER ${compiler_launcher})
endif()

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(flags)
include(libraries)
include(kerberos)

# Defines a library from the .c files directly inside the given folders. Folder names may be glob patterns.
function(terrarium_library name)
  list(TRANSFORM ARGN APPEND /*.c OUTPUT_VARIABLE patterns)
  file(GLOB sources CONFIGURE_DEPENDS ${patterns})
  if(NOT sources)
    add_library(${name} INTERFACE)
    target_include_directories(${name} INTERFACE ${CMAKE_SOURCE_DIR})
    return()
  endif()
  add_library(${name} STATIC ${sources})
  target_include_directories(${name} PUBLIC ${CMAKE_SOURCE_DIR})
  target_link_libraries(${name} PRIVATE terrarium_flags)
  target_compile_options(${name} PRIVATE ${TERRARIUM_OBJECT_OPTIONS} ${TERRARIUM_PROFILE_OPTIONS})
  if(TERRARIUM_PROFILE AND NOT TERRARIUM_RECORD)
    set_property(SOURCE ${sources} APPEND PROPERTY OBJECT_DEPENDS ${TERRARIUM_PROFILE}/recorded)
  endif()
endfunction()

# The core must not call the system directly, so base/banned.h is included before each of its files. The exceptions are
# mem_heap.c, which calls malloc, and ensure.c, which calls abort. hash.c and json_read.c include headers (xxHash, SSE2) that
# mention malloc but never call it.
function(terrarium_ban)
  list(TRANSFORM ARGN APPEND /*.c OUTPUT_VARIABLE patterns)
  file(GLOB sources CONFIGURE_DEPENDS ${patterns})
  list(FILTER sources EXCLUDE REGEX "base/(mem_heap|ensure|hash|json_read)\\.c$")
  set_property(SOURCE ${sources} APPEND PROPERTY COMPILE_OPTIONS -include ${CMAKE_SOURCE_DIR}/base/banned.h)
  set_property(SOURCE ${sources} APPEND PROPERTY OBJECT_DEPENDS ${CMAKE_SOURCE_DIR}/base/banned.h)
endfunction()

terrarium_ban(base base/* tree protocol protocol/*)
foreach(folder ${TERRARIUM_OPTIMISED})
  file(GLOB sources ${folder}/*.c)
  set_property(SOURCE ${sources} APPEND PROPERTY COMPILE_OPTIONS -O1)
endforeach()
terrarium_library(base base base/*)
target_link_libraries(base PUBLIC terrarium_libs_base)
terrarium_library(tree tree)
file(GLOB protocol_folders LIST_DIRECTORIES true CONFIGURE_DEPENDS protocol/*)
list(FILTER protocol_folders EXCLUDE REGEX "/(lines|[^/]*\\.[a-z]+)$")
terrarium_library(protocol protocol ${protocol_folders})
terrarium_library(lines protocol/lines) # apart, because coverage and guided search measure `protocol` as the server
terrarium_library(command command)
include(folders)
terrarium_library(sim ${sim_folders})
list(TRANSFORM sim_command_folders APPEND /*.c OUTPUT_VARIABLE patterns)
file(GLOB sources CONFIGURE_DEPENDS ${patterns})
add_library(sim_commands OBJECT ${sources})
target_link_libraries(sim_commands PUBLIC command PRIVATE sim terrarium_flags)
terrarium_whole(sim_commands)
# These objects are part of the program and of the installed libraries, which users may link into shared libraries.
foreach(target base command sim sim_commands)
  target_compile_options(${target} PRIVATE -fPIC -fno-semantic-interposition)
endforeach()
terrarium_library(simzk sim/zk sim/zk/*)
terrarium_library(live live live/disk live/http live/loop live/net live/os live/tls)
terrarium_library(kerberos ${kerberos_folders})
target_include_directories(kerberos SYSTEM PRIVATE ${kerberos_includes})
target_compile_options(kerberos PRIVATE -fPIC) # it is part of the client library, and refers to dlopen
target_link_libraries(kerberos PUBLIC base Threads::Threads ${CMAKE_DL_LIBS})
terrarium_library(client client)
foreach(pair "tree;base" "protocol;tree" "lines;protocol" "command;base" "sim;base" "simzk;sim" "simzk;lines" "live;base"
        "live;terrarium_libs_live" "live;kerberos" "client;protocol" "client;kerberos" "client;Threads::Threads")
  list(GET pair 0 user)
  list(GET pair 1 used)
  get_target_property(kind ${user} TYPE)
  if(kind STREQUAL "INTERFACE_LIBRARY")
    target_link_libraries(${user} INTERFACE ${used})
  else()
    target_link_libraries(${user} PUBLIC ${used})
  endif()
endforeach()

add_subdirectory(examples)
include(browser)
include(page)
target_sources(sim PRIVATE ${view_files_source})
add_library(view_module STATIC ${view_gzipped_source} ${view_module_source})
target_include_directories(view_module PRIVATE ${CMAKE_SOURCE_DIR})
add_subdirectory(cli)
# These folders parse options, write reports or the text of a world, or wait for worlds and traced programs. Little time is
# spent in them, so they are optimised for size.
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  foreach(folder cli/bench cli/server cli/shell cli/sim cli/sim/* sim/campaign sim/cmd sim/load sim/report sim/report/plot
          cli/testserver sim/inspect sim/programs/kernel sim/programs/kernel/proc sim/programs/tracer sim/runner/review
          sim/cluster sim/templates sim/programs sim/programs/layer sim/report/view sim/zk/programs sim/zk/report
          cli cli/store command sim/search sim/search/random sim/zk/fuzz
          sim/search/explore sim/search/likely sim/search/nearby sim/search/shrink)
    file(GLOB sources ${folder}/*.c)
    list(FILTER sources EXCLUDE REGEX "/server(_audit|_debug|_log)?\\.c$") # these may run for each request
    list(FILTER sources EXCLUDE REGEX "/kernel/(crashes|mappings|output)\\.c$") # and these for each byte
    set_property(SOURCE ${sources} DIRECTORY . cli APPEND PROPERTY COMPILE_OPTIONS -Os)
  endforeach()
  set_property(SOURCE sim/scenario/scenario_explain.c sim/scenario/scenario_warn.c sim/support/demangle.c
               DIRECTORY . cli APPEND PROPERTY COMPILE_OPTIONS -Os)
endif()
include(guided)
add_subdirectory(client)
include(simulator)
if(CMAKE_GENERATOR MATCHES "Makefiles" AND TARGET browser) # there two targets would make the module at once
  add_dependencies(view_module browser)
endif()
if(TERRARIUM_TESTS)
  add_subdirectory(bench)
  enable_testing()
  add_subdirectory(tests)
endif()
include(packaging/install.cmake)
include(packaging/package.cmake)
include(packaging/list.cmake)
