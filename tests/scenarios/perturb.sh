#!/bin/sh
# Every expectation of the scenarios must fail when it is perturbed. usage: perturb.sh BUILD [COMMIT]
# With COMMIT, it takes every fourth file, and all that have changed since that commit.
set -eu
# shellcheck source=tests/scenarios/help_files.sh
. "$(dirname "$0")/help_files.sh"

since=${2:-}
sample() {
    if [ -n "$since" ] && changed=$(git diff --name-only "$since" -- scenarios && git ls-files --others scenarios); then
        CHANGED=$changed awk 'NR % 4 == 0 || index(ENVIRON["CHANGED"], $0)'
    else
        cat
    fi
}

{ scenario_files -v; canaries; } | sample | xargs tests/scenarios/perturb.py "$build/terrarium"
