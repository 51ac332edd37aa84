#!/bin/sh
# Builds the guest with a temporary copy of the library. This file lists every change to that copy.
# With --planted, the copy also has three deliberate bugs, which the cluster option bug= selects.
# usage: build.sh [--planted] OUTPUT          The variable GO names the go command (default: go).
set -eu
go=${GO:-go}
tags=
if [ "${1:-}" = --planted ]; then tags=planted && shift; fi
case $#:${1:-} in 1:[!-]*) ;; *) echo 'usage: build.sh [--planted] OUTPUT' >&2 && exit 2 ;; esac
output=$(realpath "$1")
cd "$(dirname "$0")"
$go list -f '{{context.ReleaseTags}}' runtime | grep -qw go1.27 ||
    { echo 'this example needs Go 1.27 or later; install it from https://go.dev/dl/' >&2 && exit 1; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

module=github.com/nspcc-dev/dbft
$go mod download $module
mkdir "$work/library"
original=$($go list -m -f '{{.Dir}}' $module)
cp "$original"/*.go "$original/go.mod" "$work/library"
chmod -R u+w "$work/library"

# substitute FILE METHOD OLD NEW: replaces the text OLD, which must be on exactly one line of the method.
substitute() {
    METHOD=$2 OLD=$3 NEW=$4 awk '
        /^func / { inside = index($0, ") " ENVIRON["METHOD"] "(") }
        inside && (at = index($0, ENVIRON["OLD"])) {
            $0 = substr($0, 1, at - 1) ENVIRON["NEW"] substr($0, at + length(ENVIRON["OLD"]))
            count++
        }
        { print }
        END { exit count != 1 }' "$work/library/$1" >"$work/changed" ||
        { echo "build.sh: cannot patch $module: \"$3\" is not on exactly one line of $2 in $1" >&2 && exit 1; }
    mv "$work/changed" "$work/library/$1"
}

# Determinism: the library reads the real clock once, and ranges over four maps. The order stays random, but follows the seed.
substitute dbft.go onPrepareResponse 'time.Since(' 'd.Timer.Now().Sub('
for map in prepare chViews preCommit commit; do
    substitute dbft.go initializeConsensus "range msgs.$map " "range shuffled(msgs.$map) "
done
cat >"$work/library/shuffled.go" <<'END'
package dbft

import (
	"maps"
	"math/rand"
	"slices"
)

func shuffled[V any](byValidator map[uint16]V) (values []V) {
	for _, validator := range slices.Sorted(maps.Keys(byValidator)) {
		values = append(values, byValidator[validator])
	}
	rand.Shuffle(len(values), func(i, j int) { values[i], values[j] = values[j], values[i] })
	return values
}
END

if [ -n "$tags" ]; then
    printf 'package dbft\n\nvar Bug string\n' >"$work/library/bug.go"
    # A node that has committed still takes part in a view change, and commits again in the new view.
    for method in onTimeout onChangeView; do
        substitute dbft.go $method 'if d.CommitSent()' 'if Bug != "commit-forgotten" && d.CommitSent()'
    done
    substitute context.go reset 'c.ViewNumber = view' 'c.ViewNumber = view; if Bug == "commit-forgotten" { clear(c.CommitPayloads) }'
    # A Commit counts although it signs another block.
    substitute dbft.go onCommit '; err == nil {' '; err == nil || Bug == "commit-unverified" {'
    # A view change keeps the primary.
    substitute context.go GetPrimaryIndex 'p := ' 'if Bug == "same-primary" { viewNumber = 0 }; p := '
fi

cp go.mod go.sum "$work"
$go mod edit -replace "$module=$work/library" "$work/go.mod"
$go build -modfile "$work/go.mod" -buildvcs=false -tags "$tags" -ldflags '-X main.builtBy=build.sh' -o "$output" .
