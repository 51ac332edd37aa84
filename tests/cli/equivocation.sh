#!/bin/sh
# Random worlds often give one receiver both values. usage: equivocation.sh PROGRAM SOURCE_DIR
# shellcheck source=tests/cli/help_sim.sh
. "$(dirname "$0")/help_sim.sh"

export PYTHONPATH="$source/sdk/python/src"
set -- fuzz --guest "python3 -B '$source/tests/cli/three_phases.py'" --profile byzantine --omit twin --seeds 1..1500 --plain
expect 0 '1500 worlds, 0 findings' "$@"
expect 1 ' 5 findings' "$@" --with bug=votes-twice --findings 5 --jobs 1
exit $failed
