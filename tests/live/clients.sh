#!/bin/sh
# Runs third-party clients against three real Terrarium servers: Apache's C client (while servers are killed), every kazoo
# recipe, and Curator, both alone and together with Terrarium's client library. usage: clients.sh [PROGRAM]
# If a dependency is missing, the script prints its name and exits with code 77.
set -u
cd "$(dirname "$0")/../.." || exit 70
. tests/support/lib.sh
need_program "${1:-}"
jars=/usr/share/java
need_kazoo
[ -f /usr/include/zookeeper/zookeeper.h ] || missing "Apache's C client" libzookeeper-mt-dev
command -v javac >/dev/null || missing javac default-jdk-headless
classpath=
for jar in curator-recipes curator-framework curator-client guava zookeeper zookeeper-jute slf4j-api slf4j-nop \
    netty-common netty-buffer netty-transport netty-handler netty-resolver netty-codec; do
    [ -f "$jars/$jar.jar" ] || missing "$jar.jar" 'libcurator-recipes-java libzookeeper-java'
    classpath=$classpath:$jars/$jar.jar
done
make_work
cc -DTHREADED -Wall -Wextra -O1 tests/live/clients/apache.c -o "$work/apache" -lzookeeper_mt -lpthread || exit 1
javac -d "$work" -cp "$classpath" tests/live/clients/CuratorRecipes.java tests/live/clients/CuratorLine.java || exit 1
cc -Wall -Wextra -O1 -Iclient tests/live/clients/line.c build/libterrarium.a -o "$work/line" -lpthread || exit 1
against() { "$python" tests/live/clients/ensemble.py "$program" "$@" || failed=1; }
against "$work/apache" @hosts @pids
against "$python" tests/live/clients/recipes.py @hosts
against java -XX:TieredStopAtLevel=1 -cp "$work:$classpath" CuratorRecipes @hosts
# Our client library and Curator compete for the same lock.
cat >"$work/both" <<'END'
#!/bin/sh
java -XX:TieredStopAtLevel=1 -cp "$1" CuratorLine "$2" 300 &
"$3" "$2" 300 && wait "$!"
END
against sh "$work/both" "$work:$classpath" @hosts "$work/line"
exit $failed
