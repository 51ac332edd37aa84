#!/bin/sh
# Opens every step of the built tour in Chromium, in both languages: tour.sh [DIRECTORY for screenshots]
# It tests the site that the target `installed` builds, or the one in TOUR. It needs the same tools as page.sh.
set -u
cd "$(dirname "$0")/../.." || exit 70
. tests/support/lib.sh
CHROMIUM=${CHROMIUM:-$(command -v chromium || command -v google-chrome || command -v chromium-browser)}
tour=$(realpath -m "${TOUR:-build/installed-tour}")
place=$PWD/build/wide/page
[ -n "$CHROMIUM" ] || fail 'no Chromium on the PATH: apt-get install chromium, or name one in CHROMIUM'
[ -s "$tour/index.html" ] || fail "$tour has no tour: run ./dev build"
tests/wide/fetch_playwright.sh || exit 1
cp tests/wide/tour.mjs "$place/"
CHROMIUM=$CHROMIUM node "$place/tour.mjs" "$tour" "$@"
