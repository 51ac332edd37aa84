#!/bin/sh
# Reconfigures a running ensemble with a third-party client. usage: reconfig.sh [PROGRAM]
# Needs kazoo; without it the exit code is 77.
set -u
cd "$(dirname "$0")/../.." || exit 70
. tests/support/lib.sh
need_program "${1:-}"
need_kazoo
exec "$python" tests/live/reconfig.py "$program"
