#!/bin/sh
# The simulator as a module for web pages plays the same runs as the program: run.sh BUILD SEEDS. Needs node and
# a build that could make the module.
set -eu
cd "$(dirname "$0")/../.."
. tests/support/lib.sh
command -v node >/dev/null || { echo 'there is no node on this machine'; exit 77; }
[ -e "$1/terrarium.wasm" ] || { echo "there is no $1/terrarium.wasm (Debian: clang-22 llvm-22 lld-22 wasi-libc libclang-rt-22-dev-wasm32)"; exit 77; }
make_work

# A protocol of somebody else's, as a library and as a module.
lease=examples/lease/c
clang-22 --target=wasm32-wasi -Wno-deprecated -mexec-model=reactor -O2 -I . -Wl,-u,terrarium_play -o "$work/lease.wasm" $lease/lease.c $lease/lease_guest.c -L "$1" -l terrarium-browser
cc -shared -fPIC -I . -o "$work/lease.so" $lease/lease.c $lease/lease_guest.c
fingerprint=$("$1/terrarium" sim run --quiet --guest "$work/lease.so" $lease/scenarios/first.scn | sed -n 's/.* fingerprint //p')
node tests/browser/play.mjs "$work/lease.wasm" $lease/scenarios/first.scn | tee "$work/played"
grep -q ": good, .* fingerprint $fingerprint\$" "$work/played" || { echo "natively its fingerprint is $fingerprint"; exit 1; }

node tests/browser/digests.mjs "$1/terrarium.wasm"
node tests/browser/same.mjs "$1/terrarium" "$1/terrarium.wasm" "$2"
