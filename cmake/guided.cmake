# Builds terrarium-guided, which `terrarium sim fuzz --guided` runs. It is the same program, but its tree/ and protocol/ count
# the edges of their control flow (sim/search/guided/edges.h). All other objects are those of `terrarium`.
# Only release builds have it.
if(NOT CMAKE_BUILD_TYPE STREQUAL "Release" OR TERRARIUM_RECORD OR TERRARIUM_LEAN)
  return()
endif()

get_target_property(tree_sources tree SOURCES)
get_target_property(protocol_sources protocol SOURCES)
add_library(counted OBJECT ${tree_sources} ${protocol_sources})
target_link_libraries(counted PRIVATE protocol terrarium_flags)
target_compile_definitions(counted PRIVATE TERRARIUM_COUNTED=1)
# edges_inline.h recognises only ordinary calls through the PLT. The calls cause false warnings about uninitialised values.
target_compile_options(counted PRIVATE -fsanitize-coverage=trace-pc -fno-optimize-sibling-calls -fPIE -fplt -fno-lto -w
                       "SHELL:-include ${CMAKE_SOURCE_DIR}/sim/search/guided/edges_inline.h")

# The linker takes nothing from a library that an object already defines.
add_executable(terrarium_guided $<TARGET_OBJECTS:terrarium> $<TARGET_OBJECTS:counted> sim/search/guided/edges.c)
target_compile_definitions(terrarium_guided PRIVATE TERRARIUM_EDGES=1)
get_target_property(libraries terrarium LINK_LIBRARIES)
get_target_property(options terrarium LINK_OPTIONS)
if(TERRARIUM_WHOLE_OPTIONS)
  list(REMOVE_ITEM options ${TERRARIUM_WHOLE_OPTIONS})
endif()
target_link_libraries(terrarium_guided PRIVATE ${libraries})
add_dependencies(terrarium_guided terrarium)
# The lints and the mutation tools expect one compile command for each source file.
set_target_properties(counted terrarium_guided PROPERTIES EXPORT_COMPILE_COMMANDS OFF)
set_target_properties(terrarium_guided PROPERTIES OUTPUT_NAME terrarium-guided LINK_OPTIONS "${options}")
install(TARGETS terrarium_guided RUNTIME DESTINATION libexec/terrarium)
