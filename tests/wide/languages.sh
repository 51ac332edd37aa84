#!/bin/sh
# In the project that `sim new` creates with a copy of the library, the deliberate bug is found, shrunk and drawn. The project
# finds the program through the variable TERRARIUM. sdk.sh runs `make test` on the same sources.
# usage: languages.sh TERRARIUM LANGUAGE...
set -eu
# shellcheck source=tests/support/lib.sh
. "$(dirname "$0")/../support/lib.sh"
program=$(realpath "$1")
shift
make_work_on_disk
export TERRARIUM="$program" GOFLAGS='-buildvcs=false' GOTOOLCHAIN=local
cd "$work"
for language in "$@"; do
    "$program" sim new "mine$language" --lang "$language"
    make -C "mine$language" bug
    [ "$(grep -vcE '^(#|release )' "mine$language"/planted/one-holder-*.scn)" -le 10 ] || { echo "languages: $language: the finding is longer than 10 lines"; exit 1; }
    grep -q '</svg>' "mine$language/planted/bug.svg"
done
