# Finds the system libraries: terrarium_libs_base (xxHash, libdeflate, zlib, libcrypto), and libcheck for tests.
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
pkg_check_modules(DEFLATE REQUIRED IMPORTED_TARGET libdeflate)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET libcrypto)
pkg_check_modules(UV REQUIRED IMPORTED_TARGET libuv)
pkg_check_modules(SSL REQUIRED IMPORTED_TARGET libssl)
# MHD_OPTION_SIGPIPE_HANDLED_BY_APP needs 0.9.73, and MHD_HTTP_CONTENT_TOO_LARGE needs 0.9.74.
pkg_check_modules(MICROHTTPD REQUIRED IMPORTED_TARGET libmicrohttpd>=0.9.74)
pkg_check_modules(EDIT REQUIRED IMPORTED_TARGET libedit)
if(TERRARIUM_TESTS)
  pkg_check_modules(CHECK REQUIRED IMPORTED_TARGET check)
endif()
# Other versions have other interfaces, and the scenarios expect the bugs of this one.
pkg_check_modules(RAFT raft>=0.15 raft<0.16)
# Only an example uses libraft. It is linked statically, so that the program also runs on systems without this version.
find_library(TERRARIUM_RAFT_ARCHIVE libraft.a HINTS ${RAFT_LIBRARY_DIRS})
if(NOT TERRARIUM_RAFT_ARCHIVE)
  set(RAFT_FOUND "" CACHE INTERNAL "")
endif()
pkg_check_modules(JEMALLOC IMPORTED_TARGET jemalloc)
add_library(terrarium_libs_base INTERFACE)
target_link_libraries(terrarium_libs_base INTERFACE PkgConfig::XXHASH PkgConfig::DEFLATE PkgConfig::ZLIB PkgConfig::CRYPTO)

add_library(terrarium_libs_live INTERFACE)
target_link_libraries(terrarium_libs_live INTERFACE PkgConfig::UV PkgConfig::SSL PkgConfig::MICROHTTPD)

add_library(terrarium_libs_cli INTERFACE)
target_link_libraries(terrarium_libs_cli INTERFACE PkgConfig::EDIT)
