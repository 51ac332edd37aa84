#!/bin/bash
# Runs again and again during the faults, so a failed request is no bug.
# shellcheck source-path=SCRIPTDIR
. "${0%/*}/helper_http.sh"

send || true
