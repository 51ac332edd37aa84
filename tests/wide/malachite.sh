#!/bin/sh
# The example examples/malachite: its scenarios, the bugs that plant.py puts into the library, and random worlds.
# With TERRARIUM_LONG, it also searches for the rarest bug, shrinks the finding of each search, and runs 20,000 worlds.
# usage: malachite.sh TERRARIUM
set -eu
program=$(realpath "$1")
cd "$(dirname "$0")/../.."
. tests/support/lib.sh
export CARGO_TARGET_DIR="${CARGO_TARGET_DIR:-$PWD/build/cargo}"
cd examples/malachite
make_work_on_disk

cargo build --quiet --locked
copy=$(./plant.py)
unchanged() { "$program" sim "$@" --guest "'$CARGO_TARGET_DIR/debug/malachite'"; }
patched() { "$program" sim "$@" --guest "'$copy'"; }
without_failure() { sed -E -e '/^must /d' -e '/^cluster/s/ bug=[a-z-]+//' "$1" >"$work/fixed.scn"; }

echo '== the scenarios of the unchanged library; its known bug is gone after the fix'
patched format --check scenarios
unchanged run --quiet --strict scenarios/*.scn
without_failure scenarios/polka_for_other_value.scn
patched run --no-strict --quiet "$work/fixed.scn"

echo '== each deliberate bug fails its scenario, which holds on the unchanged library'
for file in scenarios/planted/*.scn; do
    grep -q '^must  *fail' "$file" || fail "$file has no must fail line"
    patched run --quiet --strict "$file"
    without_failure "$file"
    unchanged run --no-strict --quiet "$work/fixed.scn"
done

echo '== the attacks of the benchmark fail, and hold with their fixes'
../../bench/attacks/run --simulator "$program" --written --half both --only malachite-polka malachite-evidence

echo '== the check locking detects a precommit without a polka, and a prevote against a lock'
for pair in majority_quorum:precommitted lock_forgotten:prevoted; do
    sed -e 's/ locking=off//' -e 's/fail agreement/fail locking/' "scenarios/planted/${pair%:*}.scn" >"$work/early.scn"
    patched run --no-strict "$work/early.scn" >"$work/log" || fail "$(cat "$work/log")"
    grep -q "locking: n. has ${pair#*:}" "$work/log" || fail "another violation: $(cat "$work/log")"
done

echo '== worlds are deterministic'
for seed in 1 2 3; do
    unchanged fuzz --profile byzantine --seeds $seed..$seed --print >"$work/world.scn"
    unchanged twice "$work/world.scn" --seed $seed
done

# search GUEST OPTIONS: the stock profile has a finding, in a world that holds on the fixed library without a bug.
search() {
    code=0
    $1 fuzz --profile byzantine --with "$2" --seeds 1..20000 --findings 1 --jobs 1 --plain >"$work/log" || code=$?
    seed=$(sed -n 's/^seed \([0-9]*\) violates .*/\1/p' "$work/log" | head -n 1)
    if [ $code != 1 ] || [ -z "$seed" ]; then fail "nothing was found with $2: $(cat "$work/log")"; fi
    patched fuzz --profile byzantine --seeds "$seed..$seed" --plain --no-strict >"$work/log" || fail "seed $seed also fails without a bug: $(cat "$work/log")"
    echo "$1 library, $2: seed $seed"
    [ -n "${TERRARIUM_LONG:-}" ] || [ "$1" = unchanged ] || return 0
    rm -rf "$work/found"
    $1 fuzz --profile byzantine --with "$2" --seeds "$seed..$seed" --plain --save "$work/found" >"$work/log" || true
    cat "$work/found"/*.scn >"$work/small.scn"
    [ "$(grep -cvE '^(#|$)' "$work/small.scn")" -le 20 ] || fail "the finding was not shrunk to 20 lines: $(cat "$work/small.scn")"
}

echo '== the stock profile finds the known bug and the deliberate ones'
search unchanged locking=on
for bug in majority-quorum lock-forgotten commit-unverified validity-ignored ${TERRARIUM_LONG:+signer-repeated}; do
    search patched "bug=$bug"
    [ -z "${TERRARIUM_LONG:-}" ] || search patched "bug=$bug locking=off"
done

echo '== every finding of the unchanged library is its known bug, and so is gone after the fix'
if [ -n "${TERRARIUM_LONG:-}" ]; then worlds=20000; else worlds=200; fi
code=0
unchanged fuzz --profile byzantine --seeds 1..$worlds --plain --json >"$work/log" || code=$?
sed -n '/"exit":0,/!s/^{"seed":\([0-9]*\),.*/\1/p' "$work/log" >"$work/seeds"
[ $code = 0 ] || { [ $code = 1 ] && [ -s "$work/seeds" ]; } || fail "exit code $code: $(tail -n 1 "$work/log")"
while read -r seed; do
    patched fuzz --profile byzantine --seeds "$seed..$seed" --plain --no-strict >"$work/log" </dev/null || fail "seed $seed has another cause: $(cat "$work/log")"
done <"$work/seeds"
echo "findings in $worlds worlds: $(wc -l <"$work/seeds")"
patched fuzz --profile byzantine --seeds 1..40 --plain --strict
