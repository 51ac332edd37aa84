#!/bin/bash
# Runs last, when all faults have ended. The bank must answer again.
# shellcheck source-path=SCRIPTDIR
. "${0%/*}/helper_bank.sh"

until ask total; do sleep 1; done
check_total
