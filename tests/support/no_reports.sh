#!/bin/sh
# Runs a test, and fails after any report of a sanitizer. usage: no_reports.sh COMMAND...
# The exit code alone would hide a report of a worker process, or of a run that is expected to fail.
set -eu
reports=$(mktemp -d)
trap 'rm -rf "$reports"' EXIT
chmod 1777 "$reports" # some tests change the user
code=0
ASAN_OPTIONS="log_path=$reports/report" UBSAN_OPTIONS="log_path=$reports/report:print_stacktrace=1" "$@" || code=$?
for report in "$reports"/*; do
    if [ -f "$report" ]; then
        cat "$report"
        code=1
    fi
done
exit "$code"
