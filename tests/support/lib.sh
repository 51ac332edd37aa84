# shellcheck shell=sh disable=SC2034 # the scripts that source this file use the variables
# Assertions and temporary directories for the shell tests. A test that uses `complain` must end with `exit $failed`.
failed=0
work_parent=/tmp
test_name=$(basename "$0" .sh)
test_output= # the file to which `expect_exit` and `expect_output` write; make_work sets it
show_output= # if set, every complaint prints the beginning of that file

# fail MESSAGE: ends the test.
fail() {
    echo "$test_name: $*"
    exit 1
}

# complain MESSAGE: records a failure, and the test continues.
complain() {
    echo "$test_name: $*"
    [ -z "$show_output" ] || print_output
    failed=1
}

print_output() { sed 's/^/    /' "$test_output" | cut -c1-300 | head -n 20; }

# mismatch MESSAGE: complains, prints the output, and returns 1.
mismatch() {
    complain "$@"
    [ -n "$show_output" ] || print_output
    return 1
}

# expect_exit CODE COMMAND...
expect_exit() {
    code=$1
    shift
    "$@" >"$test_output" 2>&1
    got=$?
    [ $got -eq "$code" ] || mismatch "$*: exit $got, not $code"
}

# expect_output CODE PATTERN COMMAND...: a line of the output (both streams) must match, too.
expect_output() {
    code=$1
    pattern=$2
    shift 2
    "$@" >"$test_output" 2>&1
    got=$?
    if [ $got -ne "$code" ] || ! grep -q -e "$pattern" "$test_output"; then
        mismatch "$*: exit $got, not $code, or no line like: $pattern"
    fi
}

# wait_for_line PATTERN FILE: waits until a background process has written such a line. The redirection of that process happens
# in the background too, so remove the output of an earlier one first.
wait_for_line() {
    for _ in $(seq 1200); do
        ! grep -qs -e "$1" "$2" || return 0
        sleep 0.1
    done
    complain "$2 has no line like: $1; it ends with: $(tail -n 5 "$2")"
}

# make_work: sets `work` to a new directory, which is removed when the test ends.
make_work() {
    work=$(mktemp -d -p "${TMPDIR:-$work_parent}") || exit 70
    test_output=$work/out
    trap 'rm -rf "$work"' EXIT
    trap 'exit 130' INT TERM
}

# make_work_on_disk: the same for large files, because /tmp is in memory on many machines.
make_work_on_disk() {
    work_parent=/var/tmp
    make_work
}

# missing WHAT PACKAGES: skips the test.
missing() {
    echo "$test_name: cannot run here: $1 is missing (${2:+Debian: apt-get install }${2:-run ./dev packages})"
    exit 77
}

# need_program [PATH]: sets `program`. The current directory must be the root of the repository.
need_program() {
    program=$(realpath "${1:-${TERRARIUM:-build/terrarium-server}}")
    [ -x "$program" ] || { echo "$test_name: $program: build it first"; exit 2; }
}

# need_kazoo: sets `python` to an interpreter that has kazoo.
need_kazoo() {
    python=python3
    $python -c 'import kazoo' 2>/dev/null || missing 'the Python module kazoo'
}

need_apache() {
    command -v java >/dev/null || missing java
    [ -f /usr/share/java/zookeeper.jar ] || missing /usr/share/java/zookeeper.jar libzookeeper-java
}
