#!/bin/sh
# Joins the files of this folder and a recording into one page, as the program does: join.sh RECORDING.json [MODULE.wasm] >OUT.html
set -eu
here=$(dirname "$0")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# A file without a last newline would swallow the line after it.
pack() {
    gzip -c "$1" | base64 -w 0
    echo
}
pack "$1" >"$work/run"
touch "$work/simulator"
if [ $# -gt 1 ]; then
    pack "$2" >"$work/simulator"
fi
cat "$here"/[0-9]*.js >"$work/scripts"
sed -e "/^@style@\$/{r $here/style.css" -e 'd}' -e "/^@run@\$/{r $work/run" -e 'd}' \
    -e "/^@simulator@\$/{r $work/simulator" -e 'd}' -e "/^@scripts@\$/{r $work/scripts" -e 'd}' "$here/page.html"
