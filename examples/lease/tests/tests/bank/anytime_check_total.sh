#!/bin/bash
# Runs beside the drivers. An exit code other than 0 is a finding.
# shellcheck source-path=SCRIPTDIR
. "${0%/*}/helper_bank.sh"

ask total || exit 0
check_total
