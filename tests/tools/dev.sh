#!/bin/sh
# Tests ./dev: invalid arguments are rejected before anything is installed or compiled; without root, it prints the command
# that root must run; the demo builds only the program. The install and build tools are mocks that record their arguments.
# usage: dev.sh SOURCE_DIR
set -u
# shellcheck source=tests/support/lib.sh
. "$(dirname "$0")/../support/lib.sh"
source=$(cd "$1" && pwd)
make_work
mkdir -p "$work/clone/tools" "$work/clone/tests/runner" "$work/bin" || exit 70
cp "$source/dev" "$source/.python-version" "$work/clone/"
cp "$source/tools/progress" "$source/tools/packages" "$source/tools/toolchain" "$work/clone/tools/"
cp "$source/tests/runner/groups.txt" "$work/clone/tests/runner/"
cp -r "$source/mutants" "$work/clone/"
cd "$work/clone" || exit 70
for tool in sh awk cat date dirname env find fold grep id mkdir nproc paste realpath rm sed sort stat tail uname; do
    ln -s "$(command -v $tool)" "$work/bin/$tool"
done

stand_in() { # NAME LINE: a command that is written down, and then does LINE
    rm -f "$work/bin/$1"
    printf '#!/bin/sh\necho "%s $*" >>"%s/called"\n%s\n' "$1" "$work" "$2" >"$work/bin/$1"
    chmod +x "$work/bin/$1"
}

# expect CODE PATTERN CALLED WORDS...: ./dev WORDS ends with CODE, prints such a line, and has called what matches CALLED (nothing: -).
expect() {
    code=$1
    pattern=$2
    called=$3
    shift 3
    : >"$work/called"
    expect_output "$code" "$pattern" env PATH="$work/bin" ./dev "$@"
    if [ "$called" = - ] && [ -s "$work/called" ] || { [ "$called" != - ] && ! grep -q -e "$called" "$work/called"; }; then
        echo "./dev $*: expected to be called: $called; but it was:"
        sed 's/^/    /' "$work/called"
        failed=1
    fi
}

stand_in dpkg-query 'exit 1' # no package is installed
stand_in apt-get 'exit 0'
stand_in apt-cache 'echo "Package: $2"'
stand_in cmake 'exit 0'

expect 2 'tset: unknown; did you mean test?' - tset
expect 2 'xyzzy: unknown; expected one of: .* demo ' - xyzzy
expect 2 'bench: nonsense: unknown; expected one of: tree image' - bench nonsense
expect 2 'bench: tre: unknown; did you mean tree?' - bench image tre
expect 1 'bench: wire: this benchmark was removed; use server' - bench wire
expect 2 'ensemble: upp: unknown; did you mean up?' - ensemble upp
expect 2 'ensemble needs one of these commands: up' - ensemble
expect 2 'test: --ful: unknown; did you mean --full?' - test --ful
expect 2 'test --products: kafak: unknown; did you mean kafka?' - test --products hadoop kafak
expect 2 'build: debug: unknown; expected one of: release shipped' - build debug
expect 2 'mutants: clasic: unknown; did you mean classic?' - mutants --budget 60s clasic
expect 2 'coverage: nowhere: no such folder' - coverage nowhere
expect 2 'fuzz needs a number of seconds' - fuzz long
expect 2 'soak needs a number of minutes' - soak
expect 2 'install needs a directory' - install
expect 2 'test --group: apche: unknown; did you mean apache?' - test --gate --group apche
expect 2 'test --without: x: unknown; expected one of: fast lint ' - test --without=x
expect 2 'test --group needs one of these groups: fast lint ' - test --group
expect 2 'test --part needs 1 or 2' - test --release --part
expect 2 'test --part: third: unknown; expected one of: 1 2' - test --release --part=third
expect 2 'test --changed needs a commit' - test --changed
expect 2 'test --changed: nowhere: not a commit' - test --changed nowhere
expect 2 'ensemble: unexpected argument: now' - ensemble up now
for command in demo lint released format packages package clean; do expect 2 "$command: unexpected argument: please" - $command please; done
expect 2 'bare: please: unknown; expected one of: 12 13' - bare please
expect 2 'dev is not a directory' - install dev/prefix
expect 0 '^  ensemble up|status|down' - ensemble --help
grep -q "expected one of: $(sed -n "s/^benchmarks='\(.*\)'/\1/p" dev)\"" "$source/bench/run" || complain 'dev and bench/run know different benchmarks'

