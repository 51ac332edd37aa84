#!/bin/sh
# tools/lint_layers: a correct tree passes, and each deliberate mistake is reported. usage: layers.sh SOURCE_DIR
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/tools"
cp "$1/tools/lint_layers" "$work/tools/"
cd "$work"

plant() { # FILE LINE
    mkdir -p "$(dirname "$1")"
    printf '%s\n' "$2" >"$1"
}

expect() { # WORDS: the lint fails, and says just this
    if said=$(tools/lint_layers 2>&1) || [ "$said" != "$1" ]; then
        printf 'expected: %s\nsaid: %s\n' "$1" "$said"
        exit 1
    fi
}

for folder in base tree protocol command sim live client cli examples; do
    mkdir "$folder"
done
plant protocol/server/server.c '#include "protocol/wire/wire_jute.h"'
plant examples/paxos/paxos.c '#include "sim/sim.h"'
plant cli/sim/run.c '#include "sim/scenario/scenario.h"'
tools/lint_layers

plant protocol/wire/wire_jute.c '#include "protocol/server/server.h"'
expect 'protocol/wire/wire_jute.c:1: protocol/wire may not include protocol/server/server.h'
plant protocol/wire/wire_jute.c '  #  include "wire_jute.h"'
expect 'protocol/wire/wire_jute.c:1: include "wire_jute.h" by its full path'
rm protocol/wire/wire_jute.c
plant sim/world/world.c '#include "sim/runner/runner.h"'
expect 'sim/world/world.c:1: sim/world may not include sim/runner/runner.h'
rm sim/world/world.c
plant examples/paxos/paxos.c '#include "sim/support/order.h"'
expect 'examples/paxos/paxos.c:1: examples/* may not include sim/support/order.h'
rm examples/paxos/paxos.c
plant protocol/attic/attic.c '#include "base/span.h"'
expect 'protocol/attic/attic.c: tools/lint_layers has no row for this folder'
rm protocol/attic/attic.c

# A row of the table that names a later one.
sed 's#^protocol/wire  *#&protocol/server #' "$1/tools/lint_layers" >tools/lint_layers
expect 'tools/lint_layers: protocol/wire may include protocol/server, which is not in an earlier row'

sed 's#^cli/store  *#&sim/scenario #' "$1/tools/lint_layers" >tools/lint_layers
expect 'tools/lint_layers: cli/store is part of terrarium-server, and may not include sim/scenario'

cp "$1/tools/lint_layers" tools/
for number in $(seq 46); do
    plant "protocol/zab/zab_$number.c" ''
done
said=$(tools/lint_layers) # a large folder is no mistake
[ "$said" = 'files in the largest folder, protocol/zab/: 46' ]
