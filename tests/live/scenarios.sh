#!/bin/sh
# Runs the same scenario files in the simulator and with real processes; each line must get the same verdict. Then checks what
# `--live` rejects, and that it cleans up when it is stopped.
# usage: scenarios.sh [PROGRAM]; exit code 77: this machine does not permit namespaces.
set -u
cd "$(dirname "$0")/../.." || exit 70
. tests/support/lib.sh
program=$(realpath "${1:-build/terrarium}")
make_work
mkdir "$work/tmp" "$work/out"
export TMPDIR="$work/tmp"

# Files written for `--live`, and some others.
files="$(echo scenarios/live/*.scn)
scenarios/failover/after_quorum_logged.scn scenarios/failover/after_commit_to_one.scn scenarios/failover/through_follower.scn
scenarios/failover/before_reply.scn scenarios/operations/get_ephemerals.scn scenarios/disk/damaged_middle.scn"

# The verdicts of a run without times: "held 12".
verdicts() { sed -n 's/^  \([a-zA-Z ]\{11\}\) line \([0-9]*\) .*/\1 \2/p' "$1"; }

first_leader() { awk '/becomes the leader/ { print $2; exit }' "$1"; }

# Runs mostly wait, so they are all started at once.
run_live() {
    # shellcheck disable=SC2016
    printf '%s\n' "$@" | xargs -P 8 -I '{}' sh -c '
        out=$1/out/$(echo "$2" | tr / _)
        timeout 120 "$0" sim run --live "$2" --view "$out.json" >"$out.live" 2>&1
        echo $? >"$out.code"' "$program" "$work" '{}'
}

# shellcheck disable=SC2086
run_live $files

for file in $files; do
    out=$work/out/$(echo "$file" | tr / _)
    if grep '^terrarium: sim run --live: .*\(namespaces\|/dev/net/tun\)' "$out.live"; then
        exit 77
    fi
    "$program" sim run "$file" >"$out.glass" 2>&1
    code=$?
    # The files name servers on the assumption that the highest id wins the first election. On a busy machine that server can
    # miss the election, and then the faults hit other roles. Such a run is repeated.
    for _ in 1 2 3 4 5 6 7 8 9 10; do
        leader=$(first_leader "$out.live")
        if [ -z "$leader" ] || [ "$leader" = "$(first_leader "$out.glass")" ]; then break; fi
        echo "$file: $leader won the first election on real processes, unlike in the simulator; running it again"
        run_live "$file"
    done
    # If this machine stalls only a server, the check cannot tell that from a bug, but only a bug recurs.
    for _ in 1 2; do
        grep 'VIOLATED answered' "$out.live" || break
        run_live "$file"
    done
    verdicts "$out.glass" >"$out.wanted"
    verdicts "$out.live" >"$out.found"
    if [ ! -s "$out.wanted" ] || [ "$code" != "$(cat "$out.code")" ] || ! diff "$out.wanted" "$out.found"; then
        complain "$file: exit code $(cat "$out.code") on real processes, $code under glass"
        tail -n 60 "$out.live"
    fi
    tail -n 1 "$out.live"
    python3 - "$out.json" <<'END_OF_PYTHON' || complain "$file: the recording of the real run is not whole"
import json, sys
with open(sys.argv[1], encoding="utf-8") as file:
    events = json.load(file)["events"]
sent = [event for event in events if event[0] == 0 and event[6] >= 0]
come = [event for event in events if event[0] == 1]
known = [event for event in come if event[3] >= 0]
leading = {event[2] for event in events if event[0] == 3}
if not (len(sent) > 20 and len(known) > 0.95 * len(come) and len(leading) >= 3):
    sys.exit(f"{len(sent)} records sent and heard, {len(known)} of {len(come)} arrivals known, {len(leading)} processes with a state")
END_OF_PYTHON
done

# Reported with the place in the file, before anything starts.
printf 'cluster zookeeper\nat 1s eio s1\n' >"$work/eio.scn"
"$program" sim run --live "$work/eio.scn" >"$work/refused" 2>&1
if [ $? != 2 ] || ! grep 'eio.scn:2:7: "eio" is not supported with --live' "$work/refused"; then
    complain 'a disk fault is not refused:'
    cat "$work/refused"
fi

# A real server would never receive an operator action.
printf 'cluster zookeeper\nat 1s\nfor each server as S\n at +1s S shutdown\n' >"$work/shutdown.scn"
"$program" sim run --live "$work/shutdown.scn" >"$work/refused" 2>&1
if [ $? != 2 ] || ! grep 'shutdown.scn:4:11: "shutdown" is not supported with --live' "$work/refused"; then
    complain 'an operator action is not refused:'
    cat "$work/refused"
fi

# Every step waits for `sim run`, so stopping it delays all servers, as a stall of the machine does.
printf 'cluster zookeeper\nclient c1\nlink c1 <-> all delay=2ms\nwhen connected c1\nevery 1ms c1 get /\nrun 4s\n' >"$work/stall.scn"
"$program" sim run --live "$work/stall.scn" >"$work/stall" 2>&1 &
running=$!
wait_for_line 'c1 .*is connected' "$work/stall"
for _ in 1 2 3; do
    kill -STOP $running
    sleep 0.5
    kill -CONT $running
    sleep 0.1
done 2>/dev/null
wait $running || complain "a stall of the machine fails a run: $(tail -n 5 "$work/stall")"

# Interrupted in the middle: no process and no file may be left.
printf 'cluster zookeeper\nclient c1\nwhen connected c1\nat +1h crash c1\n' >"$work/long.scn"
"$program" sim run --live "$work/long.scn" >"$work/long" 2>&1 &
running=$!
wait_for_line 'c1 .*is connected' "$work/long"
kill -TERM $running
wait $running
[ $? = 143 ] || complain 'SIGTERM does not end it'
[ -z "$(ls "$work/tmp")" ] || complain "files are left: $(ls "$work/tmp")"
pgrep -f "$work/tmp" && complain 'processes are left'
exit $failed
