#!/bin/sh
# Builds the Debian package of a build directory, for the tests that install it. usage: build_package.sh BUILD FILE
set -eu
for tool in dpkg-deb dpkg-shlibdeps cpack; do
    command -v $tool >/dev/null || { echo "package: cannot run here: $tool is missing (Debian: apt-get install dpkg-dev cmake)"; exit 77; }
done
work=$(mktemp -d "${TMPDIR:-/var/tmp}/package.XXXXXX")
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
(cd "$1" && cpack -G DEB -B "$work")
mkdir -p "$(dirname "$2")"
mv "$work"/terrarium_*.deb "$2"
