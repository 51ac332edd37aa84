#!/bin/sh
# Downloads a release of Apache ZooKeeper from Maven Central, with all jars that its server and shell need. Mirrors and proxies
# come from Maven's settings. usage: fetch_apache.sh VERSION DIRECTORY [tests]
# With `tests`, it downloads Apache's tests too, with the jars that they and tests/apache_suite/ need.
set -u
version=$1 directory=$2
[ "$(cat "$directory/version" 2>/dev/null)" != "$version" ] || exit 0
mkdir -p "$directory" && cd "$directory" || exit 1
cat >wide.xml <<'END_OF_POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>terrarium</groupId><artifactId>wide</artifactId><version>1</version><packaging>pom</packaging>
  <dependencies>
    <dependency><groupId>org.apache.zookeeper</groupId><artifactId>zookeeper</artifactId><version>${wanted}</version></dependency>
  </dependencies>
</project>
END_OF_POM

absent='Could not find artifact|was not found in' # as Maven says it for the first time, and again

# Twice, since a registry may be slow to answer for the first time: what came is kept.
maven() {
    for _ in 1 2; do
        timeout 600 mvn -B -ntp "$@" >maven.log 2>&1 && return 0
        grep -qE "$absent" maven.log && return 1
    done
    return 1
}
give_up() {
    grep '^\[ERROR\]' maven.log | head -n 2
    echo "fetch_apache: Maven cannot fetch $1: does it reach Maven Central, or the mirror that its settings name?"
    exit 1
}
copy() { # FOLDER OPTION...
    folder=$PWD/$1
    shift
    maven dependency:copy-dependencies "-DoutputDirectory=$folder" "$@"
}

rm -rf release jars version
copy release -f wide.xml -DincludeArtifactIds=zookeeper -Dmdep.copyPom=true "-Dwanted=$version" || give_up "ZooKeeper $version"
# What the server needs beside its dependencies (metrics, the shell's options) is "provided" in its own description.
pom=release/zookeeper-$version.pom
add() { maven -f "$pom" dependency:copy "-Dartifact=$1" -DoutputDirectory="$PWD/jars" || give_up "$1"; }
if [ "${3:-}" = tests ]; then
    # Apache's version of Burningwave, with which its tests replace DNS, cannot start on Java 25.
    sed -i 's|<artifactId>tools</artifactId>|&<version>0.27.2</version>|' "$pom"
    copy jars -f "$pom" -DexcludeArtifactIds=jmockit || give_up "what the tests of ZooKeeper $version run with"
    junit=$(basename jars/junit-jupiter-api-*.jar .jar)
    add "org.junit.vintage:junit-vintage-engine:${junit#junit-jupiter-api-}"
    add org.javassist:javassist:3.33.0-GA
    add "org.apache.zookeeper:zookeeper:$version:jar:tests"
else
    copy jars -f "$pom" -DincludeScope=compile \
        -DexcludeArtifactIds=netty-tcnative-boringssl-static,spotbugs-annotations,jline,logback-classic,logback-core ||
        give_up "what ZooKeeper $version runs with"
    slf4j=$(basename jars/slf4j-api-*.jar .jar)
    add "org.slf4j:slf4j-nop:${slf4j#slf4j-api-}"
fi
cp "release/zookeeper-$version.jar" jars/
echo "$version" >version
echo "fetch_apache: $version"
