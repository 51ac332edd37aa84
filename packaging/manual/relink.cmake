# Copies the pages of page_list.cmake, with links that work in share/doc/terrarium. A link to a file that
# ../install.cmake installs points to the installed file. A link to any other file, such as a C source, becomes text.
# usage: cmake -DSOURCE=REPOSITORY -DOUTPUT=DIRECTORY -P relink.cmake
#
# Page text is only ever held in quoted strings, because CMake's lists give a meaning to ; [ and ].
cmake_minimum_required(VERSION 4.4)

include(${CMAKE_CURRENT_LIST_DIR}/page_list.cmake)
list_pages(pages "${SOURCE}")

# Sets `result` to where `path` of the repository is installed, relative to share/doc/terrarium; "" if it is not.
function(installed_path result path)
  set(place "")
  if(path IN_LIST pages OR path MATCHES "^(LICENSE|docs|docs/.*|results|results/.*)$")
    set(place "${path}")
  elseif(path MATCHES "^scenarios(/[^.]*|/.*\\.scn)?$")
    set(place "../../terrarium/${path}")
  elseif(path MATCHES "^sdk(/.*)?$")
    set(place "../../terrarium/${path}")
  elseif(path MATCHES "^examples/client(/.*)?$")
    set(place "examples${CMAKE_MATCH_1}")
  elseif(path MATCHES "^examples/testing(/.*)?$")
    set(place "../../terrarium/testing${CMAKE_MATCH_1}")
  elseif(path MATCHES "^examples/lease(/.*)?$")
    set(place "../../terrarium/new${CMAKE_MATCH_1}")
  elseif(path MATCHES "^client/(terrarium(_recipes)?\\.h)$")
    set(place "../../../include/${CMAKE_MATCH_1}")
  endif()
  set(${result} "${place}" PARENT_SCOPE)
endfunction()

# Sets `result` to the installed form of `link`, which is [label](target#anchor) in a page in `folder`.
function(installed_link result folder link label target anchor)
  set(${result} "${link}" PARENT_SCOPE)
  get_filename_component(file "${SOURCE}/${folder}/${target}" ABSOLUTE)
  if(NOT EXISTS "${file}") # a URL, or code that only looks like a link
    return()
  endif()
  file(RELATIVE_PATH path "${SOURCE}" "${file}")
  installed_path(place "${path}")
  string(FIND "${label}" "${path}" path_in_label)
  if(place STREQUAL "" AND path_in_label GREATER_EQUAL 0)
    set(${result} "${label}" PARENT_SCOPE)
  elseif(place STREQUAL "")
    set(${result} "${label} (`${path}` in the source tree)" PARENT_SCOPE)
  elseif(NOT place STREQUAL path)
    string(REGEX REPLACE "[^/]+" ".." up "${folder}")
    cmake_path(APPEND up "${place}" OUTPUT_VARIABLE place)
    set(${result} "[${label}](${place}${anchor})" PARENT_SCOPE)
  endif()
endfunction()

function(copy_page page)
  get_filename_component(folder "${page}" DIRECTORY)
  file(READ "${SOURCE}/${page}" rest)
  set(done "")
  # A label may contain one level of brackets, as in `session.[ch]`.
  while(rest MATCHES "\\[([^][]*(\\[[^][]*\\][^][]*)*)\\]\\(([^)# ]+)(#[^)]*)?\\)")
    set(link "${CMAKE_MATCH_0}")
    installed_link(new "${folder}" "${link}" "${CMAKE_MATCH_1}" "${CMAKE_MATCH_3}" "${CMAKE_MATCH_4}")
    string(FIND "${rest}" "${link}" start)
    string(LENGTH "${link}" length)
    math(EXPR end "${start} + ${length}")
    string(SUBSTRING "${rest}" 0 ${start} before)
    string(SUBSTRING "${rest}" ${end} -1 rest)
    string(APPEND done "${before}${new}")
  endwhile()
  file(WRITE "${OUTPUT}/${page}" "${done}${rest}")
endfunction()

file(REMOVE_RECURSE "${OUTPUT}")
foreach(page IN LISTS pages)
  copy_page("${page}")
endforeach()
