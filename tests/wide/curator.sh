#!/bin/sh
# Runs Curator's recipe tests with its TestingServer backed by Terrarium.
# usage: curator.sh VERSION [GROUP...]
# A test that fails is run with Apache. If it passes there, it is rerun alone, and counts as a failure if it fails again.
# With TERRARIUM_LONG, all tests run with Apache too, for a comparison of their times.
set -u
version=$1
shift
cd "$(dirname "$0")/../.." || exit 70
TERRARIUM=$(realpath "${TERRARIUM:-build/terrarium}")
export TERRARIUM
place=$PWD/build/wide/curator-$version
sources=$PWD/sdk/java/src/main/java/terrarium/testing
recipes=org.apache.curator.framework.recipes

# Their tests spend most of their time waiting: these groups run side by side.
groups=${*:-locks latch selector cache counters nodes}
classes() {
    case $1 in
    locks) echo locks.TestInterProcessMutex locks.TestInterProcessReadWriteLock locks.TestInterProcessSemaphoreMutex \
        locks.TestInterProcessMultiMutex locks.TestLockACLs ;;
    latch) echo leader.TestLeaderLatch leader.TestLeaderAcls ;;
    selector) echo leader.TestLeaderSelector leader.TestLeaderSelectorCluster ;;
    cache) echo cache.TestCuratorCache cache.TestNodeCache cache.TestPathChildrenCache cache.TestPathChildrenCacheInCluster ;;
    counters) echo shared.TestSharedCount atomic.TestDistributedAtomicLong barriers.TestDistributedBarrier \
        barriers.TestDistributedDoubleBarrier ;;
    nodes) echo nodes.TestPersistentEphemeralNode nodes.TestPersistentNode nodes.TestGroupMember ;;
    esac
}

# Left out: one waits 80 s for its own pauses, the other fails on a machine that is busy, with all servers.
left_out='.*#(testWithCircuitBreaker|testGreaterThan64kZNodes)'

# This test runs, but its result does not count. It counts events while Curator's threads still deliver them, and failed
# in 9 of 50 runs with Apache and in 7 of 50 with Terrarium.
racy='TestSharedCount#testDisconnectReconnectEventDoesNotFireValueWatcher$'

mkdir -p "$place/sources" && rm -rf "$place/jars" "$place/classes" "$place/starts" && cd "$place" || exit 1
cat >pom.xml <<END_OF_POM
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>terrarium</groupId><artifactId>wide</artifactId><version>1</version><packaging>pom</packaging>
  <dependencies>
    <dependency><groupId>org.apache.curator</groupId><artifactId>curator-recipes</artifactId><version>$version</version></dependency>
    <dependency><groupId>org.apache.curator</groupId><artifactId>curator-recipes</artifactId><version>$version</version><type>test-jar</type></dependency>
    <dependency><groupId>org.apache.curator</groupId><artifactId>curator-framework</artifactId><version>$version</version><type>test-jar</type></dependency>
    <dependency><groupId>org.apache.curator</groupId><artifactId>curator-test</artifactId><version>$version</version>
      <exclusions><exclusion><groupId>org.junit.jupiter</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-console-standalone</artifactId><version>1.12.2</version></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>3.27.7</version></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><version>4.1.1</version></dependency>
    <dependency><groupId>org.apache.commons</groupId><artifactId>commons-math</artifactId><version>2.2</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>1.7.25</version></dependency>
  </dependencies>
</project>
END_OF_POM
if ! mvn -B -ntp dependency:copy-dependencies -DoutputDirectory=jars >maven.log 2>&1; then
    grep '^\[ERROR\]' maven.log | head -n 2
    echo "curator: Maven cannot fetch Curator $version: does it reach Maven Central, or the mirror that its settings name?"
    exit 1
fi

# Ours under the names of theirs, which is all that differs. Their InstanceSpec stays.
for class in TestingServer TestingCluster TestingZooKeeperServer TestingProcess; do
    sed -e 's/^package terrarium.testing;/package org.apache.curator.test;\n\nimport terrarium.testing.Ensemble;/' \
        -e 's/(Object client)/(org.apache.zookeeper.ZooKeeper client)/' "$sources/$class.java" >"sources/$class.java"
