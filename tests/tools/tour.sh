#!/bin/sh
# The lessons of docs/tour name only what their runs show, and tools/tour notices one that does not.
# usage: tour.sh PROGRAM SOURCE_DIR
set -u
# shellcheck source=tests/support/lib.sh
. "$(dirname "$0")/../support/lib.sh"
program=$(realpath "$1")
source=$(realpath "$2")
make_work

"$source/tools/tour" --program "$program" --check || failed=1

# refuse PATTERN EDIT: the first lesson with that edit is refused, with a line that matches.
ln -s "$source/scenarios" "$work/scenarios"
refuse() {
    rm -rf "$work/docs"
    mkdir -p "$work/docs/tour"
    cp "$source/docs/tour/first-election.md" "$work/docs/tour/"
    grep -F '(first-election.md)' "$source/docs/tour/README.md" >"$work/docs/tour/README.md"
    sed -i "$2" "$work/docs/tour/first-election.md"
    if "$source/tools/tour" --program "$program" --lessons "$work/docs/tour" --check >"$work/out" 2>&1 || ! grep -q -e "$1" "$work/out"; then
        echo "with $2: no line like: $1"
        cat "$work/out"
        failed=1
    fi
}
refuse 'step 4: .s4 is leading. does not occur' 's/`s3 is leading`/`s4 is leading`/'
refuse 'step 5: .s1 notes votes(leader=s2). does not occur at this point' 's/`s4 notes elected(leader=s3)`/`s1 notes votes(leader=s2)`/'
refuse '.s9. does not occur in the run' 's/`s5` lives/`s9` lives/; s/`s3` lives/`s9` lives/'
refuse 'different moments' '0,/`s1 notes votes(leader=s2)`/s//`s1 notes votes(leader=s3)`/'
refuse 'expected step 2, but found step 3' 's/^2\. /3. /'

# The site has a page for each lesson, and an index with a picture of each. Comments become highlights, not text.
"$source/tools/tour" --program "$program" --output "$work/site" >/dev/null || failed=1
[ "$(grep -c '<svg.*<circle' "$work/site/index.html")" = "$(grep -c '^| [0-9]' "$source/docs/tour/README.md")" ] ||
    complain 'the index lacks a picture'
if ! grep -q '"targets": \["vote s1"\]' "$work/site/first-election.html" || grep -q 'show:' "$work/site/first-election.html"; then
    complain 'the highlights of a step are not read'
fi

exit $failed
