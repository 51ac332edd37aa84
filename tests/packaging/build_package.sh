#!/bin/sh
# Builds terrarium-server.deb and terrarium.deb, for the tests that install them. usage: build_package.sh BUILD FOLDER
set -eu
# shellcheck source=tests/support/lib.sh
. "$(dirname "$0")/../support/lib.sh"
for tool in dpkg-deb dpkg-shlibdeps cpack; do
    command -v $tool >/dev/null || { echo "package: cannot run here: $tool is missing"; exit 77; }
done
make_work_on_disk
(cd "$1" && cpack -G DEB --config CPackServer.cmake -B "$work" && cpack -G DEB -B "$work")
mkdir -p "$2"
for name in terrarium-server terrarium; do mv "$work/$name"_*.deb "$2/$name.deb"; done
