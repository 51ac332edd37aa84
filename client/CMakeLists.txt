# The installed client library: a static archive that includes the protocol client, its headers, and the files for pkg-config
# and find_package.
include(archive)
terrarium_add_archive(${CMAKE_BINARY_DIR}/libterrarium.a client kerberos protocol tree base)

configure_file(terrarium.pc.in ${CMAKE_CURRENT_BINARY_DIR}/terrarium.pc @ONLY)
install(FILES ${CMAKE_BINARY_DIR}/libterrarium.a DESTINATION lib)
set(headers terrarium.h terrarium_recipes.h)
install(FILES ${headers} DESTINATION include)
list(TRANSFORM headers PREPEND client/)
set_property(GLOBAL APPEND PROPERTY TERRARIUM_INSTALLED_HEADERS ${headers})
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/terrarium.pc DESTINATION lib/pkgconfig)
include(CMakePackageConfigHelpers)
write_basic_package_version_file(${CMAKE_CURRENT_BINARY_DIR}/terrarium-config-version.cmake COMPATIBILITY SameMajorVersion)
install(FILES terrarium-config.cmake ${CMAKE_CURRENT_BINARY_DIR}/terrarium-config-version.cmake DESTINATION lib/cmake/terrarium)

# Users include the headers as <terrarium.h>, so the code in this repository does too.
target_include_directories(client PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})

# The example programs. tests/client also builds them against an installed library.
foreach(name greet workers)
  add_executable(example_${name} ${CMAKE_SOURCE_DIR}/examples/client/${name}.c)
  target_link_libraries(example_${name} PRIVATE client terrarium_flags)
endforeach()
