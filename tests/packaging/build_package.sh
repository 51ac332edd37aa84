#!/bin/sh
# Builds the Debian package of a build directory, for the tests that install it. usage: build_package.sh BUILD FILE
set -eu
# shellcheck source=tests/support/lib.sh
. "$(dirname "$0")/../support/lib.sh"
for tool in dpkg-deb dpkg-shlibdeps cpack; do
    command -v $tool >/dev/null || { echo "package: cannot run here: $tool is missing (Debian: apt-get install dpkg-dev cmake)"; exit 77; }
done
make_work_on_disk
(cd "$1" && cpack -G DEB -B "$work")
mkdir -p "$(dirname "$2")"
mv "$work"/terrarium_*.deb "$2"
