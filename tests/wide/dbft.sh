#!/bin/sh
# The example examples/dbft: its scenarios, the library's known liveness lock, and the deliberate bugs.
# With TERRARIUM_LONG, every search starts at seed 1, and 5,000 worlds have network faults.
# usage: dbft.sh TERRARIUM
set -eu
# shellcheck source=tests/support/lib.sh
. "$(dirname "$0")/../support/lib.sh"
program=$(realpath "$1")
cd "$(dirname "$0")/../../examples/dbft"
make_work_on_disk
sim() { "$program" sim "$@" --guest "$work/dbft"; }
planted() { "$program" sim "$@" --guest "$work/dbft-planted"; }

go test -buildvcs=false .
./build.sh "$work/dbft"
./build.sh --planted "$work/dbft-planted"

echo '== the scenarios pass, and those of the deliberate bugs hold without them'
sim run --quiet --strict scenarios/*.scn
for file in scenarios/*.scn; do sim format --check "$file"; done
for file in scenarios/planted/*.scn; do
    planted run --quiet --strict "$file"
    planted format --check "$file"
    sed -E -e '/^must /d' -e '/^cluster/s/ bug=[a-z-]+//' "$file" >"$work/fixed.scn"
    sim run --no-strict --quiet "$work/fixed.scn" || fail "$file also fails without its bug"
done

echo '== lock=accept counts the lock as progress, and no other stall'
sed -e '/^must /d' -e '/^cluster/s/$/ lock=accept/' -e 's/^run .*/within 100s expect progress 1 10s/' scenarios/liveness_lock.scn >"$work/lock.scn"
sim run --no-strict --quiet "$work/lock.scn"
sed '/^cluster/s/$/ lock=accept/' scenarios/planted/same_primary.scn >"$work/stall.scn"
planted run --quiet "$work/stall.scn"

echo '== runs are deterministic: n7 builds blocks from cached commits, and n6 fetches them'
cat >"$work/cached.scn" <<'END'
cluster dbft nodes=7
at 0s cut {n1, n2, n3, n4, n5} -> n6
at 0s cut all -> n7 for 500ms
round any cut all -> n7 on Block until 2500ms
run 7s
END
sim twice "$work/cached.scn"

# search GUEST OPTIONS CHECK SEED: prints the next seed from SEED on whose world violates CHECK.
search() {
    for first in $(seq "$4" 20 10000); do
        "$1" fuzz --profile byzantine --with "$2" --seeds "$first..$((first + 19))" --jobs 1 --plain --json >"$work/runs" || true
        grep -q '"summary":true' "$work/runs" || fail "the fuzzer failed with $2" >&2
        sed -n "s/^{\"seed\":\([0-9]*\),.*\"exit\":1,.*\"check\":\"$3.*/\1/p" "$work/runs" | head -n 1 | grep . && return
    done
    fail "no world with $2 violates $3" >&2
}
# The seeds below are only shortcuts. If the generator changes, a search takes longer.
start() { if [ -n "${TERRARIUM_LONG:-}" ]; then echo 1; else echo "$1"; fi; }

echo '== the profile byzantine finds the lock'
seed=$(search sim lock=report commit-lock "$(start 19)")
echo "commit-lock: seed $seed"

echo '== it finds each deliberate bug in a world that passes without it'
find_bug() {
    seed=$(search planted "lock=accept bug=$1" "$2" "$(start "$3")")
    while ! sim fuzz --profile byzantine --with lock=accept --seeds "$seed..$seed" --jobs 1 --plain --no-strict --quiet >"$work/log"; do
        seed=$(search planted "lock=accept bug=$1" "$2" $((seed + 1)))
    done
    echo "$1: seed $seed"
}
find_bug commit-forgotten agreement 271
find_bug commit-unverified certified 3
find_bug same-primary progress 63

echo '== network faults alone cause no finding other than the lock'
if [ -n "${TERRARIUM_LONG:-}" ]; then worlds=5000; else worlds=100; fi
sim fuzz --profile network --with lock=accept --seeds 1..$worlds --plain --no-strict # it tests no claim
