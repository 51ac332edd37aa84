#!/bin/sh
# Runs kazoo's test suite against three Terrarium servers. usage: kazoo.sh VERSION APACHE_JARS
# A failing test is rerun alone, and then against Apache's servers. It counts as a failure only if it passes there.
set -u
version=$1 jars=$(realpath "$2")
cd "$(dirname "$0")/../.." || exit 70
TERRARIUM=$(realpath "${TERRARIUM:-build/terrarium}")
export TERRARIUM
place=$PWD/build/wide/kazoo-$version
release=$(basename "$jars"/zookeeper-[0-9]*.jar .jar)
mkdir -p "$place/bin"
ln -sf "$PWD/tests/wide/java_ours.sh" "$place/bin/java"
tests/wide/fetch_kazoo.sh "$version" || exit 1

# suite NAME PATH TEST...: the names of those that fail in NAME.failed. With CI set, kazoo would also look for the version of
# its own test environment.
suite() {
    name=$place/$1 path=$2
    shift 2
    port=$(python3 tests/support/ports.py --in-a-row 30) # the harness takes ports from this one on
    (cd "$place" && CI="" PATH=$path ZOOKEEPER_CLASSPATH="$jars/*" ZOOKEEPER_VERSION=${release#zookeeper-} ZOOKEEPER_PORT_OFFSET=$port \
        venv/bin/python -m pytest -q -p no:cacheprovider --timeout 120 --rootdir . "$@") >"$name.out" 2>&1
    grep -aE '^[0-9]+ (passed|failed|skipped).* in ' "$name.out" || { tail -n 20 "$name.out"; exit 1; }
    grep -aE '^(FAILED|ERROR) .*::' "$name.out" | cut -d ' ' -f 2 | sort -u >"$name.failed"
}

echo "kazoo $version, our servers:"
# In test_invalid_sasl_auth, a race between kazoo's threads decides which exception reports the refused login.
# tests/live/sasl_clients.py covers that case.
suite ours "$place/bin:$PATH" -k 'not test_invalid_sasl_auth' "$(cd "$place" && echo venv/lib/python3*/site-packages/kazoo/tests)"
[ -s "$place/ours.failed" ] || exit 0
echo 'those that failed, again:'
# shellcheck disable=SC2046 # names without blanks
suite again "$place/bin:$PATH" $(cat "$place/ours.failed")
[ -s "$place/again.failed" ] || exit 0
echo "those that failed again, $release:"
# shellcheck disable=SC2046
suite apache "$PATH" $(cat "$place/again.failed")
sed "s/.*::/fails with Apache's servers, too: /" "$place/apache.failed"
if comm -23 "$place/again.failed" "$place/apache.failed" | grep .; then
    echo "kazoo: these fail with our servers alone; what they said is in $place/again.out"
    exit 1
fi
