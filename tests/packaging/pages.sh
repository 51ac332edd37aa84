#!/bin/sh
# Tests the web pages of an installation: a page that the installed program writes, and the installed tour. Called by
# prefix.sh and package.sh. usage: pages.sh PREFIX
set -eu
# shellcheck source=tests/support/lib.sh
. "$(dirname "$0")/../support/lib.sh"
prefix=$(realpath "$1")
source=$(realpath "$(dirname "$0")/../..")
make_work
cd "$work"

tour=$prefix/share/doc/terrarium/tour
for lesson in "$source"/docs/tour/*.md; do
    name=$(basename "$lesson" .md)
    [ "$name" != README ] || continue
    grep -q "href=\"$name.html" "$tour/index.html" || fail "the index of the tour lacks $name"
    [ -s "$tour/$name.html" ] || fail "the lesson $name is not installed"
done
! grep -lE '(href|src)="(/|[a-z]+:)' "$tour"/* || fail 'these pages of the tour refer to something outside its folder'

"$prefix/bin/terrarium" sim run --quiet "$prefix/share/terrarium/scenarios/failover/after_quorum_logged.scn" --view run.html
node "$source/tests/packaging/what_if.mjs" run.html "$tour/write.html"
