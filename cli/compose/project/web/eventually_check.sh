#!/bin/bash
# Runs last, after all faults have ended. Check here that the application has kept and finished all that it accepted.
# shellcheck source-path=SCRIPTDIR
. "${0%/*}/helper_http.sh"

retry answers || fail "GET $PAGE still has the status $STATUS a minute after the faults"
