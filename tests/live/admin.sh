#!/bin/sh
# Compares the admin interfaces of Terrarium and Apache: HTTP, metrics, four-letter words and the audit log. usage: admin.sh
# [PROGRAM]. If a dependency is missing, the script prints its name and exits with code 77.
set -u
cd "$(dirname "$0")/../.." || exit 70
. tests/support/lib.sh
export LC_ALL=C.UTF-8 TZ=UTC
need_program "${1:-}"

need_apache
need_kazoo
exec "$python" tests/live/admin.py "$program"
