#!/bin/sh
# Random runs must find the real bug of libraft, without a hint. usage: libraft_bug.sh BUILD
set -eu
# shellcheck source=tests/scenarios/help_files.sh
. "$(dirname "$0")/help_files.sh"

has_libraft || exit 77
code=0
"$build/terrarium" sim run scenarios/guests/libraft_world.scn --quiet --jobs "$jobs" --seeds 1..50000 >"$work/out" 2>&1 || code=$?
cat "$work/out"
[ $code = 1 ]
seed=$(sed -n 's/^again: .*--seed \([0-9]*\)$/\1/p' "$work/out")
"$build/terrarium" sim run scenarios/guests/libraft_world.scn --seed "$seed" | grep 'VIOLATED agreement'
