#!/bin/sh
# Runs unit tests or scenarios of build-valgrind/ under valgrind. usage: run.sh unit|short|sample|rest
# `sample` is every third scenario file and the first 2 seeds of each world. `rest` is the other files, and seeds up to 20.
# `short` is every ninth file, and the first 2 seeds of every third world.
set -eu
part=$1
set -- build-valgrind
# shellcheck source=tests/scenarios/help_files.sh
. "$(dirname "$0")/../scenarios/help_files.sh"

# The unit tests of sim/ are left out. Each opens a world, whose address space of many gigabytes valgrind would describe. The
# scenarios run that code instead, in one process and with a limit on the address space.
case $part in
unit)
    for folder in base tree protocol; do tests/runner/quick_suites.sh $folder tests/valgrind/suite.sh $folder; done
    exit
    ;;
short) lines='1~9p' ranges='1~3p' seeds=1..2 ;;
sample) lines='1~3p' ranges=p seeds=1..2 ;;
rest) lines='1~3!p' ranges=p seeds=3..20 ;;
*) echo "run.sh: $part: expected unit, short, sample or rest" >&2; exit 2 ;;
esac
set -- prlimit --as=4000000000 valgrind --quiet --error-exitcode=9 --suppressions=tests/valgrind/conservative_scan.supp \
    build-valgrind/terrarium sim run --quiet
# The large scenarios need more memory than this limit leaves.
plain | grep -vE "/($large_scenarios)\.scn" | sed -n "$lines" | xargs -P "$jobs" -n 60 "$@"
# A file that names a single seed may depend on the timing of that seed.
one_seed='^fuzz .*seeds=[0-9]+( |$)'
worlds | xargs grep -lE "$one_seed" | sed -n "$lines" | xargs -P "$jobs" -n 4 "$@"
# A few seeds need not inject every kind of fault of their file. scenarios.all_seeds requires that of the whole range.
worlds | xargs grep -LE "$one_seed" | sed -n "$ranges" | xargs -P "$jobs" -n 1 "$@" --seeds "$seeds" --no-strict
