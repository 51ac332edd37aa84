# Tests of the simulator with many runs, with other builds, and with third-party protocols.
set(sim build/terrarium sim)
set(long env TERRARIUM_LONG=1)

# --- random worlds ---
terrarium_test(worlds.first fast 8 COMMAND ${sim} fuzz --seeds 1..300)
terrarium_test(worlds.judged fast 15 COMMAND ${python} tests/scenarios/judged.py build/terrarium 300)
terrarium_test(worlds.judged.long seeds 200 COMMAND ${python} tests/scenarios/judged.py build/terrarium 4000)
terrarium_test(worlds.more simulation 35 COMMAND ${sim} fuzz --seeds 301..1500)
terrarium_test(long.worlds long 500 COMMAND ${sim} fuzz --seeds 1501..20000)
# No honest process may exit.
terrarium_test(worlds.byzantine simulation 12 COMMAND ${sim} fuzz --profile byzantine --table 0 --seeds 1..250)
terrarium_test(long.worlds.byzantine long 900 COMMAND ${sim} fuzz --profile byzantine --table 0 --seeds 251..20000)
terrarium_test(worlds.libraft_bug simulation 10 COMMAND tests/scenarios/libraft_bug.sh build)
terrarium_test(worlds.coverage coverage 100 COMMAND tools/fuzz_coverage --check)

# --- scenarios and mutants ---
foreach(release 0.1 0.2 0.3 0.4)
  terrarium_test(scenarios.released.${release} simulation 20 COMMAND tests/cli/released_scenarios.sh build/terrarium ${release})
  terrarium_test(scenarios.released.${release}.long seeds 150 COMMAND ${long} tests/cli/released_scenarios.sh build/terrarium ${release})
endforeach()
terrarium_test(scenarios.perturbed simulation 70 COMMAND tests/scenarios/perturb.sh build)
terrarium_test(scenarios.plot simulation 1 COMMAND tests/scenarios/plot.sh build)
terrarium_test(mutants.apply simulation 40 COMMAND tools/mutants_apply)
terrarium_test(mutants.witnesses simulation 25 COMMAND tools/mutant_witnesses development)
terrarium_test(mutants.witnesses.held_out seeds 25 COMMAND tools/mutant_witnesses held-out)

# --- determinism ---
terrarium_test(twice.scenarios simulation 10 COMMAND tests/scenarios/twice.sh build)
terrarium_test(twice.scenarios.large seeds 20 COMMAND tests/scenarios/twice.sh build --large)
terrarium_test(twice.failover simulation 8 COMMAND ${sim} twice scenarios/failover/world.scn --seeds 1..30)
terrarium_test(twice.failover.long seeds 250 COMMAND ${sim} twice scenarios/failover/world.scn --seeds 31..1000)
terrarium_test(twice.paxos simulation 5 COMMAND ${sim} twice scenarios/guests/paxos_world.scn --seeds 1..1000)
set(quick NEEDS build.sanitize-quick COMMAND)
terrarium_test(sanitize.scenarios sanitizers 70 ${quick} tests/scenarios/same_runs.sh build-sanitize-quick 1..1 --sample)
terrarium_test(sanitize.worlds sanitizers 10 ${quick} tests/scenarios/same_worlds.sh build-sanitize-quick 10)
terrarium_test(sanitize.scenarios.all memory 300 NEEDS build.sanitize COMMAND tests/scenarios/same_runs.sh build-sanitize 1..40)
terrarium_test(long.sanitize.scenarios long 2800 NEEDS build.sanitize COMMAND tests/scenarios/same_runs.sh build-sanitize 41..300)
terrarium_test(long.sanitize.worlds long 60 NEEDS build.sanitize COMMAND tests/scenarios/same_worlds.sh build-sanitize 300)
terrarium_test(long.clang.scenarios.first long 200 NEEDS build.clang COMMAND tests/scenarios/same_runs.sh build-clang 1..40)
terrarium_test(long.clang.scenarios.rest long 1300 NEEDS build.clang COMMAND tests/scenarios/same_runs.sh build-clang 41..300)
terrarium_test(shipped.scenarios shipped 100 NEEDS build.shipped COMMAND tests/scenarios/same_runs.sh build-shipped 1..40)
terrarium_test(long.shipped.scenarios long 700 NEEDS build.shipped COMMAND tests/scenarios/same_runs.sh build-shipped 41..300)
terrarium_test(shipped.guided shipped 20 NEEDS build.shipped COMMAND ${python} tests/cli/guided.py build-shipped/terrarium counted)

# --- the long forms of unit and command-line tests ---
terrarium_test(long.unit.history long 60 COMMAND ${long} CK_RUN_SUITE=history build/tests/test_sim)
terrarium_test(long.unit.explore long 60 COMMAND ${long} CK_RUN_SUITE=zk_explore build/tests/test_zk)
terrarium_test(long.cli.mistakes long 60 COMMAND ${long} ${python} tests/cli/mistakes.py build/terrarium .)
terrarium_test(long.cli.services long 60 COMMAND ${long} ${python} tests/services/services.py build/terrarium . RandomWorlds)

