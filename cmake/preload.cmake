# Builds the libraries that run inside unmodified programs, as arrays in the headers of preload_header. The program `terrarium`
# contains them, and so needs no installed file. They run in other programs, so none of this build's flags apply to them.
if(CMAKE_SCRIPT_MODE_FILE)
  file(READ ${NAME}.so bytes HEX)
  string(REGEX REPLACE "(..)" "0x\\1," bytes "${bytes}")
  file(WRITE ${OUT} "static const unsigned char ${NAME}_library[] = {${bytes}};\n")
  return()
endif()

function(preload_library name sources)
  set(header ${CMAKE_CURRENT_BINARY_DIR}/include/sim/programs/${name}_library.h)
  list(TRANSFORM sources PREPEND ${CMAKE_SOURCE_DIR}/sim/programs/preload/)
  add_custom_command(OUTPUT ${header}
    COMMAND ${CMAKE_C_COMPILER} -std=gnu23 -O2 -Wall -Wextra -shared -fPIC -nostdlib -fno-stack-protector -fno-strict-aliasing -s
            -Wl,-z,noseparate-code,-z,norelro ${ARGN} -I${CMAKE_SOURCE_DIR} -o ${name}.so ${sources}
    COMMAND ${CMAKE_COMMAND} -DNAME=${name} -DOUT=${header} -P ${CMAKE_CURRENT_FUNCTION_LIST_FILE}
    DEPENDS ${sources} ${CMAKE_SOURCE_DIR}/sim/programs/tracer/shared.h)
  set(preload_header ${preload_header} ${header} PARENT_SCOPE)
endfunction()

preload_library(locks "locks.c;lookup.c;random_device.c")
# With `-z now`, a static program fails to load it at once, and its SDK falls back to a file.
preload_library(voidstar voidstar.c -Wl,-soname,libvoidstar.so,-z,now)
