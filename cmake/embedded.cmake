# Builds Terrarium as part of another project (FetchContent, add_subdirectory). It defines only the two targets that
# find_package provides: terrarium::terrarium (the client library) and terrarium::sim (the simulator). Each is built only if
# something links it. The only required dependency is the xxHash header.
find_package(Threads REQUIRED)
include(${CMAKE_CURRENT_LIST_DIR}/archive.cmake)
include(${CMAKE_CURRENT_LIST_DIR}/kerberos.cmake)
set(root ${PROJECT_SOURCE_DIR})
set(made ${PROJECT_BINARY_DIR})

# These folders contain everything that a client needs.
file(GLOB whole CONFIGURE_DEPENDS ${root}/client/*.c)
list(TRANSFORM kerberos_folders REPLACE "(.+)" "${root}/\\1/*.c" OUTPUT_VARIABLE kerberos_patterns)
file(GLOB parts CONFIGURE_DEPENDS ${root}/protocol/client/*.c ${root}/protocol/recipes/*.c ${root}/protocol/wire/*.c
     ${root}/protocol/sasl/*.c ${root}/tree/*.c ${root}/base/*.c ${root}/base/codec/kerberos_message.c ${root}/base/codec/md5.c ${kerberos_patterns})
add_library(terrarium_client STATIC EXCLUDE_FROM_ALL ${whole})
add_library(terrarium_parts STATIC EXCLUDE_FROM_ALL ${parts})
target_include_directories(terrarium_parts SYSTEM PRIVATE ${kerberos_includes})
foreach(target terrarium_client terrarium_parts)
  target_include_directories(${target} PRIVATE ${root} ${root}/client)
  # Do not apply the enclosing project's warning and optimisation flags to Terrarium's code.
  target_compile_options(${target} PRIVATE -w -fno-strict-aliasing -fno-lto)
  set_target_properties(${target} PROPERTIES C_STANDARD 23 C_STANDARD_REQUIRED ON C_EXTENSIONS ON UNITY_BUILD OFF
                        POSITION_INDEPENDENT_CODE ON INTERPROCEDURAL_OPTIMIZATION OFF C_CLANG_TIDY "" C_CPPCHECK "")
endforeach()
terrarium_add_archive(${made}/libterrarium.a terrarium_client terrarium_parts)

foreach(header terrarium.h terrarium_recipes.h)
  configure_file(${root}/client/${header} ${made}/include/${header} COPYONLY)
endforeach()
add_library(terrarium::terrarium STATIC IMPORTED GLOBAL)
add_dependencies(terrarium::terrarium terrarium_archive)
set_target_properties(terrarium::terrarium PROPERTIES IMPORTED_LOCATION ${made}/libterrarium.a
                      INTERFACE_INCLUDE_DIRECTORIES ${made}/include INTERFACE_LINK_LIBRARIES Threads::Threads)

include(${CMAKE_CURRENT_LIST_DIR}/simulator.cmake)
