#!/bin/sh
# Runs kazoo's test suite against `terrarium test-server`. usage: kazoo_test_server.sh VERSION [APACHE_JARS]
# A failing test is rerun alone, and then against Apache's servers if fetch_apache.sh has downloaded them. It counts as a
# failure only if it passes there.
set -u
version=$1
cd "$(dirname "$0")/../.." || exit 70
root=$PWD
TERRARIUM=$(realpath "${TERRARIUM:-build/terrarium}")
jars=$(realpath -m "${2:-build/wide/3.9/jars}")
export TERRARIUM
place=$root/build/wide/kazoo-$version
tests/wide/fetch_kazoo.sh "$version" || exit 1

# suite NAME OPTION_OR_TEST...: figures and whatever was skipped; the names of those that fail in NAME.failed.
suite() {
    name=$place/$1
    shift
    begin=$(date +%s)
    (cd "$place" && CI="" ZOOKEEPER_VERSION=3.9.0 PYTHONPATH=$root/tests/wide:$root/sdk/python/src \
        venv/bin/python -m pytest -q -rfEs -p no:cacheprovider --timeout 120 --rootdir . "$@") >"$name.out" 2>&1
    grep -aE '^[0-9]+ (passed|failed|skipped).* in ' "$name.out" || { tail -n 20 "$name.out"; exit 1; }
    echo "$(($(date +%s) - begin)) s in all"
    grep -aE '^(FAILED|ERROR) .*::' "$name.out" | cut -d ' ' -f 2 | sort -u >"$name.failed"
}

echo "kazoo $version on terrarium test-server:"
suite one -p kazoo_test_server "$(cd "$place" && echo venv/lib/python3*/site-packages/kazoo/tests)"
grep -a '^SKIPPED' "$place/one.out"
[ -s "$place/one.failed" ] || exit 0
echo 'those that failed, again:'
# shellcheck disable=SC2046 # names without blanks
suite one-again -p kazoo_test_server $(cat "$place/one.failed")
[ -s "$place/one-again.failed" ] || exit 0
if [ ! -d "$jars" ]; then
    sed 's/.*::/fails, and there is no server of Apache to compare with: /' "$place/one-again.failed"
    exit 1
fi
export ZOOKEEPER_CLASSPATH="$jars/*"
echo "those that failed again, on Apache's servers:"
# shellcheck disable=SC2046
suite one-apache $(cat "$place/one-again.failed")
sed "s/.*::/fails with Apache's servers, too: /" "$place/one-apache.failed"
if comm -23 "$place/one-again.failed" "$place/one-apache.failed" | grep .; then
    echo "kazoo: these fail on terrarium test-server alone; what they said is in $place/one-again.out"
    exit 1
fi
