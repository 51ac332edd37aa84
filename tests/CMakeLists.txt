# Builds the test programs. ctest/ registers the tests, and tests/README.md explains how to run them.

# Flags for libcheck's macros and the generated suites. Link this after terrarium_flags, so that these flags take precedence.
# Optimising the expanded assertions would take longer than running the tests.
add_library(terrarium_test_flags INTERFACE)
target_compile_options(terrarium_test_flags INTERFACE -Wno-missing-prototypes -Wno-format-nonliteral
  -Wno-format-extra-args -Wno-pedantic -Wno-null-dereference
  $<$<C_COMPILER_ID:Clang>:-Wno-gnu-zero-variadic-macro-arguments> $<$<NOT:$<BOOL:${TERRARIUM_FUZZ}>>:-O0>)
target_include_directories(terrarium_test_flags INTERFACE ${CMAKE_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})

add_library(terrarium_check INTERFACE)
target_link_libraries(terrarium_check INTERFACE terrarium_flags terrarium_test_flags PkgConfig::CHECK)
target_compile_definitions(terrarium_check INTERFACE SOURCE_DIR="${CMAKE_SOURCE_DIR}" BINARY_DIR="${CMAKE_BINARY_DIR}"
                           _mark_point=tests_mark_point)
if(CMAKE_BUILD_TYPE STREQUAL "Release") # only then do the limits on the program's size apply
  set_property(SOURCE live/test_scale.c live/test_server.c APPEND PROPERTY COMPILE_DEFINITIONS TERRARIUM_RELEASE_BUILD=1)
endif()
add_library(test_mark STATIC mark.c)
target_link_libraries(test_mark PRIVATE terrarium_check)

# The targets that the presets build: the programs that the tests run, and the libFuzzer targets.
add_custom_target(checks DEPENDS terrarium bench_server)
add_custom_target(replays)
add_dependencies(checks replays)
add_custom_target(fuzzers)

# One libcheck program per folder: tests/FOLDER/test_*.c -> test_FOLDER. Each test_NAME.c defines `Suite *suite_NAME(void)`,
# and main is generated. The files help_*.c become the library help_FOLDER, which other folders may link too.
function(terrarium_unit_tests folder)
  file(GLOB sources CONFIGURE_DEPENDS ${folder}/test_*.c)
  if(NOT TARGET guest_libraft)
    list(FILTER sources EXCLUDE REGEX "/test_libraft\\.c$")
  endif()
  set(decls "")
  set(calls "")
  foreach(source ${sources})
    get_filename_component(name ${source} NAME_WE)
    string(REGEX REPLACE "^test_" "" name ${name})
    string(APPEND decls "Suite *suite_${name}(void);\n")
    string(APPEND calls "    srunner_add_suite(runner, suite_${name}());\n")
  endforeach()
  configure_file(main.c.in ${CMAKE_CURRENT_BINARY_DIR}/main_${folder}.c @ONLY)
  add_executable(test_${folder} ${sources} ${CMAKE_CURRENT_BINARY_DIR}/main_${folder}.c)
  file(GLOB helpers CONFIGURE_DEPENDS ${folder}/help_*.c)
  if(helpers)
    add_library(help_${folder} STATIC ${helpers})
    target_link_libraries(help_${folder} PRIVATE ${ARGN} test_mark terrarium_check)
    target_link_libraries(test_${folder} PRIVATE help_${folder})
  endif()
  target_link_libraries(test_${folder} PRIVATE ${ARGN} test_mark terrarium_check)
  add_dependencies(checks test_${folder})
endfunction()

terrarium_unit_tests(base base)
terrarium_unit_tests(tree tree)
terrarium_unit_tests(protocol protocol)
terrarium_unit_tests(sim sim)
terrarium_unit_tests(zk help_protocol help_sim simzk)
terrarium_unit_tests(examples help_sim ${TERRARIUM_GUESTS})
terrarium_unit_tests(live live protocol kerberos PkgConfig::SSL)
terrarium_unit_tests(client help_live client)
target_sources(test_client PRIVATE "$<FILTER:$<TARGET_OBJECTS:operator_commands>,INCLUDE,/bench_histogram\\.c\\.o$>")
add_dependencies(test_client terrarium terrarium_archive)
if(TERRARIUM_ASAN OR TERRARIUM_UBSAN OR TERRARIUM_COVERAGE OR TERRARIUM_FUZZ) # the archive then needs their run time
  set_property(SOURCE client/test_installed.c APPEND PROPERTY COMPILE_DEFINITIONS TERRARIUM_INSTRUMENTED=1)
