#!/bin/sh
# Moves a large tree between Terrarium and Apache, in both directions; the digests must match.
# usage: million.sh [PROGRAM [ZNODES]] (default: 50,000 znodes). If a dependency is missing, the exit code is 77.
set -u
cd "$(dirname "$0")/../.." || exit 70
. tests/support/lib.sh
export LC_ALL=C.UTF-8 TZ=UTC
need_program "${1:-}"

need_apache
command -v python3 >/dev/null 2>&1 || missing python3 python3
exec python3 tests/live/million.py "$program" "${2:-50000}"
