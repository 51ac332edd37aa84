# The files that `cmake --install` copies. The target `installed` builds them, without tests and benchmarks.
# The component `server` is the package terrarium-server: all that an operator needs, with the whole manual.
install(PROGRAMS $<TARGET_FILE:terrarium_server> DESTINATION bin RENAME terrarium COMPONENT server)
# install(TARGETS) cannot rename, and install(PROGRAMS) does not strip.
install(CODE "if(CMAKE_INSTALL_DO_STRIP)
  execute_process(COMMAND \"${CMAKE_STRIP}\" \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/bin/terrarium\" COMMAND_ERROR_IS_FATAL ANY)
endif()" COMPONENT server)
install(TARGETS terrarium RUNTIME DESTINATION libexec/terrarium)
install(DIRECTORY bin/ DESTINATION bin USE_SOURCE_PERMISSIONS COMPONENT server)
install(FILES conf/zoo_sample.cfg DESTINATION share/terrarium COMPONENT server)
install(DIRECTORY scenarios DESTINATION share/terrarium FILES_MATCHING PATTERN "*.scn")
install(DIRECTORY packaging/editors DESTINATION share/terrarium)
install(DIRECTORY cli/compose DESTINATION share/terrarium PATTERN __pycache__ EXCLUDE)
install(FILES examples/apache-zookeeper/pom.xml DESTINATION share/terrarium/apache)
install(FILES LICENSE DESTINATION share/doc/terrarium COMPONENT server)
install(DIRECTORY docs DESTINATION share/doc/terrarium COMPONENT server FILES_MATCHING PATTERN "*.svg" PATTERN "*.png" PATTERN "*.gif")
install(DIRECTORY results DESTINATION share/doc/terrarium COMPONENT server PATTERN "*.md" EXCLUDE)
install(DIRECTORY examples/client/ DESTINATION share/doc/terrarium/examples)
include(${CMAKE_CURRENT_LIST_DIR}/sdk.cmake)

# The man pages are generated from the --help output of the program and the scripts, so the build must run them.
set(manual ${CMAKE_BINARY_DIR}/manual)
set(maker ${CMAKE_SOURCE_DIR}/packaging/manual)
if(NOT CMAKE_CROSSCOMPILING)
  file(GLOB scripts CONFIGURE_DEPENDS bin/*.sh)
  add_custom_command(OUTPUT ${manual}/terrarium.1.gz
    COMMAND ${maker}/pages.sh ${manual} ${CMAKE_BINARY_DIR}/cli/include/cli/built.h ${CMAKE_SOURCE_DIR}/bin $<TARGET_FILE:terrarium>
    DEPENDS terrarium ${scripts} ${maker}/pages.sh ${maker}/page.awk VERBATIM)
  add_custom_target(manual DEPENDS ${manual}/terrarium.1.gz)
endif()

# Links in the Markdown pages are relative to the source tree, so they are rewritten in the installed copies.
set(pages ${CMAKE_BINARY_DIR}/installed-pages)
include(${maker}/page_list.cmake)
list_pages(page_sources ${CMAKE_SOURCE_DIR} CONFIGURE_DEPENDS)
list(TRANSFORM page_sources PREPEND ${CMAKE_SOURCE_DIR}/)
add_custom_command(OUTPUT ${pages}/README.md
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR} -DOUTPUT=${pages} -P ${maker}/relink.cmake
  DEPENDS ${page_sources} ${maker}/page_list.cmake ${maker}/relink.cmake VERBATIM)
add_custom_target(installed_pages DEPENDS ${pages}/README.md)
install(DIRECTORY ${pages}/ DESTINATION share/doc/terrarium COMPONENT server)

add_custom_target(installed ALL DEPENDS terrarium terrarium_archive terrarium_simulator installed_pages go_proxy $<$<TARGET_EXISTS:manual>:manual>)
install(DIRECTORY ${manual}/ DESTINATION share/man/man1 COMPONENT server OPTIONAL FILES_MATCHING PATTERN "*.1.gz")

# The tour is a static site. Building it runs the program, so builds for tests and for other machines leave it out.
find_program(TERRARIUM_PYTHON python3.15)
if(NOT TERRARIUM_PYTHON)
  message(STATUS "Skipping the tour: python3 was not found")
elseif(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT TERRARIUM_RECORD AND NOT CMAKE_CROSSCOMPILING)
  set(tour ${CMAKE_BINARY_DIR}/installed-tour)
  file(GLOB tour_sources CONFIGURE_DEPENDS docs/tour/* tools/tour*)
  file(GLOB_RECURSE tour_scenarios CONFIGURE_DEPENDS scenarios/*.scn)
  add_custom_command(OUTPUT ${tour}/index.html
    COMMAND ${CMAKE_COMMAND} -E rm -rf ${tour}
    COMMAND ${TERRARIUM_PYTHON} -B ${CMAKE_SOURCE_DIR}/tools/tour --program $<TARGET_FILE:terrarium> --output ${tour}
    DEPENDS terrarium ${tour_sources} ${tour_scenarios} VERBATIM)
  add_custom_target(installed_tour DEPENDS ${tour}/index.html)
  add_dependencies(installed installed_tour)
  install(DIRECTORY ${tour}/ DESTINATION share/doc/terrarium/tour OPTIONAL)
endif()

# Each shell looks for a file by the name of the command.
foreach(name terrarium zkCli.sh zkServer.sh)
  install(FILES packaging/completion/terrarium.bash DESTINATION share/bash-completion/completions RENAME ${name} COMPONENT server)
endforeach()
# Debian's zsh has a separate directory for the completions of packages.
install(CODE "
  set(place site-functions)
  if(CMAKE_INSTALL_PREFIX STREQUAL \"/usr\" AND EXISTS /etc/debian_version)
    set(place vendor-completions)
  endif()
  file(INSTALL \"${CMAKE_SOURCE_DIR}/packaging/completion/_terrarium\" DESTINATION \"\${CMAKE_INSTALL_PREFIX}/share/zsh/\${place}\")" COMPONENT server)