# --- valgrind and libFuzzer ---
terrarium_test(valgrind.unit valgrind 600 NEEDS build.valgrind COMMAND tests/valgrind/run.sh unit)
terrarium_test(valgrind.scenarios valgrind 550 NEEDS build.valgrind COMMAND tests/valgrind/run.sh sample)
terrarium_test(long.valgrind.scenarios long 2400 NEEDS build.valgrind COMMAND tests/valgrind/run.sh rest)
foreach(name ${fuzz_targets})
  terrarium_test(libfuzzer.${name} libfuzzer 30 NEEDS build.fuzz COMMAND tools/fuzz_all --runs 20000 ${name})
endforeach()

# --- in a browser ---
terrarium_test(browser.runs browser 90 COMMAND tests/browser/run.sh build 5)
terrarium_test(browser.services browser 10 COMMAND ${python} tests/services/services.py build/terrarium . WebAssembly)
terrarium_test(browser.page browser 90 NEEDS fetch.playwright COMMAND tests/wide/page.sh)
terrarium_test(browser.tour browser 90 NEEDS fetch.playwright COMMAND tests/wide/tour.sh)
terrarium_test(timing.browser timing 10 ALONE COMMAND node bench/browser_speed.mjs build/terrarium build/terrarium.wasm)

# --- SDKs and third-party protocols ---
set(cargo LOCK cargo COMMAND env CARGO_TARGET_DIR=${CMAKE_BINARY_DIR}/cargo) # the packages share their compiled dependencies
terrarium_test(sdk.conformance install 35 COMMAND tests/conformance/run.py build/terrarium python c)
terrarium_test(sdk.conformance.others libraries 90 ${cargo} tests/conformance/run.py build/terrarium go java rust)
terrarium_test(sdk.mistakes install 10 ${cargo} tests/conformance/libraries.py build/terrarium)
terrarium_test(sdk.go libraries 10 COMMAND env -C sdk/go go test ./terrasim)
terrarium_test(sdk.new_projects libraries 30 COMMAND tests/wide/languages.sh build/terrarium go java)
terrarium_test(sdk.rust libraries 90 ${cargo} tests/wide/rust.sh build/terrarium)
terrarium_test(sdk.packages libraries 150 LOCK maven ${cargo} GO=${CMAKE_SOURCE_DIR}/tools/recent_go tests/wide/sdk.sh build)
terrarium_test(guests.porcupine libraries 30 COMMAND tests/wide/porcupine/run.sh build/terrarium)
terrarium_test(guests.etcd_raft libraries 150 COMMAND tests/wide/etcd_raft.sh build/terrarium)
terrarium_test(guests.dbft libraries 60 COMMAND tests/wide/dbft.sh build/terrarium)
terrarium_test(guests.malachite libraries 120 ${cargo} tests/wide/malachite.sh build/terrarium)
terrarium_test(guests.pbft libraries 30 COMMAND tests/wide/pbft.sh build/terrarium .)
terrarium_test(mutants.explore libraries 30 COMMAND tests/wide/explore.sh build/terrarium)

# --- unmodified programs ---
function(programs_test name group seconds file)
  cmake_parse_arguments(PARSE_ARGV 4 arg "LONG" "" "NEEDS")
  if(arg_LONG)
    set(prefix ${long})
  endif()
  terrarium_test(programs.${name} ${group} ${seconds} NEEDS ${arg_NEEDS}
                 COMMAND ${prefix} ${python} -B tests/programs/${file} build/terrarium ${arg_UNPARSED_ARGUMENTS})
endfunction()
programs_test(kernel simulation 10 kernel.py system_calls racy_c racy_java racy_python containment no_survivors errors disk_faults
              clock_faults)
programs_test(processes simulation 6 kernel.py time_calls process_calls wall_deadlines clock_reads host_locks)
programs_test(disk simulation 10 disk.py sequences random_losses power_losses order_of_losses failed_fsyncs full_disk status
              bypasses limits)
programs_test(disk.sequences programs 200 disk.py sequences random_losses LONG)
programs_test(disk.bugs programs 600 disk.py retried_fsync rename_without_fsync)
programs_test(words simulation 6 words.py)
programs_test(servers simulation 25 servers.py failover worlds shutdown read_back planted)
programs_test(services simulation 20 clusters.py workloads mistakes topologies broadcast kinds failed_restart placeholders)
programs_test(starter install 40 starters.py kazoo)
programs_test(replay programs 60 kernel.py racy_c racy_java racy_go racy_python LONG)
programs_test(starter.kazoo programs 200 starters.py kazoo LONG)
programs_test(starter.curator programs 900 starters.py curator LONG)
programs_test(failover programs 200 servers.py failover LONG)
programs_test(worlds programs 300 servers.py worlds LONG)
programs_test(planted programs 100 servers.py planted LONG)
programs_test(apache programs 30 servers.py lost_write shut_out NEEDS fetch.apache.3.9)
programs_test(mixed programs 400 servers.py mixed_worlds NEEDS fetch.apache.3.9)
programs_test(against programs 80 servers.py against_release against NEEDS fetch.apache.3.9 build.release.a9c89745)
programs_test(broadcast programs 200 clusters.py broadcast start_script LONG)
programs_test(etcd programs 2500 clusters.py etcd LONG)
programs_test(hashicorp_raft programs 750 clusters.py hashicorp_raft LONG)
