#!/bin/sh
# Runs the suite CK_RUN_SUITE of tests/FOLDER under valgrind. Tests that expect an assertion failure run in child processes,
# which valgrind follows. usage: suite.sh FOLDER
set -u
cd "$(dirname "$0")/../.." || exit 70
folder=$1
suite=$CK_RUN_SUITE
log=build-valgrind/$folder-$(echo "$suite" | tr ' ' '_').log
start=$(date +%s)
CK_DEFAULT_TIMEOUT=600 CK_TIMEOUT_MULTIPLIER=20 valgrind --quiet --error-exitcode=9 \
    --leak-check=full --errors-for-leak-kinds=definite "build-valgrind/tests/test_$folder" >"$log" 2>&1 </dev/null
code=$?
# A leak in a test that ends by an expected signal shows in the log only.
if [ $code = 0 ] && grep -q '^100%' "$log" && ! grep -q 'definitely lost' "$log"; then
    echo "$folder, $suite: clean, $(($(date +%s) - start)) s"
    exit 0
fi
echo "$folder, $suite: exit code $code"
tail -n 40 "$log"
exit 1