# A tool that is missing or too old is named before anything is installed.
expect 1 'needs GCC 16 or later, but the PATH has none' - demo
stand_in gcc 'echo 12.2.0'
expect 1 'needs GCC 16 or later, but the PATH has 12.2.0' '^gcc' demo
grep -q tools/install_toolchain "$work/out" || complain 'it does not say how to get the compiler'
! grep -q '^apt-get' "$work/called" || complain 'it installs packages for a compiler that is too old'
stand_in gcc 'echo 16.2.0'
stand_in cmake 'echo cmake version 3.25.1'
expect 1 'needs CMake 4.4 or later, but the PATH has 3.25.1' '^cmake --version' demo
stand_in cmake 'echo cmake version 4.10.0'

# Somebody who is not root. Nothing is tried that needs it, and the whole line for root is there.
stand_in id 'echo 1000'
expect 1 '^  apt-get update && apt-get install -y --no-install-recommends binutils .* libssl-dev ' 'dpkg-query .* make$' demo
grep -q 'sudo is not available' "$work/out" || complain 'it does not say why it ends'
! grep -q '^apt-get\|^cmake --preset' "$work/called" || complain 'it went on without packages'
[ ! -e build ] || complain 'a refusal leaves files'

stand_in sudo 'exec "$@"'
stand_in apt-get 'echo "E: no network"; exit 100'
expect 1 '^E: no network' '^sudo apt-get update' demo
grep -q '^  apt-get update && apt-get install' "$work/out" || complain 'it does not say what root can do'

# With all packages nothing needs root, and only the program is built.
stand_in dpkg-query 'echo installed'
stand_in cmake 'case "$*" in --version) echo 4.4.0 ;; --preset*) : >build/CMakeCache.txt ;; *) echo "[7/9] Building" ;; esac'
printf '#!/bin/sh\necho a story\n' >tools/demo
chmod +x tools/demo
expect 0 '^a story$' '^cmake --preset release$' demo
grep -q '^cmake --build --preset release -j [0-9]* --target terrarium$' "$work/called" || complain 'the demo builds more than the program'
! grep -q '^sudo\|^apt-get' "$work/called" || complain 'root is needed for nothing'
expect 0 '^built build/terrarium$' '^cmake --preset release$' build

# The commands that lead to web pages install the tools for the WebAssembly simulator, and report a build without it.
cp tools/demo tools/tour
expect 1 'needs Python 3.15 or later, but the PATH has none' '^gcc' tour
stand_in python3.15 'echo Python 3.15.0'
stand_in dpkg-query 'case "$*" in *wasi-libc) exit 1 ;; *) echo installed ;; esac'
stand_in apt-get 'exit 0'
stand_in cpack ': >terrarium-server_1.deb; : >terrarium_1.deb; : >terrarium-dev_1.deb'
ln -s "$(command -v ls)" "$work/bin/ls"
for words in tour 'install prefix' package; do
    # shellcheck disable=SC2086
    expect 0 'no WebAssembly simulator' '^apt-get install .* wasi-libc$' $words
done
echo module >build/terrarium.wasm
expect 0 '^a story$' '^apt-get install .* wasi-libc$' tour
! grep -q 'no WebAssembly simulator' "$work/out" || complain 'it misses a simulator that is there'
stand_in apt-get 'exit 100'
expect 0 'continuing without wasi-libc, which could not be installed' '^cmake --build' tour
rm "$work/bin/sudo"
expect 0 'continuing without wasi-libc, which only root can install' '^cmake --install' install prefix

# An optional package that this release lacks does not keep the others from being installed.
stand_in sudo 'exec "$@"'
stand_in dpkg-query 'exit 1'
stand_in apt-cache '[ "$2" != libraft-dev ] && echo "Package: $2"'
stand_in apt-get 'case "$*" in *libraft-dev*) exit 100 ;; esac'
expect 0 '^a story$' '^apt-get install .* make .* gnuplot-nox$' demo

# Without apt, exactly the missing packages are listed, and only a required one stops the build.
rm "$work/bin/apt-get" "$work/bin/dpkg-query"
for tool in ar make git gnuplot; do stand_in $tool 'exit 0'; done
stand_in pkg-config '[ "$2" != libuv ]'
expect 1 'dnf install ninja-build libuv-devel$' '^pkg-config' demo
expect 1 'pacman -S --needed ninja libuv$' '^pkg-config' demo
stand_in ninja 'exit 0'
stand_in pkg-config '[ "$2" != jemalloc ]'
expect 0 'dnf install jemalloc-devel$' '^cmake --build' demo
! grep -q assuming "$work/out" || complain 'a package of the build has no row in tools/packages'

stand_in uname 'echo Darwin'
expect 1 'install.md#macos-and-windows' '^uname' demo
stand_in uname 'echo MINGW64_NT-10.0'
expect 1 'WSL 2' '^uname' test
expect 0 '^usage' - --help
exit $failed
