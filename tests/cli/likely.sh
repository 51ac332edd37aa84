#!/bin/sh
# The estimate of when a violation became likely, at its full size: in `sim fuzz --view` and in `sim run --view`.
# usage: likely.sh PROGRAM SOURCE_DIR
# shellcheck source=tests/cli/help_sim.sh
. "$(dirname "$0")/help_sim.sh"

# If a violation is certain from the start of its world, there is nothing to estimate.
for first in 1 1001 2001 3001 4001 5001 6001 7001; do
    rm -rf found
    expect 1 'violates' fuzz --guest twophase --with forget=vote --seeds $first..$((first + 999)) --findings 1 --save found --view
    for page in found/*.html; do
        [ -f "$page" ] || complain 'no page of the finding'
        page=${page%-world.html}
        [ -f "${page%.html}.scn" ] || complain 'no file beside the page'
    done
    ! unpack found/*-world.html | grep -q '^"likelihood":' || break
done
unpack found/*-world.html | grep -q '^"likelihood":' || complain 'the page of the world does not say when it became likely'

grep -v '^must' "$source/scenarios/guests/canary/paxos_world_forgets_promise.scn" >paxos.scn
# When it became likely: in words and in the recording, the same with any number of jobs. Without --copies a slow machine gives up.
for jobs in 1 3; do
    expect 1 'of 100 continuations fail in the same way from 4\.[0-9]* s on, ' run paxos.scn --seed 2690 --copies 100 --jobs $jobs --view "likely$jobs.json"
done
cmp likely1.json likely3.json || complain 'what was likely depends on the jobs'
python3 -c '
import json
run = json.load(open("likely1.json"))
shares = run["likelihood"]
assert shares[0][:2] == [0, 0] and shares[-1][:2] == [run["finding"]["at"], 1], shares
assert 4000000 < run["likely_at"] < 5000000, run["likely_at"]' >out 2>&1 || complain 'the recording says something else'
exit $failed
