#!/bin/sh
# Installs a version of kazoo and the packages that its test suite needs, in build/wide/kazoo-VERSION/venv.
# usage: fetch_kazoo.sh VERSION
set -eu
cd "$(dirname "$0")/../.."
venv=build/wide/kazoo-$1/venv
! cmp -s tests/wide/kazoo_constraints.txt "$venv/installed" || exit 0
python3 -m venv "$venv"
"$venv/bin/pip" install -q -c tests/wide/kazoo_constraints.txt "kazoo[test]==$1" pytest-timeout pure-sasl pyopenssl || {
    echo "fetch_kazoo: pip cannot install kazoo $1 and what its tests need: does it reach PyPI, or the index of its settings?"
    exit 1
}
cp tests/wide/kazoo_constraints.txt "$venv/installed"
