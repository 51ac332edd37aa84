#!/bin/sh
# Installs the npm packages of page.sh and tour.sh in build/wide/page/.
set -eu
cd "$(dirname "$0")/../.."
! cmp -s tests/wide/fetch_playwright.sh build/wide/page/installed || exit 0
mkdir -p build/wide/page
npm install --prefix build/wide/page --no-save --no-package-lock --no-audit --no-fund playwright-core@1.66.1 typescript@7.1.2 axe-core@4.14.2 || {
    echo 'fetch_playwright: npm cannot install the packages: does it reach its registry?'
    exit 1
}
cp tests/wide/fetch_playwright.sh build/wide/page/installed # this file has the versions
