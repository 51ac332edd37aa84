#!/bin/sh
# No program needs libraft at run time, although the simulator has an example on it. Otherwise a package could be installed
# only where that version of the library exists. usage: without_libraft.sh PROGRAM
set -u
# shellcheck source=tests/support/lib.sh
. "$(dirname "$0")/../support/lib.sh"
need_program "$1"
make_work
cd "$work" || exit 70
"$program" sim fuzz --guest libraft --seeds 1..1 --print >world.scn 2>&1 || missing 'the example on libraft 0.15' libraft-dev

# The loader refuses an empty file, so a program that asks for the library does not start.
mkdir data hidden
for version in 0 2 3; do : >"hidden/libraft.so.$version"; done
export LD_LIBRARY_PATH="$work/hidden"
printf 'dataDir=%s/data\nclientPort=2181\n' "$work" >zoo.cfg
expect_output 0 '^clientPort=2181$' "$program" server --settings zoo.cfg
printf 'cluster libraft\nrun 1s\n' >raft.scn
expect_output 0 fingerprint "$program" sim run raft.scn
exit $failed
