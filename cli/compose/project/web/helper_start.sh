#!/bin/bash
# The main command of the client. It reports when the application is ready, and must then keep running.
# shellcheck source-path=SCRIPTDIR
. "${0%/*}/helper_http.sh"

command -v curl >/dev/null || fail "the test commands need curl; install it on this machine"
echo "waiting for an HTTP response from ${HOSTS[*]} at port $PORT"
until answers; do
    ((SECONDS < 60)) || echo "the set-up waits for $PAGE; does the application retry its first connection to each service?"
    sleep 2
done
echo '{"antithesis_setup":{"status":"complete"}}' >>"$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"
exec sleep infinity
