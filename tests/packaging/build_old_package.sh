#!/bin/sh
# Builds the Debian package of an earlier release from the git history, and keeps it in the user's cache.
# usage: build_old_package.sh COMMIT FILE; exit code 77: the commit is not in this clone.
set -eu
cd "$(dirname "$0")/../.."
. tests/support/lib.sh
package=${XDG_CACHE_HOME:-$HOME/.cache}/terrarium/releases/$1/terrarium.deb
if [ ! -f "$package" ]; then
    git cat-file -e "$1^{commit}" 2>/dev/null || { echo "this clone does not have commit $1"; exit 77; }
    make_work_on_disk
    git archive "$1" | tar -x -C "$work"
    # Without optimisation, the build takes a third of the time.
    CCACHE_DISABLE=1 cmake -S "$work" -B "$work/build" -G Ninja -DCMAKE_BUILD_TYPE=None -DTERRARIUM_TESTS=OFF
    CCACHE_DISABLE=1 cmake --build "$work/build" --target installed -j "$(nproc)"
    (cd "$work/build" && cpack -G DEB)
    mkdir -p "$(dirname "$package")"
    mv "$work"/build/terrarium_*.deb "$package"
fi
mkdir -p "$(dirname "$2")"
cp "$package" "$2"
