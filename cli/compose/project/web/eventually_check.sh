#!/bin/bash
# Runs last, after all faults have ended. It sends once more, so the check never passes because all requests have failed.
# shellcheck source-path=SCRIPTDIR
. "${0%/*}/helper_http.sh"

retry send || fail "send has failed for a minute without faults"
retry check || fail "check has failed for a minute without faults"
