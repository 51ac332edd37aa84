# Builds the libraries that run inside unmodified programs. The program `terrarium` embeds them, and so needs no installed file.
# They run in other programs, so none of this build's flags apply to them.

# `user` is the file of sim/programs/kernel/ that embeds the library.
function(preload_library name user sources)
  set(library ${CMAKE_CURRENT_BINARY_DIR}/${name}.so)
  list(TRANSFORM sources PREPEND ${CMAKE_SOURCE_DIR}/sim/programs/preload/)
  add_custom_command(OUTPUT ${library}
    COMMAND ${CMAKE_C_COMPILER} -std=gnu23 -O2 -Wall -Wextra -shared -fPIC -nostdlib -fno-stack-protector -fno-strict-aliasing -s
            -Wl,-z,noseparate-code,-z,norelro ${ARGN} -I${CMAKE_SOURCE_DIR} -o ${library} ${sources}
    DEPENDS ${sources} ${CMAKE_SOURCE_DIR}/sim/programs/tracer/shared.h)
  set_source_files_properties(${CMAKE_SOURCE_DIR}/sim/programs/kernel/${user} PROPERTIES
                              COMPILE_OPTIONS --embed-dir=${CMAKE_CURRENT_BINARY_DIR} OBJECT_DEPENDS ${library})
endfunction()

preload_library(locks variables.c "locks.c;lookup.c;random_device.c")
# With `-z now`, a static program fails to load it at once, and its SDK falls back to a file.
preload_library(voidstar sdk_library.c voidstar.c -Wl,-soname,libvoidstar.so,-z,now)
