#!/bin/sh
# gnuplot must draw a scenario. usage: plot.sh BUILD
set -eu
# shellcheck source=tests/scenarios/help_files.sh
. "$(dirname "$0")/help_files.sh"

"$build/terrarium" sim run scenarios/failover/five_lose_two.scn --plot "$work/plot.svg"
grep -q '</svg>' "$work/plot.svg"
