#!/bin/sh
# Tests Terrarium followers as observer masters for Apache observers, and the reverse. usage: observers.sh [PROGRAM]
# Needs kazoo, java and Debian's zookeeper; without them the exit code is 77.
set -u
cd "$(dirname "$0")/../.." || exit 70
. tests/support/lib.sh
need_program "${1:-}"
need_kazoo
need_apache
for kinds in ooo/a aaa/o oao/o; do
    "$python" tests/live/observers.py "$program" "$kinds" || exit 1
done
