cmake_minimum_required(VERSION 3.22)
project(lease LANGUAGES C)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()

# Use the installed simulator library. With -DTERRARIUM=URL-OR-DIRECTORY, build it from that git repository instead.
set(TERRARIUM "" CACHE STRING "git repository of Terrarium")
if(TERRARIUM)
  include(FetchContent)
  FetchContent_Declare(terrarium GIT_REPOSITORY ${TERRARIUM} GIT_TAG main)
  FetchContent_MakeAvailable(terrarium)
else()
  find_package(terrarium-sim REQUIRED)
endif()

add_executable(lease main.c lease.c lease_guest.c)
target_link_libraries(lease PRIVATE terrarium::sim)

enable_testing()
add_test(NAME scenarios COMMAND lease run --quiet ${CMAKE_SOURCE_DIR}/scenarios/first.scn)
add_test(NAME deterministic COMMAND lease twice ${CMAKE_SOURCE_DIR}/scenarios/first.scn)
add_test(NAME deliberate_bugs_are_found COMMAND lease mutants)
