# The two executables, in the root of the build directory. `terrarium` is complete, and `terrarium-server` lacks the simulator.
find_package(Git QUIET)

file(GLOB operator_sources CONFIGURE_DEPENDS moment.c print.c version.c bench/*.c bench/*/*.c link/*.c server/*.c shell/*.c store/*.c)
add_library(operator_commands STATIC ${operator_sources})
target_include_directories(operator_commands PUBLIC ${CMAKE_CURRENT_BINARY_DIR}/include)
target_link_libraries(operator_commands PUBLIC command lines live terrarium_libs_cli terrarium_flags)
terrarium_whole(operator_commands)

add_executable(terrarium_server main_server.c)
set_target_properties(terrarium_server PROPERTIES OUTPUT_NAME terrarium-server RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
target_link_libraries(terrarium_server PRIVATE operator_commands)
terrarium_whole(terrarium_server)

# Everything else except the list of guests. The tests link these objects with another list.
file(GLOB sources CONFIGURE_DEPENDS *.c */*.c */*/*.c)
list(REMOVE_ITEM sources ${operator_sources})
# The tracer knows the registers and the system calls of one architecture.
if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|AMD64)$" AND CMAKE_SIZEOF_VOID_P EQUAL 8)
  file(GLOB tracer CONFIGURE_DEPENDS ../sim/programs/kernel/*.c ../sim/programs/kernel/proc/*.c ../sim/programs/tracer/*.c)
  include(preload)
  pkg_check_modules(DW REQUIRED IMPORTED_TARGET GLOBAL libdw libelf)
  set(tracer_libraries PkgConfig::DW)
  list(APPEND sources ${tracer})
endif()
list(FILTER sources EXCLUDE REGEX "/cli/(guests_built|main_server|view_module)\\.c$")
add_library(commands OBJECT ${sources})
target_link_libraries(commands PUBLIC operator_commands simzk view_module ${tracer_libraries})
terrarium_whole(commands)

add_executable(terrarium guests_built.c)
set_target_properties(terrarium PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
target_link_libraries(terrarium PRIVATE commands sim_commands)
target_link_options(terrarium PRIVATE LINKER:--dynamic-list=${CMAKE_CURRENT_SOURCE_DIR}/exported.list
                    LINKER:-u,terrasim_sim_save LINKER:-u,terrasim_sim_digest) # which the program does not use itself
terrarium_whole(terrarium)
add_dependencies(terrarium terrarium_server) # `servers=binary` runs it, so it must not be stale
# A real server allocates a few short-lived blocks per request, in a few sizes, which suits jemalloc. Sanitizers have their
# own allocator.
if(JEMALLOC_FOUND AND TERRARIUM_JEMALLOC AND NOT TERRARIUM_ASAN AND NOT TERRARIUM_UBSAN)
  # Prefer the static library. The shared one loads the C++ runtime, which adds 2 MB of resident memory to each server.
  find_library(TERRARIUM_JEMALLOC_ARCHIVE libjemalloc_pic.a)
  if(TERRARIUM_JEMALLOC_ARCHIVE)
    target_link_libraries(operator_commands PUBLIC ${TERRARIUM_JEMALLOC_ARCHIVE} m pthread dl)
  else()
    target_link_libraries(operator_commands PUBLIC PkgConfig::JEMALLOC)
  endif()
  target_compile_definitions(operator_commands PRIVATE HAVE_JEMALLOC=1)
endif()

# The list of the guests that were built, for guests.c.
set(map "")
foreach(target ${TERRARIUM_GUESTS})
  string(REPLACE guest_ "" name ${target})
  target_link_libraries(terrarium PRIVATE ${target})
  string(APPEND map " X(${name})")
endforeach()
file(CONFIGURE OUTPUT include/cli/guests_built.h CONTENT "#define GUESTS_MAP(X)${map}\n")

set(type ${CMAKE_BUILD_TYPE})
if(TERRARIUM_PROFILE)
  string(APPEND type " by profile")
endif()
# cli/built.h is generated at each build, but replaced only when its content changes.
add_custom_target(built_header
  COMMAND ${CMAKE_COMMAND} -DOUT=${CMAKE_CURRENT_BINARY_DIR}/include/cli/built.h -DSOURCE=${CMAKE_SOURCE_DIR}
          -DGIT=${GIT_EXECUTABLE} -DVERSION=${PROJECT_VERSION} "-DTYPE=${type}"
          "-DCOMPILER=${CMAKE_C_COMPILER_ID} ${CMAKE_C_COMPILER_VERSION}" -DDEFLATE=${DEFLATE_VERSION}
          -P ${CMAKE_CURRENT_SOURCE_DIR}/built.cmake
  BYPRODUCTS ${CMAKE_CURRENT_BINARY_DIR}/include/cli/built.h)
add_dependencies(operator_commands built_header)

# The training workload for profile-guided optimisation: writes under load, failovers, and a little of everything else.
if(TERRARIUM_RECORD)
  set(play $<TARGET_FILE:terrarium> sim)
  add_custom_command(OUTPUT ${TERRARIUM_PROFILE}/recorded
    COMMAND ${CMAKE_COMMAND} -E rm -rf ${TERRARIUM_PROFILE}
    COMMAND ${play} run --quiet --seeds 1..2 bench/ensemble_load.scn
    COMMAND ${play} run --quiet --seeds 1..20 bench/ensemble_failover.scn
    COMMAND ${play} fuzz --seeds 1..20 --jobs 1
    COMMAND ${CMAKE_COMMAND} -E touch ${TERRARIUM_PROFILE}/recorded
    DEPENDS terrarium ${CMAKE_SOURCE_DIR}/bench/ensemble_load.scn ${CMAKE_SOURCE_DIR}/bench/ensemble_failover.scn
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  add_custom_target(recorded DEPENDS ${TERRARIUM_PROFILE}/recorded)
endif()
