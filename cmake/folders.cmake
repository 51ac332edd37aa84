# The folders of the simulator. The WebAssembly module needs only those that run and show a world.
set(sim_world_folders sim/support sim/world sim/world/disk sim/world/tcp sim/programs sim/layers sim/scenario sim/runner sim/runner/faults
    sim/runner/byzantine sim/runner/evidence sim/runner/lines sim/runner/review sim/runner/play sim/programs/layer
    sim/history sim/service sim/templates sim/generate/random sim/report/view)
set(sim_folders ${sim_world_folders} sim/cluster sim/pipe sim/finding sim/generate/nearby sim/finding/shrink sim/finding/likely sim/source/explore/points
    sim/report/plot)
# The commands, which start processes and print.
set(sim_command_folders sim/inspect sim/load sim/search sim/report sim/finding/file sim/source/seeds sim/source/nearby
    sim/source/explore sim/source/random sim/source/random/summary sim/source/fuzz sim/cmd)