endif()

# Fuzz targets: tests/fuzz/fuzz_NAME.c with its corpus in tests/fuzz/corpus/NAME/. With TERRARIUM_FUZZ (clang) each becomes
# the libFuzzer executable fuzz_NAME; otherwise fuzz_NAME_replay, which runs corpus and mutations as a test.
file(GLOB fuzz_targets CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/fuzz fuzz/fuzz_*.c)
list(TRANSFORM fuzz_targets REPLACE "^fuzz_(.*)\\.c$" "\\1")
add_library(replay OBJECT fuzz/replay.c)
target_link_libraries(replay PRIVATE terrarium_flags terrarium_test_flags)
foreach(name ${fuzz_targets})
  if(TERRARIUM_FUZZ)
    set(target fuzz_${name})
    add_executable(${target} fuzz/fuzz_${name}.c)
    target_link_options(${target} PRIVATE -fsanitize=fuzzer)
    add_dependencies(fuzzers ${target})
  else()
    set(target fuzz_${name}_replay)
    add_executable(${target} fuzz/fuzz_${name}.c $<TARGET_OBJECTS:replay>)
    add_dependencies(replays ${target})
  endif()
  if(name STREQUAL scenario) # reads files of the small protocol
    target_link_libraries(${target} PRIVATE help_sim)
  endif()
  target_link_libraries(${target} PRIVATE simzk terrarium_flags terrarium_test_flags)
endforeach()

# The bounded search of failovers. Unlike the unit tests, it is optimised.
file(GLOB failover_sources CONFIGURE_DEPENDS failover/*.c)
add_executable(failover_search ${failover_sources})
target_link_libraries(failover_search PRIVATE command protocol sim terrarium_flags)
add_dependencies(checks failover_search)

# The command-line program with the toy protocol from tests/sim, for testing messages and exit codes.
add_executable(terrarium_pulse cli/pulse_guests.c)
target_link_libraries(terrarium_pulse PRIVATE help_sim commands sim_commands)
# The program as -DTERRARIUM_KERBEROS=OFF builds it. The other backend comes first, so the linker does not take MIT's.
add_executable(terrarium_without_kerberos $<TARGET_OBJECTS:terrarium> ${CMAKE_SOURCE_DIR}/live/kerberos/none/none.c)
get_target_property(program_libraries terrarium LINK_LIBRARIES)
target_link_libraries(terrarium_without_kerberos PRIVATE ${program_libraries})
add_dependencies(terrarium_without_kerberos terrarium)
add_dependencies(checks terrarium_pulse terrarium_without_kerberos)
# Prints the scenario words and configuration keys, for cli/released.py.
add_executable(list_words cli/list_words.c)
target_link_libraries(list_words PRIVATE simzk ${TERRARIUM_GUESTS} terrarium_flags)
target_include_directories(list_words PRIVATE ${CMAKE_BINARY_DIR}/cli/include)
add_executable(list_faults cli/list_faults.c)
target_link_libraries(list_faults PRIVATE sim terrarium_flags)
add_dependencies(checks list_words list_faults)
# Reads thousands of configurations in one process, for wide/settings.py. It has the objects of `terrarium` without main.
add_executable(read_settings wide/read_settings.c $<TARGET_OBJECTS:terrarium>
               "$<FILTER:$<TARGET_OBJECTS:commands>,EXCLUDE,/main\\.c\\.o$>")
target_link_libraries(read_settings PRIVATE $<TARGET_PROPERTY:commands,LINK_LIBRARIES> sim_commands ${TERRARIUM_GUESTS})
add_dependencies(checks read_settings)
# The installed headers, for cli/released.py.
get_property(installed_headers GLOBAL PROPERTY TERRARIUM_INSTALLED_HEADERS)
list(JOIN installed_headers "\n" installed_headers)
file(CONFIGURE OUTPUT installed_headers.txt CONTENT "${installed_headers}\n")

# The scripts expect the release build in build/. Any other build directory has only the tests of its own programs.
string(COMPARE EQUAL ${CMAKE_BINARY_DIR} ${CMAKE_SOURCE_DIR}/build main_build)
include(ctest/register.cmake)
include(ctest/programs.cmake)
if(main_build)
  foreach(file builds lint simulation servers packaging)
    include(ctest/${file}.cmake)
  endforeach()
endif()
