#!/bin/sh
# Every scenario must repeat with other memory contents and addresses. usage: twice.sh BUILD [COMMIT]
# With COMMIT, it takes every eighth file, and all that have changed since that commit. It then leaves out the few scenarios
# that take longer than all others together.
set -eu
# shellcheck source=tests/scenarios/help_files.sh
. "$(dirname "$0")/help_files.sh"

since=${2:-}
without_large() { if [ -n "$since" ]; then grep -vE "/($large_scenarios)\.scn"; else cat; fi; }

{ plain; canaries | xargs grep -L '^fuzz '; } | without_large | sample "$since" | xargs "$build/terrarium" sim twice
