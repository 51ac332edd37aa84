#!/bin/sh
# Runs a command once for each libcheck suite of tests/FOLDER, with the suite's name in CK_RUN_SUITE. It leaves out the suites
# that repeat the same paths at random, which take too long under valgrind or without optimisation.
# usage: quick_suites.sh FOLDER COMMAND...
set -eu
folder=$(dirname "$0")/../$1
shift
suites=$(sed -n 's/.*suite_create("\(.*\)").*/\1/p' "$folder"/test_*.c | grep -vxE 'model|election_random|peers_random|store_crash|replay|gzip')
echo "$suites" | xargs -d '\n' -P "$(nproc)" -I '{}' env 'CK_RUN_SUITE={}' "$@"
