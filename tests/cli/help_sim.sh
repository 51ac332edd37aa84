# shellcheck shell=sh disable=SC2034 # those who read this use the rest
# Helpers for the tests of `terrarium sim`, which source this file with their arguments PROGRAM SOURCE_DIR. It changes to an
# empty directory.
set -u
# shellcheck source=tests/support/lib.sh
. "$(dirname "$0")/../support/lib.sh"
program=$(realpath "$1")
source=$(realpath "$2")
make_work
cd "$work" || exit 70
test_output=out
show_output=yes

# expect CODE PATTERN ARGUMENTS...: the exit code, and a line of the output (both streams) that must match.
expect() {
    code=$1
    pattern=$2
    shift 2
    expect_output "$code" "$pattern" "$program" sim "$@" </dev/null
}

# unpack PAGE: the recording in a page.
unpack() {
    sed -n '/id="run">$/,/^<\/script>/p' "$1" | sed '1d;$d' | base64 -d | gzip -dc
}
