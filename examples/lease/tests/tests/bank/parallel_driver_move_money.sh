#!/bin/bash
# Runs again and again during the faults, also beside itself. A request may fail then, which is no bug.
# shellcheck source-path=SCRIPTDIR
. "${0%/*}/helper_bank.sh"

ask move $((RANDOM % 3)) $((RANDOM % 3)) $((1 + RANDOM % 20)) || echo "no reply"
