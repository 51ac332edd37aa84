#!/bin/sh
# Every scenario must hold, with every seed that it names. usage: all.sh BUILD [SEEDS]
# SEEDS shortens the ranges of the files *world.scn, except where a `sometimes` line depends on the whole range.
set -eu
# shellcheck source=tests/scenarios/help_files.sh
. "$(dirname "$0")/help_files.sh"

plain | xargs "$build/terrarium" sim run --quiet --strict
worlds >"$work/whole"
if [ $# = 2 ]; then
    grep 'world\.scn$' "$work/whole" | xargs grep -lE '^fuzz .*seeds=1\.\.' | xargs grep -L '^sometimes' >"$work/shortened"
    xargs "$build/terrarium" sim run --quiet --strict --jobs "$jobs" --seeds "1..$2" <"$work/shortened"
    worlds | grep -vxFf "$work/shortened" >"$work/whole"
fi
xargs "$build/terrarium" sim run --quiet --strict --jobs "$jobs" <"$work/whole"
