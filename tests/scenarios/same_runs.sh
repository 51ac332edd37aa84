#!/bin/sh
# Another build must give the verdicts and fingerprints of build/, for every scenario and for the first seeds of every world.
# usage: same_runs.sh BUILD SEEDS [--small]; --small leaves out the largest scenarios, which take most of the time
set -eu
# shellcheck source=tests/scenarios/help_files.sh
. "$(dirname "$0")/help_files.sh"

seeds=$2
left_out='^$'
[ "${3:-}" != --small ] || left_out="/($large_scenarios|zk3144_.*|zk1573_.*|log_sent_in_one_go)\.scn"

fingerprints() { # PROGRAM; canaries fail, so the exit codes are ignored
    {
        { plain; canaries | xargs grep -L '^fuzz '; } | grep -vE "$left_out" | xargs "$1" sim run --quiet || true
        worlds | xargs "$1" sim run --quiet --jobs "$jobs" --seeds "1..$seeds" || true
    } | awk '/fingerprint [0-9a-f]*$/ { print $1, $2, $NF }'
}

fingerprints build/terrarium >"$work/expected"
fingerprints "$build/terrarium" >"$work/found" 2>"$work/errors"
if grep -A 30 -E 'Sanitizer|runtime error' "$work/errors"; then exit 1; fi
count=$(wc -l <"$work/expected")
echo "$count fingerprints"
[ "$count" -ge "$(scenario_files -v | grep -cvE "$left_out")" ]
diff "$work/expected" "$work/found"
