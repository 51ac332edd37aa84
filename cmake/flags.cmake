# Warnings and sanitizers, on one interface target: terrarium_flags.

# Sets `result` to -Werror or to nothing. Other versions than CI's have other warnings, which must not stop a user's build.
function(terrarium_werror result compiler version)
  set(${result} "" PARENT_SCOPE)
  if(TERRARIUM_WERROR STREQUAL "AUTO" AND NOT "${compiler} ${version}" MATCHES "^(GNU 16|Clang 22)\\.")
    return()
  endif()
  if(TERRARIUM_WERROR)
    set(${result} -Werror PARENT_SCOPE)
  endif()
endfunction()

if(NOT TERRARIUM_PROFILE)
  terrarium_werror(werror "${CMAKE_C_COMPILER_ID}" "${CMAKE_C_COMPILER_VERSION}")
endif()
add_library(terrarium_flags INTERFACE)
target_compile_options(terrarium_flags INTERFACE
  -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wundef -Wvla
  -Wcast-qual -Wwrite-strings -Wformat=2 -Wnull-dereference ${werror} -fno-strict-aliasing)
# Assertions name their file relative to the repository, so the program does not depend on the directory of the clone.
target_compile_options(terrarium_flags INTERFACE -fmacro-prefix-map=${CMAKE_SOURCE_DIR}/=)
if(TERRARIUM_ASAN)
  add_compile_options(-fsanitize=address -fno-omit-frame-pointer)
  add_link_options(-fsanitize=address)
  add_compile_definitions(TERRARIUM_ASAN=1)
endif()
if(TERRARIUM_TSAN)
  add_compile_options(-fsanitize=thread)
  add_link_options(-fsanitize=thread)
endif()
if(TERRARIUM_UBSAN)
  add_compile_options(-fsanitize=undefined -fno-sanitize-recover=all)
  add_link_options(-fsanitize=undefined)
endif()
if(TERRARIUM_COVERAGE)
  add_compile_options(--coverage -O0)
  add_link_options(--coverage)
endif()
if(TERRARIUM_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=all)
  add_link_options(-fsanitize=address,undefined)
  add_compile_definitions(TERRARIUM_ASAN=1)
endif()

# Link-time optimisation makes the simulator a fifth faster. Objects contain both machine code and LTO data, so tests, mutants
# and the installed archive still link quickly. Only targets passed to terrarium_whole are linked with LTO.
if(TERRARIUM_LTO AND CMAKE_BUILD_TYPE STREQUAL "Release" AND CMAKE_C_COMPILER_ID STREQUAL "GNU")
  set(TERRARIUM_OBJECT_OPTIONS -flto=auto -ffat-lto-objects)
  set(TERRARIUM_WHOLE_OPTIONS -flto -flto=auto)
  set(TERRARIUM_APART_OPTIONS -fno-lto)
  add_link_options(${TERRARIUM_APART_OPTIONS})
endif()
function(terrarium_whole target)
  target_compile_options(${target} PRIVATE ${TERRARIUM_OBJECT_OPTIONS})
  target_link_options(${target} PRIVATE ${TERRARIUM_WHOLE_OPTIONS})
endfunction()

# The hot code is three times the size of a CPU's L1 cache, so profile-guided optimisation makes the program a fifth faster.
# TERRARIUM_PROFILE names a directory. With TERRARIUM_RECORD (preset profile), the target `recorded` runs scenarios and writes
# branch counts there. Any other build reads them.
if(TERRARIUM_PROFILE)
  # Code that changed after profiling, or never ran, is compiled without a profile. gcc would warn about that.
  set(TERRARIUM_PROFILE_OPTIONS -fprofile-prefix-path=${CMAKE_BINARY_DIR} -Wno-coverage-mismatch)
  if(TERRARIUM_RECORD)
    list(APPEND TERRARIUM_PROFILE_OPTIONS -fprofile-generate=${TERRARIUM_PROFILE} -fprofile-update=single)
    add_link_options(-fprofile-generate)
  else()
    list(APPEND TERRARIUM_PROFILE_OPTIONS -fprofile-use=${TERRARIUM_PROFILE} -fprofile-partial-training)
    # With a profile, gcc copies messages with string instructions, which stall the next read until the copy is complete.
    if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|amd64")
      list(APPEND TERRARIUM_PROFILE_OPTIONS -mstringop-strategy=libcall)
      add_link_options(-mstringop-strategy=libcall)
    endif()
  endif()
endif()
