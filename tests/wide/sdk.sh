#!/bin/sh
# Outside the checkout, pip, `go get` and Maven each install the SDK, and the how-tos pass with it. Other packages, such as
# pytest and JUnit, come from the registries that this machine is configured to use.
# usage: sdk.sh BUILD-DIRECTORY COMMIT; exit code 77: that release is not in this clone.
set -eu
build=$(realpath "$1")
cd "$(dirname "$0")/../.."
. tests/support/lib.sh
source=$PWD
release=$2
git cat-file -e "$release^{commit}" 2>/dev/null || { echo "this clone does not have commit $release"; exit 77; }
make_work_on_disk

cmake --install "$build" --prefix "$work/prefix" >"$work/install.log"
cd "$work"
mkdir bin released
git -C "$source" archive "$release" examples/lease/python examples/testing/python sdk/python | tar -x -C released
cp -RL released/examples old # the libraries are links into sdk/
ln -s "$(python3 -c 'import sys; print(sys.executable)')" bin/python3
export PATH="$work/prefix/bin:$work/bin:$PATH" TERRARIUM="$work/prefix/bin/terrarium"
unset PYTHONPATH
version=$(sed -n 's/^version = "\(.*\)"/\1/p' "$source/sdk/python/pyproject.toml")

# Go and Maven must not find the SDK in the user's caches, or leave it there. Maven shares all other artifacts with the user.
export GOMODCACHE="$work/modules" GOFLAGS='-modcacherw -buildvcs=false' GOTOOLCHAIN=local
export MAVEN_OPTS="${MAVEN_OPTS:-} -Dmaven.repo.local=$work/repository -Dmaven.compiler.failOnWarning=true -XX:TieredStopAtLevel=1 -XX:+UseSerialGC"
mkdir -p repository "$HOME/.m2/repository/org"
find "$HOME/.m2/repository" -mindepth 1 -maxdepth 1 ! -name invalid -exec ln -s {} repository/ \;

echo '== the how-tos'
for page in test-server protocols; do
    mkdir "$page"
    (cd "$page" && python3 "$source/tests/packaging/play_page.py" "$source/docs/your-system/$page.md")
    jar=repository/invalid/terrarium/terrarium-sdk/$version/terrarium-sdk-$version.jar
    mv "$jar" sdk.jar
    rm -r repository/invalid "modules/terrarium.invalid/sdk@v$version" modules/cache/download/terrarium.invalid
done

mkdir bft
(cd bft && python3 "$source/tests/packaging/play_page.py" "$source/docs/byzantine/tutorial.md")

echo '== the jar has Java 8 bytecode'
mkdir classes
(cd classes && jar xf ../sdk.jar)
[ -f classes/terrarium/testing/TestingCluster.class ] || fail 'the jar does not contain TestingCluster'
majors=$(find classes -name '*.class' -exec od -An -tu1 -j7 -N1 {} \; | sort -u | tr -d ' ')
[ "$majors" = 52 ] || fail "the class files have the major versions $majors"

echo '== pip builds a wheel from a git URL, and installs the wheel without an index'
git init -q clone
cp -r "$source/sdk" clone/
git -C clone add sdk
git -C clone -c user.name=test -c user.email=test@terrarium.invalid -c commit.gpgsign=false commit -q -m sdk
PATH=$work/test-server/venv/bin:$PATH
pip uninstall -q -y terrarium-sdk
pip wheel -q -w dist "git+file://$work/clone#subdirectory=sdk/python"
pip install -q --no-index "dist/terrarium_sdk-$version-py3-none-any.whl"

echo '== a guest and a pytest suite of the previous release run with the package, with and without their own copy of it'
rm old/lease/python/terrarium_sim.py
(cd old/lease/python && python3 lease.py run --quiet scenarios/first.scn)
cd old/testing/python
python3 -m pytest -q test_client_bugs.py
pytest -q -p terrarium_zk -k queue test_client_bugs.py
mkdir -p ../../../plugin/vendored
mv terrarium_zk.py ../../../plugin/vendored/
pytest -q -W error::pytest.PytestWarning -k queue test_client_bugs.py

echo '== a failing test prints one timeline, however the suite loads the plugin'
cd "$work/plugin"
echo 'def test_fails(zk): assert False' >test_fails.py
expect_timelines() { # COUNT CONFTEST
    echo "$2" >conftest.py
    code=0
    python3 -B -m pytest -q test_fails.py >out 2>&1 || code=$?
    if [ $code != 1 ] || ! grep -q '^1 failed' out || [ "$(grep -c '^again: terrarium sim run' out)" != "$1" ]; then
        fail "with \"$2\" in conftest.py: $(cat out)"
    fi
}
expect_timelines 1 ''
expect_timelines 1 'pytest_plugins = ["terrarium_zk"]'
expect_timelines 1 'from terrarium_zk import *'
expect_timelines 1 'pytest_plugins = ["vendored.terrarium_zk"]'
expect_timelines 0 'import pytest; zk = pytest.fixture(name="zk")(lambda: "an unrelated fixture")'
echo 'sdk: pip, go get and Maven install the SDK, and the how-tos pass with it'
