#!/bin/bash
# Runs once, before all other commands and without faults.
# shellcheck source-path=SCRIPTDIR
. "${0%/*}/helper_bank.sh"

for account in 0 1 2; do
    ask open "$account" 100 || exit 1
done
