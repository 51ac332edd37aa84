# Defines terrarium_test, with which the other files in this folder register tests.
set(python python3) # ./dev puts its environment first on the PATH
set(runner ${CMAKE_CURRENT_LIST_DIR}/../runner)
cmake_path(NORMAL_PATH runner)

file(STRINGS ${runner}/groups.txt test_groups REGEX "^[a-z]")
list(TRANSFORM test_groups REPLACE " .*" "")
list(FILTER test_groups INCLUDE REGEX "^[a-z]+$") # a semicolon in a line begins another item
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${runner}/groups.txt)

# One test computes on each core. Tests with real servers mostly wait, so twice as many of them run in addition.
execute_process(COMMAND nproc OUTPUT_VARIABLE cores OUTPUT_STRIP_TRAILING_WHITESPACE)
math(EXPR ensembles "2 * ${cores}")
file(CONFIGURE OUTPUT resources.json CONTENT [[{"version": {"major": 1, "minor": 0},
 "local": [{"cores": [{"id": "0", "slots": ${cores}}], "ensembles": [{"id": "0", "slots": ${ensembles}}]}]}
]])

# terrarium_test(NAME GROUP SECONDS [SERVERS] [ALONE] [NEEDS SETUP...] [LOCK NAME...] COMMAND WORD...)
#   GROUP    a line of tests/runner/groups.txt, or `setup` for a build or download that other tests name after NEEDS
#   SECONDS  the usual duration on two cores, from which the order and the timeout are derived
#   SERVERS  the test mostly waits, for real servers or for a download
#   ALONE    no other test runs at the same time
#   LOCK     tests with the same lock run one after the other
# The command runs in the root of the repository.
function(terrarium_test name group seconds)
  cmake_parse_arguments(PARSE_ARGV 3 arg "SERVERS;ALONE" "" "NEEDS;LOCK;COMMAND")
  if(arg_UNPARSED_ARGUMENTS OR NOT (group IN_LIST test_groups OR group STREQUAL "setup"))
    message(FATAL_ERROR "test ${name}: expected a group of tests/runner/groups.txt, the seconds, options and COMMAND")
  endif()
  add_test(NAME ${name} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
           COMMAND ${python} -IS ${runner}/supervise.py ${CMAKE_BINARY_DIR}/test/${name} ${arg_COMMAND})
  # ctest begins with the highest cost. Cheap deterministic tests come first, for early failures. Then the longest follow, so
  # that no core is idle at the end.
  set(cost ${seconds})
  set(resource cores)
  if(arg_SERVERS)
    set(resource ensembles)
  elseif(seconds LESS_EQUAL 5)
    math(EXPR cost "100000 - ${seconds}")
  endif()
  math(EXPR timeout "600 + 10 * ${seconds}")
  if(DEFINED ENV{TERRARIUM_LONG}) # some long forms take a hundred times as long
    math(EXPR timeout "100 * ${timeout}")
  endif()
  set_tests_properties(${name} PROPERTIES LABELS ${group} COST ${cost} TIMEOUT ${timeout} SKIP_RETURN_CODE 77
                       RESOURCE_GROUPS ${resource}:1 RUN_SERIAL ${arg_ALONE} RESOURCE_LOCK "${arg_LOCK}"
                       FIXTURES_REQUIRED "${arg_NEEDS}")
  if(group STREQUAL "setup")
    set_tests_properties(${name} PROPERTIES FIXTURES_SETUP ${name})
  endif()
endfunction()
