#!/bin/sh
# tools/lint_cycles: layered folders pass, and each deliberate cycle is reported. usage: cycles.sh SOURCE_DIR
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$work/tools" "$work/build"
cp "$1/tools/lint_cycles" "$work/tools/"
cd "$work"

plant() { # FOLDER NAME [CALLEE]: compiles a function without any header, which the include lint could see
    mkdir -p "$1"
    printf 'void %s(void);\nvoid %s(void) { %s }\n' "${3:-$2}" "$2" "${3:+$3();}" >"$1/$2.c"
    cc -c -o "build/$2.o" "$1/$2.c"
    find "$PWD/sim" -name '*.c' | sed 's#.*/\(.*\)\.c$#{"directory": "build", "command": "cc -o \1.o", "file": "&"}#' |
        paste -sd , | sed 's/.*/[&]/' >build/compile_commands.json
}

exempt() { # ROW
    printf '### Cycles\n\n%s\n\n## Folders\n\n| %s | Not an exemption. |\n' "$1" "\`sim/low/\`" >ARCHITECTURE.md
}

expect() { # CODE [LINE...]: the lint prints these lines, in any order
    wanted=$1
    shift
    code=0
    said=$(tools/lint_cycles 2>&1) || code=$?
    if [ "$code" != "$wanted" ] || [ "$(echo "$said" | sed 's/^ *//' | sort)" != "$(printf '%s\n' "$@" | sort)" ]; then
        printf 'expected %s: %s\ngot %s: %s\n' "$wanted" "$*" "$code" "$said"
        exit 1
    fi
}

cycle='a cycle between folders:'
exempt ''
plant sim/high high middle
plant sim/middle middle low
plant sim/low low
plant sim/low/part part low
expect 0

plant sim/low low high
expect 1 "$cycle" 'sim/high/ uses sim/middle/: middle' 'sim/middle/ uses sim/low/: low' 'sim/low/ uses sim/high/: high'

# A module and its subfolder need a row with a reason.
plant sim/low low part
expect 1 "$cycle" 'sim/low/ uses sim/low/part/: part' 'sim/low/part/ uses sim/low/: low'
exempt "| \`sim/low/\` | |"
expect 1 "$cycle" 'sim/low/ uses sim/low/part/: part' 'sim/low/part/ uses sim/low/: low'
exempt "| \`sim/low/\` | A reason. |"
expect 0

# The row does not cover a cycle that leaves the module.
plant sim/low/part escape middle
expect 1 "$cycle" 'sim/middle/ uses sim/low/: low' 'sim/low/ uses sim/middle/: middle'
plant sim/low/part escape

plant sim/low low
expect 1 'ARCHITECTURE.md: sim/low/ has no cycle: remove its exemption'

rm build/low.o
expect 2 'usage: lint_cycles [-h] [BUILD]' "lint_cycles: error: $(pwd -P)/build lacks object files of sim/: build first"
