#!/bin/sh
# The example examples/etcd-raft: its scenarios, its deliberate bugs, the library's stale read, and random worlds without a bug.
# With TERRARIUM_LONG, every search starts at seed 1, each finding is shrunk again, and 20,000 worlds must be clean.
# usage: etcd_raft.sh TERRARIUM
set -eu
# shellcheck source=tests/support/lib.sh
. "$(dirname "$0")/../support/lib.sh"
program=$(realpath "$1")
cd "$(dirname "$0")/../../examples/etcd-raft"
make_work_on_disk
sim() { "$program" sim "$@" --guest "$work/etcd-raft"; }
check_length() { [ "$(grep -cvE '^(#|$)' "$1")" -le 12 ] || fail "$1 has more than 12 lines"; }

[ "$(cat ./*.go | wc -l)" -le 450 ] || fail 'the example has more than 450 lines of Go'
go build -buildvcs=false -o "$work/etcd-raft" .

echo '== each scenario fails with its bug, and holds without it'
for file in scenarios/*.scn; do
    grep -q '^must  *fail' "$file" || fail "$file has no must fail line"
    sim run --quiet --strict "$file"
    sim format --check "$file"
    sed -E -e '/^must /d' -e '/^cluster/s/ (bug=[a-z-]+|retry=on)//' "$file" >"$work/fixed.scn"
    grep -q '^run ' "$file" || echo 'run 10s' >>"$work/fixed.scn"
    sim run --no-strict --quiet "$work/fixed.scn" || fail "$file also fails without its bug"
done

echo '== a world is deterministic, and the same with both framings'
sim fuzz --seeds 3..3 --print >"$work/world.scn"
sim twice "$work/world.scn" --seed 3
for framing in json binary; do
    sim run --quiet "$work/world.scn" --seeds 1..3 --json --pipe $framing | grep -o '"fingerprint": *"[0-9a-f]*"' >"$work/$framing"
done
cmp "$work/json" "$work/binary"

# find_bug OPTION SEED: random worlds find the bug. SEED is only a shortcut; if the generator changes, the search takes longer.
find_bug() {
    if [ -n "${TERRARIUM_LONG:-}" ]; then first=1; else first=$2; fi
    code=0
    sim fuzz --with "$1" --seeds "$first..$((first + 19999))" --findings 1 --jobs 1 --plain ${TERRARIUM_LONG:+--save "$work/$1"} >"$work/log" || code=$?
    seed=$(sed -n 's/.*(first: seed \([0-9]*\))$/\1/p' "$work/log")
    if [ $code = 0 ] || [ -z "$seed" ]; then fail "$1 was not found: $(cat "$work/log")"; fi
    sim fuzz --seeds "$seed..$seed" --jobs 1 --no-strict --quiet >"$work/log" || fail "seed $seed also fails without $1: $(cat "$work/log")"
    echo "$1: seed $seed"
}

echo '== random worlds find the seven deliberate bugs, and the stale read'
for pair in send-before-sync:7 vote-not-synced:362 local-reads:88 no-checksum:337 no-sync-after-restart:113 applied-twice:7 \
    vote-forgotten:96; do
    bug=${pair%:*}
    find_bug "bug=$bug" "${pair#*:}"
    check_length "scenarios/$(echo "$bug" | tr - _).scn"
    [ -z "${TERRARIUM_LONG:-}" ] || check_length "$work/bug=$bug"/*.scn
done
find_bug retry=on 300651

# Figure 8 of the Raft paper: the leader commits an entry of an earlier term by counting its replicas.
echo '== random worlds find the bug of Figure 8 in a copy of the library'
mkdir "$work/copy"
cp ./*.go go.mod go.sum "$work/copy"
cp -r "$(go list -m -f '{{.Dir}}' go.etcd.io/raft/v3)" "$work/raft"
chmod -R u+w "$work/raft"
sed -i 's/ && l.matchTerm(at) {$/ {/' "$work/raft/log.go"
grep -q 'at.index > l.committed {$' "$work/raft/log.go" || fail 'the bug of Figure 8 was not planted'
sed -i "s|=> ../../sdk/go|=> $PWD/../../sdk/go\nreplace go.etcd.io/raft/v3 => ../raft|" "$work/copy/go.mod"
go -C "$work/copy" build -buildvcs=false -o "$work/figure8" .
for first in ${TERRARIUM_LONG:+1 100001 200001} 5660; do # the last one is only a shortcut
    code=0
    "$program" sim fuzz --guest "$work/figure8" --with batch=0 --seeds "$first..$((first + 19999))" --findings 1 --plain >"$work/log" || code=$?
    seed=$(sed -n 's/.*(first: seed \([0-9]*\))$/\1/p' "$work/log")
    if [ $code = 0 ] || [ -z "$seed" ]; then fail "the bug of Figure 8 was not found: $(cat "$work/log")"; fi
    sim fuzz --with batch=0 --seeds "$seed..$seed" --no-strict --quiet >"$work/log" || fail "seed $seed also fails without the bug: $(cat "$work/log")"
    echo "Figure 8: seed $seed"
done

echo '== a panic is shrunk although the numbers in its message change'
sed '/^must /d' scenarios/send_before_sync.scn >"$work/panic.scn"
sim shrink "$work/panic.scn" --budget 10m -o "$work/small.scn"
grep -q '^# Violates.*tocommit' "$work/small.scn" || fail "another failure: $(cat "$work/small.scn")"
if grep -q 'tocommit(12)' "$work/small.scn"; then fail "the shrinker kept the numbers: $(cat "$work/small.scn")"; fi

echo '== random worlds without a bug are clean'
if [ -n "${TERRARIUM_LONG:-}" ]; then worlds=20000; else worlds=200; fi
sim fuzz --seeds 1..$worlds --plain --strict
