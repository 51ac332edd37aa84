#!/bin/sh
# Writes man pages: terrarium(1), one for each of its commands, and one for each script, from their help texts.
# usage: pages.sh DIRECTORY BUILT SCRIPTS PROGRAM
# BUILT is the header that names version and date, SCRIPTS the directory of the scripts.
set -eu
export LC_ALL=C
out=$1 scripts=$3 program=$4
version=$(sed -n 's/.*BUILT_VERSION "\(.*\)"/\1/p' "$2")
date=$(sed -n 's/.*BUILT_DATE "\([0-9-]*\).*/\1/p' "$2")
here=$(dirname "$0")
rm -rf "$out"
mkdir -p "$out"

page() { # NAME KIND: the text is on standard input
    awk -v name="$1" -v kind="$2" -v version="$version" -v date="$date" -v printed="$out/help-command" -f "$here/page.awk" >"$out/$1.tmp"
    mv "$out/$1.tmp" "$out/$1.1"
}

"$program" --help >"$out/help"
sed -n 's/^  \([a-z][a-z -]*[a-z]\)  .*/\1/p' "$out/help" >"$out/commands"
[ -s "$out/commands" ] || { echo "pages.sh: terrarium --help lists no commands" >&2; exit 1; }
while read -r command; do
    # shellcheck disable=SC2086 # "sim run" is two words
    "$program" $command --help-all </dev/null >"$out/help-command"
    page "terrarium-$(echo "$command" | tr ' ' -)" command <"$out/help-command"
done <"$out/commands"
for script in "$scripts"/*.sh; do
    name=$(basename "$script")
    # Some scripts exit with 1 after printing their usage. This machine's configuration is not read.
    { env -i PATH="$PATH" TERRARIUM="$program" ZOOCFGDIR=/none "$script" --help </dev/null 2>&1 || true; } |
        sed "s|$scripts/||; s|/none/|/etc/terrarium/|" >"$out/help-command"
    sed -n '2,${/^# shellcheck/q; /^#/!q; s/^# \{0,1\}//p;}' "$script" | page "$name" script
done
page terrarium program <"$out/help"
rm "$out/help" "$out/commands" "$out/help-command"
gzip -9n "$out"/*.1
