#!/bin/sh
# A newer libraft leaves its example out, and a newer compiler's warnings are not errors. An old libmicrohttpd is refused.
# usage: configure.sh SOURCE_DIR
set -eu
# shellcheck source=tests/support/lib.sh
. "$(dirname "$0")/../support/lib.sh"
source=$(cd "$1" && pwd)
make_work

# Configures the project as if it had found these versions, and writes its compile commands to $work/commands.
configure() { # LIBRAFT GCC
    printf 'Name: raft\nDescription: stand-in\nVersion: %s\n' "$1" >"$work/raft.pc"
    echo "set(CMAKE_C_COMPILER_VERSION $2)" >"$work/compiler.cmake"
    PKG_CONFIG_PATH=$work cmake -S "$source" --preset release -B "$work/$1" -DTERRARIUM_TESTS=OFF -DTERRARIUM_LEAN=ON \
        -DTERRARIUM_RAFT_ARCHIVE="$work/libraft.a" -DCMAKE_PROJECT_INCLUDE="$work/compiler.cmake" >/dev/null || return
    cp "$work/$1/compile_commands.json" "$work/commands"
}

configure 0.15.0 16.2.0
grep -q examples/libraft/ "$work/commands" || fail 'libraft 0.15 is not used'
grep -q -e -Werror "$work/commands" || fail "the warnings of CI's compiler are not errors"
configure 0.22.1 17.1.0
! grep -q examples/libraft/ "$work/commands" || fail 'libraft 0.22 is used'
! grep -q -e -Werror "$work/commands" || fail 'the warnings of a newer compiler are errors'
! configure 0.15.0 15.2.0 2>"$work/out" || fail 'GCC 15 is accepted'
grep -q 'needs GCC 16' "$work/out" || fail 'the required version of GCC is not named'

with_microhttpd() { # VERSION
    printf 'Name: libmicrohttpd\nDescription: stand-in\nVersion: %s\n' "$1" >"$work/libmicrohttpd.pc"
    PKG_CONFIG_PATH=$work cmake -S "$source" --preset release -B "$work/$1" -DTERRARIUM_TESTS=OFF -DTERRARIUM_LEAN=ON >"$work/out" 2>&1
}

! with_microhttpd 0.9.73 || fail 'libmicrohttpd 0.9.73 is accepted'
grep -q 'libmicrohttpd.*0\.9\.74' "$work/out" || fail 'the required version of libmicrohttpd is not named'
with_microhttpd 0.9.74 || fail 'libmicrohttpd 0.9.74 is refused'
