#!/bin/sh
# Another build must give the verdicts and fingerprints of build/, for every scenario and for some seeds of every world.
# usage: same_runs.sh BUILD FIRST..LAST [--sample]; --sample takes every second file, and leaves out the largest
set -eu
# shellcheck source=tests/scenarios/help_files.sh
. "$(dirname "$0")/help_files.sh"

seeds=$2
sample=${3:-}

chosen() {
    if [ -z "$sample" ]; then cat; else grep -vE "/($large_scenarios|zk3144_.*|zk1573_.*|log_sent_in_one_go)\.scn" | sed -n '1~2p'; fi
}
{ plain; canaries | xargs grep -L '^fuzz '; } | chosen >"$work/plain"
worlds | chosen >"$work/worlds"

fingerprints() { # PROGRAM; canaries fail, so the exit codes are ignored
    {
        xargs "$1" sim run --quiet <"$work/plain" || true
        xargs "$1" sim run --quiet --jobs "$jobs" --seeds "$seeds" <"$work/worlds" || true
    } | awk '/fingerprint [0-9a-f]*$/ { print $1, $2, $NF }'
}

# Three builds are compared on the same seeds, so the expected fingerprints are kept, under a hash of all their inputs.
inputs=$({ cat build/terrarium "$work/plain" "$work/worlds"; find scenarios -type f | sort | xargs cat; } | sha256sum | cut -c 1-32)
kept=build/test/fingerprints.$seeds.$inputs
mkdir -p build/test
(
    flock 9
    [ ! -e "$kept" ] || exit 0
    fingerprints build/terrarium >"$work/expected"
    rm -f "build/test/fingerprints.$seeds".*
    mv "$work/expected" "$kept"
) 9>"build/test/fingerprints-$seeds.lock"
cp "$kept" "$work/expected"
fingerprints "$build/terrarium" >"$work/found" 2>"$work/errors"
if grep -A 30 -E 'Sanitizer|runtime error' "$work/errors"; then exit 1; fi
count=$(wc -l <"$work/expected")
echo "$count fingerprints"
[ "$count" -ge "$(cat "$work/plain" "$work/worlds" | wc -l)" ]
diff "$work/expected" "$work/found"
