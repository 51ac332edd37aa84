#!/bin/bash
# The main command of the host that runs the tests. It reports when the system is ready, and must then keep running.
# shellcheck source-path=SCRIPTDIR
. "${0%/*}/tests/bank/helper_bank.sh"

until ask total; do sleep 0.1; done
echo '{"antithesis_setup":{"status":"complete"}}' >>"$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"
exec sleep infinity
