#!/bin/sh
# The scenario files of every release keep their verdicts, unedited. released_corrections.txt lists the only exceptions.
# usage: released_scenarios.sh PROGRAM RELEASE
set -eu
program=$(realpath "$1")
release=$2
cd "$(dirname "$0")/../.."
. tests/support/lib.sh
source=$PWD
make_work
test_name="release $release"

# Each corrected file must still fail, so that the list has no stale entry. It is then removed from the folder.
check_corrections() { # OPTION...
    grep "^$release " "$source/tests/cli/released_corrections.txt" >../corrections || [ $? = 1 ]
    while read -r _ name option reason; do
        file=scenarios/$name.scn
        [ -f "$file" ] || fail "$file is listed as corrected, but does not exist"
        [ -n "$reason" ] || fail "$file is listed as corrected without a reason"
        rm -rf ../one
        mkdir -p "../one/$(dirname "$name")" # only in a folder does a canary pass by failing
        cp "$file" "../one/$name.scn"
        code=0
        "$program" sim run --quiet "$@" ../one >/dev/null || code=$?
        [ $code = 1 ] || [ $code = 3 ] || fail "$file is listed as corrected, but exits with $code"
        [ "$option" = - ] || "$program" sim run --quiet "$option" ../one || fail "$file does not hold with $option"
        rm "$file"
    done <../corrections
}

# Runs the first seeds of each file that has a range of seeds, and removes it from the folder. So few seeds need not make a
# `sometimes` line true, which the verdicts of the single runs do not depend on.
check_first_seeds() { # OPTION...
    grep -rlE '^fuzz .*seeds=1\.\.' scenarios | grep -v /canary/ | sort >../worlds
    [ -s ../worlds ] || return 0
    xargs "$program" sim run --json --seeds 1..5 "$@" <../worlds >../runs || true
    tail -n 1 ../runs
    tail -n 1 ../runs | grep -q "^{\"summary\":true,\"seeds\":$((5 * $(wc -l <../worlds))),.*\"findings\":\[\]" ||
        fail 'a file with a range of seeds fails'
    xargs rm <../worlds
}

# Runs the files with the defaults of their own release, except for the canaries and the files with random faults. A file with
# a `release` line names its defaults itself, which the option would replace.
check_own_defaults() {
    grep -rLE '^(fuzz|release) ' --include='*.scn' scenarios | grep -v /canary/ | sort >../plain
    xargs "$program" sim run --quiet --jobs "$(nproc)" --release "$release" <../plain ||
        fail "see the files above, with --release $release"
}

# A file that the next release has unchanged runs in that release's test, or at last in the tests of scenarios/.
remove_unchanged() { # COMMIT [NEXT-COMMIT]; the default is the working tree
    git -C "$source" diff --name-only --no-renames "$@" -- scenarios >../changed
    find scenarios -type f | grep -vxFf ../changed | xargs -r rm
}

unpack() { # COMMIT
    commit=$1
    git -C "$source" cat-file -e "$commit^{commit}" 2>/dev/null || { echo "this clone does not have commit $commit"; exit 77; }
    mkdir "$work/$release"
    cd "$work/$release"
    git -C "$source" archive "$commit" scenarios | tar -x
    grep -q '^RAFT_FOUND:INTERNAL=1' "$(dirname "$program")/CMakeCache.txt" || find scenarios -name 'libraft_*' -delete
}

check_files() { # OPTION...
    [ -n "${TERRARIUM_LONG:-}" ] || check_first_seeds "$@"
    [ -n "$(find scenarios -name '*.scn')" ] || return 0
    # In a folder, a canary passes only if it fails the check that its first line names.
    "$program" sim run --quiet --jobs "$(nproc)" "$@" scenarios || fail 'see the files above'
}

check_release() { # COMMIT [NEXT-COMMIT]
    unpack "$1"
    check_corrections
    [ -z "${TERRARIUM_LONG:-}" ] || check_own_defaults
    remove_unchanged "$@"
    check_files
}

# The commit of the release, and that of the next one if there is one.
commits=$(sed -n 's/^ *X("\([0-9.]*\)", "[0-9.]*", "\([0-9a-f]*\)").*/\1 \2/p' sim/support/release.h |
    grep -A 1 "^$release " | cut -d ' ' -f 2)
[ -n "$commits" ] || fail 'unknown release'
# shellcheck disable=SC2086 # one or two words
if [ "$release" = 0.1 ]; then
    unpack $commits
    check_corrections --release 0.1
    check_files --release 0.1
else
    check_release $commits
fi
