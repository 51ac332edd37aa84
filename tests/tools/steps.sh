#!/bin/sh
# tools/steps: a step that fails in the background fails the suite, and so does a background job that dies. usage: steps.sh SOURCE_DIR
set -u
steps=$(realpath "$1/tools/steps")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work" || exit 70

expect() { # CODE LAST-LINE BACKGROUND-COMMANDS
    sh -c ". \"\$0\"; back() { $3; }; in_background back; step front true; wait_for_background; finish" "$steps" >out 2>&1
    code=$?
    if [ "$code" != "$1" ] || [ "$(tail -n 1 out)" != "$2" ]; then
        echo "$3: exit code $code; expected $1 and: $2"
        cat out
        exit 1
    fi
}

expect 0 '3 passed, 0 failed' 'step one true; step two true'
expect 1 '2 passed, 1 failed' 'step one false; step two true'
grep -q '^  one (build/test/one.log)$' out || { echo 'the summary does not name the failed step'; exit 1; }
expect 1 '1 passed, 1 failed' 'step one true; exit'

rm build/test/failures.out
expect 1 '2 passed, 1 failed' 'step one sh -c "echo the cause; false"; step two echo fine'
printf 'FAILED: one\n    the cause\n' | diff - build/test/failures.out
