#!/bin/sh
# Configures and builds CMake presets for the tests that need them. usage: build.sh PRESET[:TARGET]...
set -eu
for word in "$@"; do
    preset=${word%%:*}
    target=${word#"$preset"}
    cmake --preset "$preset" || cmake --fresh --preset "$preset" # a moved build directory is reset
    cmake --build --preset "$preset" -j "$(nproc)" ${target:+--target "${target#:}"}
done
