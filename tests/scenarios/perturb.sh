#!/bin/sh
# Every expectation of the scenarios must fail when it is perturbed. usage: perturb.sh BUILD [COMMIT]
# With COMMIT, it takes every eighth file, and all that have changed since that commit.
set -eu
# shellcheck source=tests/scenarios/help_files.sh
. "$(dirname "$0")/help_files.sh"

{ scenario_files -v; canaries; } | sample "${2:-}" | xargs tests/scenarios/perturb.py "$build/terrarium"
