#!/bin/sh
# Every expectation of the scenarios must fail when it is perturbed. usage: perturb.sh BUILD
set -eu
# shellcheck source=tests/scenarios/help_files.sh
. "$(dirname "$0")/help_files.sh"

{ scenario_files -v; canaries; } | xargs tests/scenarios/perturb.py "$build/terrarium"
