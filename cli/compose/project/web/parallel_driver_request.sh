#!/bin/bash
# Runs again and again during the faults, so a failed request is no bug.
# Send a request that changes something here, and append what the application has accepted to a file.
# shellcheck source-path=SCRIPTDIR
. "${0%/*}/helper_http.sh"

request GET "$PAGE" >/dev/null
echo "GET $PAGE: $STATUS"
