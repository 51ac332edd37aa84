# Builds the library that is preloaded into unmodified programs, as the array in preload_header. The program `terrarium`
# contains it, and so needs no installed file. It runs in other programs, so none of this build's flags apply to it.
if(CMAKE_SCRIPT_MODE_FILE)
  file(READ ${LIBRARY} bytes HEX)
  string(REGEX REPLACE "(..)" "0x\\1," bytes "${bytes}")
  file(WRITE ${OUT} "static const unsigned char locks_library[] = {${bytes}};\n")
  return()
endif()

set(preload_header ${CMAKE_CURRENT_BINARY_DIR}/include/sim/programs/locks_library.h)
file(GLOB preload_source CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/sim/programs/preload/*.c)
add_custom_command(OUTPUT ${preload_header}
  COMMAND ${CMAKE_C_COMPILER} -O2 -Wall -Wextra -shared -fPIC -nostdlib -fno-stack-protector -fno-strict-aliasing -s
          -Wl,-z,noseparate-code,-z,norelro -I${CMAKE_SOURCE_DIR} -o locks.so ${preload_source}
  COMMAND ${CMAKE_COMMAND} -DLIBRARY=locks.so -DOUT=${preload_header} -P ${CMAKE_CURRENT_LIST_FILE}
  DEPENDS ${preload_source} ${CMAKE_SOURCE_DIR}/sim/programs/tracer/shared.h)
