# The example guests. Each has its own folder and target: examples/NAME/*.c becomes guest_NAME, and NAME_guest.c defines the
# constant `struct guest NAME_guest`. New folders are found automatically. Guests use the simulator only through sim/sim.h and
# sim/guest.h. TERRARIUM_GUESTS lists the guests that could be built.
set(TERRARIUM_GUESTS "")
set(guests paxos generals libraft) # in this order their words are tried on files that name no protocol
file(GLOB found CONFIGURE_DEPENDS */*_guest.c)
foreach(file ${found})
  get_filename_component(folder ${file} DIRECTORY)
  get_filename_component(guest ${folder} NAME)
  list(APPEND guests ${guest})
endforeach()
list(REMOVE_DUPLICATES guests)
foreach(guest ${guests})
  if(guest STREQUAL "libraft" AND NOT RAFT_FOUND)
    message(STATUS "Skipping the libraft guest: it needs the static library of libraft 0.15")
    continue()
  endif()
  file(GLOB sources CONFIGURE_DEPENDS ${guest}/*.c)
  if(NOT sources)
    continue()
  endif()
  terrarium_library(guest_${guest} ${guest})
  target_link_libraries(guest_${guest} PUBLIC sim base)
  list(APPEND TERRARIUM_GUESTS guest_${guest})
endforeach()
if(TARGET guest_libraft)
  target_include_directories(guest_libraft SYSTEM PUBLIC ${RAFT_INCLUDE_DIRS})
  target_link_libraries(guest_libraft PUBLIC ${TERRARIUM_RAFT_ARCHIVE})
endif()
set(TERRARIUM_GUESTS ${TERRARIUM_GUESTS} PARENT_SCOPE)

# A standalone program that uses sim/sim.h.
add_executable(example_pingpong world/pingpong.c)
target_link_libraries(example_pingpong PRIVATE sim base terrarium_flags)
