#!/bin/sh
# What a new user types, for tools/bare_debian: the README's two commands, the scenario that the demo suggests, and the first
# three steps of docs/your-system/applications.md. It installs packages with sudo.
set -eu
cd "$(dirname "$0")/../.."
. tests/support/lib.sh
make_work
expect() { expect_output "$@" || exit 1; }

timed() { # COMMAND...
    TIMEFORMAT="first_steps: $* took %0R s, with %0U s of user and %0S s of system CPU time" bash -c 'time "$@"' bash "$@"
}

timed ./dev demo
timed ./dev test
suggested=$(./dev demo | sed -n 's/.* sim run //p')
expect 1 VIOLATED build/terrarium sim run "$suggested"

PATH=$PWD/build:$PWD/build/python/bin:$PATH
pip install --quiet --constraint requirements.txt kazoo
cd "$work"
terrarium sim new worker --client kazoo
cd worker
correct='app=python3 worker.py {hosts}'
wrong="$correct --ignore-suspension"
expect 1 'VIOLATED: exclusive' terrarium sim run scenarios/isolated.scn --program "$wrong"
expect 0 'prints: released' terrarium sim run scenarios/isolated.scn --strict --program "$correct"
expect 1 exclusive terrarium sim fuzz scenarios/checks.scn --findings 1 --save found --program "$wrong"
expect 1 'VIOLATED: exclusive' terrarium sim run found/*.scn --program "$wrong"
echo 'first_steps: the demo, the fast suite and the tutorial work'
