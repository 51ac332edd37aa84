#!/bin/sh
# Builds the server of an earlier release from the git history, and prints its path. The program is kept in the user's cache,
# so other clones need not build it again. usage: build_release.sh COMMIT; exit code 77: the commit is not in this clone.
set -eu
cd "$(dirname "$0")/../.."
commit=$1
cache=${XDG_CACHE_HOME:-$HOME/.cache}/terrarium/releases
program=$cache/$commit/terrarium
if ! "$program" version >/dev/null 2>&1; then
    git cat-file -e "$commit^{commit}" 2>/dev/null || { echo "this clone does not have commit $commit" >&2; exit 77; }
    mkdir -p "$cache/$commit"
    work=$(mktemp -d "$cache/build.XXXXXX")
    trap 'rm -rf "$work"' EXIT
    trap 'exit 130' INT TERM
    git archive "$commit" | tar -x -C "$work"
    # Without optimisation, the build takes a third of the time.
    CCACHE_DISABLE=1 cmake -S "$work" -B "$work/build" -G Ninja -DCMAKE_BUILD_TYPE=None >&2
    CCACHE_DISABLE=1 cmake --build "$work/build" --target terrarium -j "$(nproc)" >&2
    mv "$work/build/terrarium" "$program"
fi
echo "$program"