done
javac -nowarn -d classes -cp 'jars/*' "$sources/Ensemble.java" sources/*.java || exit 1

# Counts how often it is started, which shows whose servers the tests had.
cat >terrarium <<END_OF_PROGRAM
#!/bin/sh
echo "\$*" >>'$place/starts'
exec '$TERRARIUM' "\$@"
END_OF_PROGRAM
chmod +x terrarium
TERRARIUM=$place/terrarium

# tests NAME CLASSPATH SELECTION...: reports in the folder NAME
tests() {
    name=$1 path=$2
    shift 2
    java -Xmx600m -cp "$path" org.junit.platform.console.ConsoleLauncher execute --disable-banner --details=none \
        --config junit.jupiter.execution.timeout.testable.method.default=120s --reports-dir "$name" "$@" >"$name.out" 2>&1
}

# report NAME SECONDS: what passed and failed, with the names of the latter in NAME.failed
report() {
    python3 - "$@" <<'END_OF_PYTHON'
import glob, sys
import xml.etree.ElementTree as xml
name, seconds = sys.argv[1:]
cases = [case for file in glob.glob(name + "/**/TEST-*.xml", recursive=True) for case in xml.parse(file).iter("testcase")]
failed = sorted({case.get("classname") + "#" + case.get("name").split("(")[0] for case in cases
                 if case.find("failure") is not None or case.find("error") is not None})
with open(name + ".failed", "w") as file:
    file.writelines(test + "\n" for test in failed)
tests = sum(float(case.get("time")) for case in cases)
print(f"{name}: {len(cases) - len(failed)} passed, {len(failed)} failed, {seconds} s; one after the other {tests:.0f} s")
ended = [output for output in glob.glob(name + "/*.out") if not glob.glob(output[:-4] + "/TEST-*.xml")]
if ended:
    print("these ended without a report: " + " ".join(ended))
sys.exit(len(ended) > 0)
END_OF_PYTHON
}

# side NAME CLASSPATH: all groups
side() {
    rm -rf "$1" && mkdir "$1"
    began=$(date +%s)
    for group in $groups; do
        selection=
        for class in $(classes "$group"); do
            selection="$selection -c $recipes.$class"
        done
        # shellcheck disable=SC2086 # words
        tests "$1/$group" "$2" --exclude-methodname "$left_out" $selection &
    done
    wait
    report "$1" "$(($(date +%s) - began))"
}

# only NAME CLASSPATH FILE: the tests that the file lists
only() {
    rm -rf "$1" && mkdir "$1"
    began=$(date +%s)
    # shellcheck disable=SC2046 # names without blanks
    tests "$1/all" "$2" $(sed 's/^/-m /' "$3")
    report "$1" "$(($(date +%s) - began))"
}

side ours 'classes:jars/*' || exit 1
[ -e starts ] || { echo 'curator: the tests did not start Terrarium'; exit 1; }
echo "ours: started $(wc -l <starts) times"
rm starts
if [ -n "${TERRARIUM_LONG:-}" ]; then
    side apache 'jars/*' || exit 1
else
    [ -s ours.failed ] || exit 0
    only apache 'jars/*' ours.failed || exit 1
fi
[ ! -e starts ] || { echo 'curator: the tests with Apache started Terrarium'; exit 1; }
comm -12 apache.failed ours.failed | sed 's/^/fails with both: /'
comm -13 apache.failed ours.failed | grep "$racy" | sed 's/^/fails at random with any server: /'
comm -13 apache.failed ours.failed | grep -v "$racy" >alone
[ -s alone ] || exit 0
echo 'those that failed with ours alone, again:'
only again 'classes:jars/*' alone || exit 1
if [ -s again.failed ]; then
    cat again.failed
    echo "curator: these fail with our servers alone; what they said is in $place/again/all.out"
    exit 1
fi
