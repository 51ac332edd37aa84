#!/bin/sh
# Tests users' protocols: --guest with a name, --guest with a program that follows or violates sdk/pipe.md, `sim new`
# and `sim mutants`. tests/packaging/library.sh tests shared libraries. usage: guests.sh PROGRAM SOURCE_DIR
# shellcheck source=tests/cli/help_sim.sh
. "$(dirname "$0")/help_sim.sh"

# --- those of the program ---
for guest in twophase paxos generals; do
    expect 0 '300 worlds, 0 findings' fuzz --guest $guest --seeds 1..300
done
expect 0 'forget=promise  *found in world [0-9]*, after .*: [a-z]*' mutants --guest paxos
expect 0 'found in world' mutants --guest twophase
expect 1 'NOT FOUND in 2 worlds' mutants --guest paxos --seeds 1..2
expect 2 'zookeeper: this protocol defines no deliberate bugs' mutants

# --- the help speaks of the selected protocol ---
expect 0 '^  network .* straggler late-dup$' fuzz --guest paxos --help
grep -q '^  forget=nothing|promise' out || complain 'the help lacks the options of paxos'
expect 0 '^  network  *(no faults)$' fuzz --guest generals --help
for command in run twice fuzz explore shrink explain format mutants list; do
    expect 0 '^usage: ' $command --guest paxos --help
    ! grep -qiE -e 'zookeeper|reconfig|failover|--servers|--live' out || complain "the help of sim $command speaks of ZooKeeper"
done
expect 0 '^  reconfig ' fuzz --help-all
expect 0 '^guests/paxos_duel ' list --guest paxos
! grep -qv paxos out || complain 'sim list --guest paxos lists other scenarios'
expect 1 'violates' fuzz --guest paxos --profile damage --seeds 1..2000 --findings 1 --jobs 1 --plain

# --- programs ---
cp "$source"/examples/lease/python/*.py .
scenario=$source/examples/lease/python/scenarios/first.scn
changed() { sed "$1" lease.py >changed.py; } # a copy with that change
with='--guest=python3 changed.py'
changed ''
expect 0 ' holds ' run "$with" "$scenario"
expect 0 'same twice' twice "$with" "$scenario"
expect 0 'l2: take the lock as soon as it is free (called w1)' explain "$with" "$scenario"
expect 0 '40 worlds, 0 findings' fuzz "$with" --seeds 1..40
expect 1 'violates one-holder' fuzz "$with" --with bug=forgets --findings 1 --save found --jobs 1
expect 1 'VIOLATED' run "$with" found/one-holder-*.scn
mkdir edited
cp found/one-holder-*.reported edited/a.reported
grep -E '^(#|cluster)' found/one-holder-*.scn >edited/a.scn
expect 1 'STILL FAILS in the reported world' run "$with" edited
sed 's/ bug=forgets//' found/one-holder-*.scn >edited/a.scn
expect 0 'plants other bugs' run "$with" edited
cat >forgets.scn <<'END'
cluster   lease bug=forgets
every 400ms l2 take
every 1s  l3 take
whenever  optional l1 sends any
          crash self for 1ms
END
expect 0 ' lines of 5 left' shrink "$with" forgets.scn
changed 's/self.question = self.random.getrandbits(50)/import os; self.question = int.from_bytes(os.urandom(5), "big")/'
expect 4 'NOT DETERMINISTIC .* at 2.000000 s' twice "$with" "$scenario"
changed 's/self.say("left")/self.say("letf")/'
expect 2 'trace event not declared in "traces": letf; nearest: "left"' run "$with" "$scenario"
expect 2 'letf' twice "$with" "$scenario"
expect 2 'letf' fuzz "$with" --seeds 1..3 --jobs 1 --plain
changed 's/self.question += 1/self.question += "x"/'
expect 70 "lease: changed.py:[0-9]*: TypeError: unsupported operand" run "$with" "$scenario"
changed 's/"kind": "time"/"kind": "tiem"/'
expect 2 'the kind of a parameter must be word, text, number, time, rate, choice or flag, not tiem' run "$with" "$scenario"
changed 's/^    def ask(self) -> None:/&\n        raise SystemExit/'
expect 70 'the guest program exited without a response' run "$with" "$scenario"
changed 's/^    def ask(self) -> None:/&\n        self.do("fly")/'
expect 2 'unknown effect: fly' run "$with" "$scenario"
changed 's/^    def ask(self) -> None:/&\n        self.send("l99x", "ASK")/'
expect 2 '"send" effect requires a valid process name in "to"' run "$with" "$scenario"
expect 2 'the guest program exited without a response' run --guest true "$scenario"
expect 2 'cannot be started' run --guest ./nothing "$scenario"
expect 2 'the first line is not a JSON object' run --guest 'echo hello' "$scenario"
expect 2 'a later version' run --guest "echo '{\"version\":2,\"guest\":\"x\",\"processes\":\"x\"}'" "$scenario"
expect 2 'nothing.so: ' run --guest nothing.so "$scenario"

# --- sim new ---
expect 0 'mine/: [0-9]* files' new mine --lang python
if [ ! -s mine/mine.py ] || grep -rqi '\<lease' mine; then
    complain 'sim new leaves the name of its example'
fi
expect 0 'lock/: [0-9]* files' new lock
grep -q 'CMAKE_BUILD_TYPE Release' lock/CMakeLists.txt || complain 'sim new renames a part of the word Release'
expect 0 'needs the Python package terrarium-sdk' new bare --lang python --sdk
[ ! -e bare/terrarium_sim.py ] || complain 'sim new --sdk copies the library'
expect 0 'rusty/: .* files' new rusty --lang rust
if [ -L rusty/terrarium-sim ] || [ ! -f rusty/terrarium-sim/src/lib.rs ]; then complain 'sim new does not copy the Rust crate'; fi
expect 0 'cargo add --path' new unbundled --lang rust --sdk
if [ -e unbundled/terrarium-sim ] || grep -q terrarium-sim unbundled/Cargo.toml; then complain 'sim new --sdk keeps the Rust crate'; fi
expect 2 'needs --lang python, go, java or rust' new other --sdk
expect 2 'already exists; nothing was written' new mine
expect 2 'expected a name of at most 30 lowercase letters and digits' new My-lock
expect 2 'nearest: "python"' new other --lang pyton
expect 2 'expected a NAME' new

[ $failed = 0 ] && echo 'guests: protocols of others play, and say what is wrong with them'
exit $failed
