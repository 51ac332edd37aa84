#!/bin/sh
# Lists the scenario files that the build in the directory $1 can run: plain ones, worlds (files with a fuzz line) and
# canaries (files that must fail). The other scripts in this folder source it.
build=$(realpath "$1")
cd "$(dirname "$0")/../.." || exit 70
. tests/support/lib.sh
jobs=$(nproc)
make_work
large_scenarios='larger_than_usual|same_children_elsewhere|many_observers|large_node_read_often'
export jobs large_scenarios

has_libraft() { grep -q '^RAFT_FOUND:INTERNAL=1' "$build/CMakeCache.txt"; }
has_libraft || echo "skipped: the scenarios of libraft, which this build lacks (it needs version 0.15, as in Debian 12's libraft-dev)"

scenario_files() {
    if has_libraft; then find scenarios -name '*.scn'; else find scenarios -name '*.scn' ! -name 'libraft_*'; fi |
        sort | grep "$@" /canary/
}
plain() { scenario_files -v | xargs grep -L '^fuzz '; }
worlds() { scenario_files -v | xargs grep -l '^fuzz '; }
canaries() { scenario_files -e; }

# Of the files on stdin, every eighth, and all that have changed since the commit. Without a commit, all.
sample() { # COMMIT
    if [ -n "$1" ] && changed=$(git diff --name-only "$1" -- scenarios && git ls-files --others scenarios); then
        CHANGED=$changed awk 'NR % 8 == 0 || index(ENVIRON["CHANGED"], $0)'
    else
        cat
    fi
}
