#!/bin/sh
# Every scenario must repeat with other memory contents and addresses. usage: twice.sh BUILD
set -eu
# shellcheck source=tests/scenarios/help_files.sh
. "$(dirname "$0")/help_files.sh"

{ plain; canaries | xargs grep -L '^fuzz '; } | xargs "$build/terrarium" sim twice
