#!/bin/sh
# Tests the simulator library as users' projects use it: the how-to's commands, the `sim new` project built from a git URL, a
# guest built as a library without a program, operations that guests must not use, and sources written for the first release.
# usage: library.sh [BUILD-DIRECTORY [--whole]]
# --whole adds the project from a git URL, which compiles the simulator again, and the WebAssembly library.
set -u
cd "$(dirname "$0")/../.." || exit 70
. tests/support/lib.sh
source=$(pwd)
build=$(cd "${1:-build}" && pwd) || exit 70
whole=${2:-}
make_work_on_disk
export LC_ALL=C.UTF-8 HOME="$work"

prefix=$work/prefix
cmake --install "$build" --prefix "$prefix" >"$work/install.log" 2>&1 || { cat "$work/install.log"; exit 1; }
export PATH="$prefix/bin:$PATH" PKG_CONFIG_PATH="$prefix/lib/pkgconfig" CMAKE_PREFIX_PATH="$prefix"
cd "$work" || exit 70

# --- the C part of the how-to; tests/wide/sdk.sh runs the rest. TERRARIUM is the program here, and a repository below. ---
TERRARIUM=$prefix/bin/terrarium env -u CMAKE_PREFIX_PATH python3 "$source/tests/packaging/play_page.py" \
    "$source/docs/your-system/protocols.md" 'In Python, Go or Java' || complain 'the output differs from protocols.md'

# --- TERRARIUM selects an installation that is not on PATH ---
terrarium sim new elsewhere >/dev/null
env -u CMAKE_PREFIX_PATH -u PKG_CONFIG_PATH PATH="${PATH#*:}" TERRARIUM="$prefix/bin/terrarium" make -C elsewhere >elsewhere.log 2>&1 ||
    complain "TERRARIUM as a program: $(tail -n 20 elsewhere.log)"
grep -q "^terrarium-sim_DIR:PATH=$prefix/" elsewhere/build/CMakeCache.txt || complain 'the project does not use the library of TERRARIUM'

# --- in a web page ---
if [ -n "$whole" ]; then
    (mkdir page && cd page && python3 "$source/tests/packaging/play_page.py" "$source/sim/browser/README.md" &&
        grep -A 1 'id="simulator"' lock/lock.html | tail -n 1 | base64 -d | gunzip | cmp - lock/lock.wasm) ||
        complain 'the page about browsers shows something else'
fi

# --- nothing installed but the program: the simulator is built from the sources ---
if [ -n "$whole" ]; then
    git clone -q "$source" repository 2>/dev/null || { git init -q -b main repository && cp -r "$source/." repository/; }
    git -C repository checkout -q -B main
    terrarium sim new fetched >/dev/null
    (cd fetched && env -u CMAKE_PREFIX_PATH -u PKG_CONFIG_PATH make test TERRARIUM="$work/repository") >fetched.log 2>&1 || complain "FetchContent: $(tail -n 20 fetched.log)"
    if find fetched/build -name '*.o' | grep -E '/(tree|protocol|live|client|server|shell)/'; then complain 'FetchContent builds what is not needed'; fi
fi

# --- a library without a program gives the same run ---
library() { # NAME OPTION... FILE...
    name=$1
    shift
    # shellcheck disable=SC2046
    cc -shared -fPIC -o "$name.so" "$@" $(pkg-config --cflags terrarium-sim) || complain "$name.so cannot be built"
}
fingerprint() { "$@" 2>&1 | sed -n 's/.* fingerprint //p'; }
library lease lease/lease.c lease/lease_guest.c
mine=$(fingerprint lease/build/lease run --quiet lease/scenarios/first.scn)
other=$(fingerprint terrarium sim run --quiet --guest ./lease.so lease/scenarios/first.scn)
[ -n "$mine" ] || complain 'the program gives no fingerprint'
[ "$mine" = "$other" ] || complain "the library gives fingerprint $other, the program $mine"

# --- code that was not written for a world: its variables are its own, what cannot repeat is refused ---
wild=$source/tests/packaging/wild.c
library wild "$wild"
echo 'run 1s' >wild.scn
terrarium sim run --no-strict --guest ./wild.so wild.scn >wild.log 2>&1 || complain "$(cat wild.log)"
grep -q ' w3 .*counter=2 time=1700000000 ' wild.log || complain "w3 counts what others did, or has another time: $(cat wild.log)"
terrarium sim twice --guest ./wild.so wild.scn >wild.log 2>&1 || complain "$(cat wild.log)"
for call in pthread_create fopen socket usleep; do
    library refused "-DCALL_$call" "$wild"
    terrarium sim run --guest ./refused.so wild.scn >wild.log 2>&1
    code=$?
    if [ $code != 70 ] || ! grep -q "w1: a process calls $call(): " wild.log; then complain "$call: exit $code, $(cat wild.log)"; fi
done
library refused -DLOCAL "$wild"
terrarium sim run --guest ./refused.so wild.scn 2>&1 | grep -q 'refused.so: the code has thread-local variables' || complain 'thread-local variables are not refused'

[ $failed = 0 ] && echo 'library: protocols of others are tested with what is installed'
exit $failed
