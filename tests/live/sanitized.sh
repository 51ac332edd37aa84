#!/bin/sh
# Runs a test of this folder on a sanitizer build. Sanitizer reports are written to files, because
# those of deliberately killed servers would otherwise be lost. usage: sanitized.sh SCRIPT
# TERRARIUM names the program (default: build-sanitize/terrarium). Exit code 77 means that a dependency is missing.
set -u
cd "$(dirname "$0")/../.." || exit 70
TERRARIUM=$(realpath "${TERRARIUM:-build-sanitize/terrarium}")
export TERRARIUM
"$TERRARIUM" version >/dev/null || exit 2
nm "$TERRARIUM" | grep -q __asan_init || { echo "sanitized: $TERRARIUM was built without AddressSanitizer"; exit 2; }
case $1 in
*.py) exec tests/support/no_reports.sh python3 "tests/live/$1" ;;
*) exec tests/support/no_reports.sh "tests/live/$1" ;;
esac
