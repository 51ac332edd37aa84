#!/bin/sh
# Runs the commands of a tutorial in an empty folder. usage: tutorial.sh PROGRAM PAGE
set -eu
source=$(realpath "$(dirname "$0")/../..")
program=$(realpath "$1")
page=$(realpath "$2")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

mkdir -p bin share/terrarium empty
ln -s "$program" bin/terrarium
ln -s "$source/examples" share/terrarium/examples
# The package redis-server has the same link, but installing it would start a server.
ln -s /usr/bin/redis-check-rdb bin/redis-server
# The tutorial for BFT servers builds CometBFT.
! go=$(command -v go) || ln -s "$go" bin/go

python_folder=$(python3 -c 'import os, sys; print(os.path.dirname(sys.executable))')

cd empty
PATH=$work/bin:$python_folder:/usr/bin:/bin python3 "$source/tests/packaging/play_page.py" --any-numbers "$page"
