# Builds and downloads that tests need in addition to build/.
terrarium_test(build.sanitize-quick setup 300 COMMAND tests/runner/build.sh sanitize-quick)
terrarium_test(build.sanitize setup 600 COMMAND tests/runner/build.sh sanitize)
terrarium_test(build.tsan setup 200 COMMAND tests/runner/build.sh tsan)
terrarium_test(build.shipped setup 600 COMMAND tests/runner/build.sh profile shipped:installed)
terrarium_test(build.valgrind setup 200 COMMAND tests/runner/build.sh valgrind)
terrarium_test(build.fuzz setup 250 COMMAND tests/runner/build.sh fuzz)
terrarium_test(build.clang setup 100 COMMAND tests/runner/build.sh clang)

# Oldest first. The gate tests an ensemble with the last one.
set(releases a0d15da 86608249 a9c89745 e2e69bf3 9b56c942 d97d4cfa 31ca6d44 c23a5846)
foreach(commit ${releases})
  terrarium_test(build.release.${commit} setup 90 COMMAND tests/live/build_release.sh ${commit})
endforeach()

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
