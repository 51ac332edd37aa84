#!/bin/sh
# Prints the package terrasim as one file, which users can copy into a project. `sim new --lang go` does that.
# The build runs this script (packaging/sdk.cmake), possibly without Go, so it sorts the imports as gofmt would.
set -eu
export LC_ALL=C
cd "$(dirname "$0")/terrasim"
set -- terrasim.go
for file in *.go; do
    case $file in terrasim.go | *_test.go) ;; *) set -- "$@" "$file" ;; esac
done
printf '// Code generated from sdk/go/terrasim by sdk/go/bundle.sh. DO NOT EDIT.\n\n'
sed '/^package /q' terrasim.go
printf '\nimport (\n'
sed -n -e '/^import (/,/^)/{/"/p;}' -e "s/^import \"/$(printf '\t')\"/p" "$@" | sort -u | sort -t '"' -k 2,2
echo ')'
for file in "$@"; do
    sed -e '1,/^package /d' -e '/^import (/,/^)/d' -e '/^import "/d' "$file"
done | cat -s
