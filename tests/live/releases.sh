#!/bin/sh
# Servers of every release work in one ensemble. Builds each earlier release from the git history, and checks the history of clients
# while each server of a mixed ensemble is killed in turn. It also switches quorum SASL on while it replaces that release.
# usage: releases.sh [COMMIT...]; exit code 77: a commit is not in this clone.
set -eu
cd "$(dirname "$0")/../.."
[ $# -gt 0 ] || set -- a0d15da 86608249
for commit in "$@"; do
    git cat-file -e "$commit^{commit}" 2>/dev/null || { echo "this clone does not have commit $commit"; exit 77; }
    source=build/releases/$commit
    if [ ! -x "$source/build/terrarium" ]; then
        mkdir -p "$source"
        git archive "$commit" | tar -x -C "$source"
        cmake -S "$source" -B "$source/build" -G Ninja -DTERRARIUM_LTO=OFF -DCMAKE_BUILD_TYPE=Debug >/dev/null
        cmake --build "$source/build" --target terrarium >/dev/null
    fi
    for kinds in oro ror; do
        echo "$commit, $kinds:"
        TERRARIUM_RELEASE=$PWD/$source/build/terrarium /usr/bin/python3 tests/live/history.py "$kinds"
    done
    TERRARIUM_RELEASE=$PWD/$source/build/terrarium /usr/bin/python3 tests/live/sasl_quorum.py build/terrarium switch-on
done
