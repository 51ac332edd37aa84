#!/bin/sh
# Each canary must exit with code 1 and fail the check that its first line names. usage: canaries.sh BUILD
set -eu
# shellcheck source=tests/scenarios/help_files.sh
. "$(dirname "$0")/help_files.sh"

canaries | xargs -t -n 1 tests/examples/canary.sh "$build/terrarium"
