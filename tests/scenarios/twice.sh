#!/bin/sh
# Every scenario must repeat with other memory contents and addresses. usage: twice.sh BUILD [--large]
# --large runs the few scenarios that take longer than all others together.
set -eu
# shellcheck source=tests/scenarios/help_files.sh
. "$(dirname "$0")/help_files.sh"

if [ "${2:-}" = --large ]; then select=-E; else select=-vE; fi
{ plain; canaries | xargs grep -L '^fuzz '; } | grep $select "/($large_scenarios)\.scn" | xargs "$build/terrarium" sim twice
