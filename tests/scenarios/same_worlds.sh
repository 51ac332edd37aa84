#!/bin/sh
# Another compiler must generate the same world from a seed as build/. Compilers evaluate arguments in different orders, so
# two random values in one call would change the world. usage: same_worlds.sh BUILD SEEDS
set -eu
# shellcheck source=tests/scenarios/help_files.sh
. "$(dirname "$0")/help_files.sh"

seeds=$2

generate() { # PROGRAM
    for options in '--profile all' '--profile byzantine' '--guest pbft --profile byzantine' '--guest paxos'; do
        for seed in $(seq 1 "$seeds"); do
            # shellcheck disable=SC2086
            "$1" sim fuzz $options --seeds "$seed..$seed" --print
        done
    done
}

generate build/terrarium >"$work/expected"
generate "$build/terrarium" >"$work/found"
diff "$work/expected" "$work/found"
