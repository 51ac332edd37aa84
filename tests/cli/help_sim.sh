# shellcheck shell=sh disable=SC2034 # those who read this use the rest
# Helpers for the tests of `terrarium sim`, which source this file with their arguments PROGRAM SOURCE_DIR. It changes to an
# empty directory.
set -u
program=$(realpath "$1")
source=$(realpath "$2")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work" || exit 70
failed=0

complain() {
    echo "$1"
    sed 's/^/    /' out | cut -c1-300 | head -20
    failed=1
}

# expect CODE PATTERN ARGUMENTS...: the exit code, and a line of the output (both streams) that must match.
expect() {
    code=$1
    pattern=$2
    shift 2
    "$program" sim "$@" >out 2>&1 </dev/null
    got=$?
    if [ $got -ne "$code" ] || ! grep -q -e "$pattern" out; then
        complain "sim $*: exit $got, not $code, or no line like: $pattern"
    fi
}

# unpack PAGE: the recording in a page.
unpack() {
    sed -n '/id="run">$/,/^<\/script>/p' "$1" | sed '1d;$d' | base64 -d | gzip -dc
}
