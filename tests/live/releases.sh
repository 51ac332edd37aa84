#!/bin/sh
# Servers of an earlier release work in one ensemble with the current ones. Checks the history of clients while each server of a
# mixed ensemble is killed in turn. It upgrades from that release under load, and also while it switches quorum SASL on.
# usage: releases.sh COMMIT; exit code 77: the commit is not in this clone.
set -eu
cd "$(dirname "$0")/../.."
TERRARIUM_RELEASE=$(tests/live/build_release.sh "$1")
export TERRARIUM_RELEASE
for kinds in oro ror; do
    echo "$1, $kinds:"
    python3 tests/live/history.py "$kinds"
done
python3 tests/live/rolling.py
python3 tests/live/sasl_quorum.py build/terrarium-server switch-on
