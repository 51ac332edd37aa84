#!/bin/sh
# Runs a test of this folder on a sanitizer build. Sanitizer reports are written to files, because
# those of deliberately killed servers would otherwise be lost. usage: sanitized.sh SCRIPT
# TERRARIUM names the program (default: build-sanitize/terrarium). Exit code 77 means that a dependency is missing.
set -u
cd "$(dirname "$0")/../.." || exit 70
. tests/support/lib.sh
TERRARIUM=$(realpath "${TERRARIUM:-build-sanitize/terrarium}")
export TERRARIUM
"$TERRARIUM" version >/dev/null || exit 2
nm "$TERRARIUM" | grep -q __asan_init || { echo "sanitized: $TERRARIUM was built without AddressSanitizer"; exit 2; }
make_work
export ASAN_OPTIONS="log_path=$work/report" UBSAN_OPTIONS="print_stacktrace=1:log_path=$work/report"
case $1 in
*.py) /usr/bin/python3 "tests/live/$1" ;;
*) "tests/live/$1" ;;
esac
result=$?
for report in "$work"/report.*; do
    [ -e "$report" ] || continue
    echo "sanitized: $1: a report"
    head -n 40 "$report"
    result=1
done
exit $result
