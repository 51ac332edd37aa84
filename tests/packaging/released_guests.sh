#!/bin/sh
# Guests and test suites that were written for the previous release run unchanged. Each one runs with its own copy of that
# release's library, and with today's library from the same path: once in an installation and once in the source tree.
# usage: released_guests.sh BUILD-DIRECTORY COMMIT c|python|go|java...; exit code 77: the commit is not in this clone.
set -eu
build=$(realpath "$1")
release=$2
shift 2
cd "$(dirname "$0")/../.."
source=$PWD
git cat-file -e "$release^{commit}" 2>/dev/null || { echo "this clone does not have commit $release"; exit 77; }
work=$(mktemp -d "${TMPDIR:-/var/tmp}/released.XXXXXX")
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
fail() { echo "released_guests: $*"; exit 1; }

cmake --install "$build" --prefix "$work/prefix" >"$work/install.log"
mkdir "$work/released"
git archive "$release" examples/lease examples/testing sdk | tar -x -C "$work/released"
cp -RL "$work/released/examples/lease" "$work/released/examples/testing" "$work" # the libraries are links into sdk/
unset TERRARIUM # the C project takes it for a git repository
export PATH="$work/prefix/bin:$PATH" PYTHONDONTWRITEBYTECODE=1 GOTOOLCHAIN=local GOFLAGS='-buildvcs=false'
share=$work/prefix/share/terrarium
cd "$work"

find lease testing -type f >files
while read -r file; do
    installed=$share/$(echo "$file" | sed 's/^lease/new/')
    if [ ! -f "$installed" ] || [ -L "$installed" ]; then fail "$installed is not a regular file"; fi
    [ -f "$source/examples/$file" ] || fail "examples/$file is missing"
done <files
sed 1,2d "$source/sdk/java/src/main/java/terrarium/sim/TerrariumSim.java" | cmp - "$source/examples/lease/java/TerrariumSim.java" ||
    fail 'examples/lease/java/TerrariumSim.java is out of date; the build generates it'
for copy in "$source/examples/lease" "$share/new"; do
    "$source/sdk/go/bundle.sh" | cmp - "$copy/go/terrasim/terrasim.go" || fail "the Go library in $copy is out of date"
done

# The build of that release generated two libraries of its projects.
sed 1,2d released/sdk/java/src/main/java/terrarium/sim/TerrariumSim.java >lease/java/TerrariumSim.java
mkdir -p lease/go/terrasim
released/sdk/go/bundle.sh >lease/go/terrasim/terrasim.go

# check_guest COMMAND...: the scenario passes, and the fuzzer finds a deliberate bug.
check_guest() {
    "$@" run --quiet scenarios/first.scn
    "$@" fuzz --with bug=forgets --findings 1 --jobs 1 --plain >fuzz.log || true
    grep 'violates one-holder' fuzz.log || fail "$*: $(cat fuzz.log)"
}

# with_each_library PROJECT LIBRARY COMMAND...: runs the command in a released project, with each version of its library.
with_each_library() {
    project=$1 library=$2
    shift 2
    (cd "$project" && "$@")
    for today in "$share/$(echo "$project" | sed 's/^lease/new/')" "$source/examples/$project"; do
        cp "$today/$library" "$project/$library"
        (cd "$project" && "$@")
    done
}

# A library and a program that were compiled with the released headers. The program's guest is followed by bytes that are not zero.
compiled_guests() {
    mkdir headers
    git -C "$source" archive "$release" base sim | tar -x -C headers
    cc -shared -fPIC -Iheaders -o lease.so lease.c lease_guest.c
    check_guest with_library
    cat >old_main.c <<'END'
#include "sim/main.h"
#include <string.h>
extern const struct guest lease_guest;
int main(int argc, char **argv)
{
    struct guest two[2] = {lease_guest};
    const struct guest *const guests[] = {two, NULL};

    memset(&two[1], 0xff, sizeof(two[1]));
    return sim_main(guests, argc, argv);
}
END
    cc -Iheaders -o old old_main.c lease.c lease_guest.c -L"$work/prefix/lib" -Wl,-rpath,"$work/prefix/lib" -lterrarium-sim
    check_guest ./old
}

with_library() { terrarium sim "$@" --guest ./lease.so; }

go_guest() {
    go build -o lease .
    check_guest ./lease
}

java_guest() {
    javac -d build ./*.java
    check_guest java -cp build Lease
}

for language in "$@"; do
    echo "== $language"
    case $language in
    c)
        make -C lease/c test
        (cd lease/c && compiled_guests)
        ;;
    python)
        with_each_library lease/python terrarium_sim.py check_guest python3 lease.py
        with_each_library testing/python terrarium_zk.py python3 -m pytest -q test_client_bugs.py
        ;;
    go)
        with_each_library lease/go terrasim/terrasim.go go_guest
        # A project that reaches the library through a `replace` directive, after the changelog's step.
        mkdir user
        cp testing/go/go.sum testing/go/lock_test.go user/
        sed 's/^module lock/module user/' testing/go/go.mod >user/go.mod
        for today in "$share/testing/go" "$source/examples/testing/go"; do
            (cd user && go mod edit -go=1.27 -require lock@v0.0.0 -replace "lock=$today" && go test -vet=off -run TestBack)
        done
        ;;
    java) with_each_library lease/java TerrariumSim.java java_guest ;;
    *) fail "unknown language: $language" ;;
    esac
done
echo "released_guests: the projects of the previous release run unchanged ($*)"
