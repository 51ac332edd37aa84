#!/bin/sh
# The tour, the demo and the page find meaning by timeline codes. Each must give the same result when every sentence of a
# recording is replaced by nonsense.
# usage: wording.sh PROGRAM SOURCE_DIR
set -eu
WORDING_PROGRAM=$(realpath "$1")
export WORDING_PROGRAM
cd "$2"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
wrapper=tests/tools/wording_scramble.py

tools/tour --program $wrapper --check

WORDING_KEEP=yes tools/demo $wrapper >"$work/plain"
tools/demo $wrapper >"$work/scrambled"
diff "$work/plain" "$work/scrambled"
grep -q 'crashes during a write' "$work/plain"

if ! command -v node >/dev/null; then
    echo 'skipped: the page, because node is not installed'
    exit 0
fi
# record NAME ARGUMENT...: writes both recordings of a run, which may fail.
record() {
    name=$1
    shift
    WORDING_KEEP=yes $wrapper sim run "$@" --copies 0 --view "$work/$name.json" || :
    $wrapper sim run "$@" --copies 0 --view "$work/$name.scrambled.json" || :
}
# scenario NAME LINE...: records these lines with three servers and a connected client.
scenario() {
    name=$1
    shift
    printf '%s\n' 'cluster zookeeper voters=3' 'client c1' 'when connected c1' "$@" >"$work/$name.scn"
    record "$name" "$work/$name.scn"
}
record crash scenarios/failover/after_quorum_logged.scn
record leaders scenarios/byzantine/canary/two_leaders.scn
record generals scenarios/guests/generals_om1_commander.scn
scenario stop 'at +1ms start s1' 'at +1ms stop leader for 50ms' 'at +1s cut s1 -> s2 for 1ms' 'run 2s'
scenario forged 'byz s3 on PING withhold' 'run 3s'
scenario failed 'at +1ms c1 create /a "1" as w1' 'within 1s expect w1 is failed'
scenario stuck 'run 1s' 'when s1 is down'
node tests/tools/wording_page.mjs "$work"
