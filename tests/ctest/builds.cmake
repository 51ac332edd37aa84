# Builds and downloads that tests need in addition to build/.
terrarium_test(build.sanitize-quick setup 300 COMMAND tests/runner/build.sh sanitize-quick)
terrarium_test(build.sanitize setup 600 COMMAND tests/runner/build.sh sanitize)
terrarium_test(build.tsan setup 200 COMMAND tests/runner/build.sh tsan)
terrarium_test(build.shipped setup 600 COMMAND tests/runner/build.sh profile shipped:installed)
terrarium_test(build.valgrind setup 200 COMMAND tests/runner/build.sh valgrind)
terrarium_test(build.fuzz setup 250 COMMAND tests/runner/build.sh fuzz)
terrarium_test(build.clang setup 100 COMMAND tests/runner/build.sh clang)

# The commit of the previous release, with which the tests of compatibility compare this one.
set(table ${CMAKE_SOURCE_DIR}/sim/support/release.h)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${table})
file(STRINGS ${table} previous REGEX "^#define RELEASE_PREVIOUS_COMMIT ")
string(REGEX REPLACE ".*\"([0-9a-f]+)\"" "\\1" previous "${previous}")
terrarium_test(build.release.${previous} setup 90 COMMAND tests/live/build_release.sh ${previous})

# A commit of main that has passed the gate. The gate's costly checks of single files skip those that are the same there, so
# they get slower as this commit gets older. Any later commit that has passed may replace it.
set(passed 6fada44c)

# The gate uses Debian's Apache ZooKeeper 3.8.0 instead.
set(apache_3.8 3.8.6)
set(apache_3.9 3.9.7)
set(apache_3.10 3.10.0)
foreach(line 3.8 3.9 3.10)
  terrarium_test(fetch.apache.${line} setup 30 SERVERS LOCK maven COMMAND tests/wide/fetch_apache.sh ${apache_${line}} build/wide/${line})
endforeach()
terrarium_test(fetch.apache.tests setup 60 SERVERS LOCK maven COMMAND tests/wide/fetch_apache.sh ${apache_3.9} build/wide/3.9-tests tests)
foreach(version 2.8.0 2.11.0)
  terrarium_test(fetch.kazoo.${version} setup 30 SERVERS COMMAND tests/wide/fetch_kazoo.sh ${version})
endforeach()
terrarium_test(fetch.playwright setup 10 SERVERS COMMAND tests/wide/fetch_playwright.sh)
