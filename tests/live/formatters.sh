#!/bin/sh
# Tests that Apache's tools and servers read Terrarium's files, and the reverse. usage: formatters.sh [PROGRAM]
# APACHE_JARS names a directory with an Apache release to use instead of Debian's.
#
# Requires java, kazoo, Debian's libzookeeper-java, libcommons-cli-java and libslf4j-java, and the dependencies of an
# Apache server. If one is missing, the exit code is 77.
set -u
cd "$(dirname "$0")/../.." || exit 70
. tests/support/lib.sh
export LC_ALL=C.UTF-8 TZ=UTC
need_program "${1:-}"
jars=/usr/share/java

command -v java >/dev/null 2>&1 || missing java 'default-jre-headless libzookeeper-java'
for jar in zookeeper:libzookeeper-java commons-cli:libcommons-cli-java slf4j-api:libslf4j-java slf4j-nop:libslf4j-java \
    snappy-java:libsnappy-java metrics-core:libdropwizard-metrics-java commons-io:libcommons-io-java; do
    [ -f "$jars/${jar%%:*}.jar" ] || missing "$jars/${jar%%:*}.jar" "${jar#*:}"
done
need_kazoo

classes=$(find "$jars" -name 'netty*.jar' | tr '\n' ':')
for name in zookeeper commons-cli commons-io slf4j-api slf4j-nop snappy-java metrics-core; do
    classes=$jars/$name.jar:$classes
done
classes=${APACHE_JARS:+$APACHE_JARS/*:}$classes
compat=3.8 series=3.8
for line in 3.9 3.10; do ls "${APACHE_JARS:-none}"/zookeeper-$line.* >/dev/null 2>&1 && compat=3.9 series=$line; done
# Only Debian's own JVM finds the native part of Debian's Snappy by itself.
libraries=-Djava.library.path=/usr/lib/$(uname -m)-linux-gnu/jni
apache() { java -Dfile.encoding=UTF-8 "$libraries" -cp "$classes" "$@"; }

work=$(mktemp -d)
server=
stop_server() {
    [ -n "$server" ] && kill "$server" 2>/dev/null && wait "$server" 2>/dev/null
    server=
}
trap 'stop_server; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

free_port() { "$python" tests/support/ports.py; }

# ask PORT WORD: the answer to a four-letter word; empty if there is none.
ask() {
    "$python" - "$1" "$2" <<'END' 2>/dev/null
import socket, sys
s = socket.create_connection(("127.0.0.1", int(sys.argv[1])), 5)
s.sendall(sys.argv[2].encode())
while True:
    part = s.recv(65536)
    if not part:
        break
    sys.stdout.buffer.write(part)
END
}

# start ours|apache DIRECTORY: starts a server with these files; its port is in $port.
start() {
    port=$(free_port)
    mkdir -p "$2/version-2"
    cat >"$work/zoo.cfg" <<END
tickTime=2000
dataDir=$2
clientPort=$port
admin.enableServer=false
4lw.commands.whitelist=*
snapCount=150
preAllocSize=64
terrarium.compat=$compat
snapshot.compression.method=$method
END
    if [ "$1" = ours ]; then
        "$program" server "$work/zoo.cfg" >"$work/server.log" 2>&1 &
    else
        java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dfile.encoding=UTF-8 -Dzookeeper.snapCount=150 -Dzookeeper.preAllocSize=64 \
            -Dzookeeper.snapshot.compression.method="$method" "$libraries" -cp "$classes" \
            org.apache.zookeeper.server.quorum.QuorumPeerMain "$work/zoo.cfg" >"$work/server.log" 2>&1 &
    fi
    server=$!
    for _ in $(seq 1 600); do
        [ "$(ask "$port" ruok)" = imok ] && ask "$port" srvr | grep -q '^Mode: standalone' && return 0
        kill -0 "$server" 2>/dev/null || break
        sleep 0.2
    done
    complain "the server ($1) on $2 does not come up:"
    tail -n 20 "$work/server.log"
    return 1
}

# Figures of a server's tree, without ephemerals, since the session that was left open may expire.
tree_of() { ask "$port" mntr | grep -E '^zk_(znode_count|digest_mismatches_count)'; ask "$port" srvr | grep '^Zxid'; }

# Snapshots as sorted lines for znodes and sessions, since Apache's tool prints them in the order of hash sets.
blocks() {
    awk '/^----$/ {if (line != "") print line; line = ""; next} /^0x[0-9a-f]*, / {print; next}
         {line = line "|" $0} END {print line}' | sort
}

script() { # NAME ARGUMENT...
    name=$1
    shift
    TERRARIUM=$program ZOOCFGDIR=$work "bin/$name" "$@"
}
# The format of a short date depends on the version of Java, and Apache 3.8 spells one operation differently.
normalised() { LC_ALL=C sed 's|^[0-9]*/[0-9]*/[0-9]*.* UTC session 0x|session 0x|; s/createTtl/createTTL/g'; }

check_log() { # FILE: our `log` against TxnLogToolkit and LogFormatter
    "$program" log "$1" >"$work/log.ours" 2>"$work/log.complaints" || complain "our log complains of $1: $(cat "$work/log.complaints")"
    apache org.apache.zookeeper.server.persistence.TxnLogToolkit -d "$1" >"$work/log.apache" 2>&1 ||
        complain "TxnLogToolkit fails on $1: $(tail -n 3 "$work/log.apache")"
    grep -E 'CRC ERROR|Exception' "$work/log.apache" && complain "TxnLogToolkit complains of $1"
    script zkTxnLogToolkit.sh -d "$1" | normalised >"$work/log.script"
    # The script keeps the layout of 3.9 (docs/operate/apache-differences.md).
    [ "$series" = 3.10 ] || normalised <"$work/log.apache" | diff -a - "$work/log.script" >"$work/diff" ||
        { complain "$1: zkTxnLogToolkit.sh and TxnLogToolkit differ:"; head -n 6 "$work/diff"; }
    grep -aoE 'session 0x[0-9a-f]+ cxid 0x[0-9a-f]+ zxid 0x[0-9a-f]+ [a-zA-Z0-9]+' "$work/log.ours" | tr '[:upper:]' '[:lower:]' >"$work/log.a"
    grep -aoE 'session 0x[0-9a-f]+ cxid 0x[0-9a-f]+ zxid 0x[0-9a-f]+ [a-zA-Z0-9]+' "$work/log.apache" | tr '[:upper:]' '[:lower:]' >"$work/log.b"
    [ -s "$work/log.a" ] || complain "$1 has no transactions"
    diff "$work/log.a" "$work/log.b" >"$work/diff" || { complain "$1: our log and TxnLogToolkit differ:"; head -n 6 "$work/diff"; }
    txns=$((txns + $(wc -l <"$work/log.a")))
}

check_snapshot() { # FILE: our `snapshot` against SnapshotFormatter
    # Apache's digest may be from a moment before the last znode was written. Our command notices this by the zxids
    # in the znodes, but setACL does not change these.
    "$program" snapshot -d "$1" >"$work/snap.ours" 2>"$work/snap.complaints" ||
        { [ "$writer" = apache ] && grep -q 'digest mismatch: the digest of the znodes' "$work/snap.complaints"; } ||
        complain "our snapshot complains of $1: $(cat "$work/snap.complaints")"
    apache org.apache.zookeeper.server.SnapshotFormatter -d "$1" >"$work/snap.apache" 2>"$work/snap.errors" ||
        complain "SnapshotFormatter fails on $1: $(tail -n 3 "$work/snap.errors")"
    # Ours also prints the ACL, does not count the root twice, and takes the last zxid from the digest; Apache's
    # prints one from within a fuzzy file.
    grep -vE '^  acl = |^ZNode Details|^Last zxid|: last zxid 0x' "$work/snap.ours" | blocks >"$work/snap.a"
    grep -vE '^ZNode Details|^Last zxid' "$work/snap.apache" | blocks >"$work/snap.b"
    diff "$work/snap.a" "$work/snap.b" >"$work/diff" || { complain "$1: our snapshot and SnapshotFormatter differ:"; head -n 6 "$work/diff"; }
    script zkSnapShotToolkit.sh -d "$1" | blocks >"$work/snap.script"
    blocks <"$work/snap.apache" | diff - "$work/snap.script" >"$work/diff" ||
        { complain "$1: zkSnapShotToolkit.sh and SnapshotFormatter differ:"; head -n 6 "$work/diff"; }
    znodes=$((znodes + $(grep -c '^|/' "$work/snap.a")))
}

# check_sizes LEFT RIGHT: the scripts that measure subtrees against Apache's tools.
check_sizes() {
    printf '%s\n' /round0001 /none 9 x 2 0 '' '' '' '' '' >"$work/typed"
    set -- -l "$1" -r "$2" -b 10 -n 3 -d -i
    apache org.apache.zookeeper.server.SnapshotComparer "$@" <"$work/typed" | sed 's/[0-9.]* seconds$//' >"$work/sizes.apache"
    script zkSnapshotComparer.sh "$@" <"$work/typed" | sed 's/[0-9.]* seconds$//' | diff "$work/sizes.apache" - >"$work/diff" ||
        { complain "zkSnapshotComparer.sh and SnapshotComparer differ:"; head -n 6 "$work/diff"; }
    grep -q '^All layers compared' "$work/sizes.apache" || complain "SnapshotComparer fails on $2 and $4"
    [ $compat = 3.9 ] || return 0 # the other tool came with 3.9
    # A subtree has three lines. Apache prints siblings in the order of a hash set.
    apache org.apache.zookeeper.server.SnapshotRecursiveSummary "$4" / 1 | paste - - - | sort >"$work/sizes.apache"
    script zkSnapshotRecursiveSummaryToolkit.sh "$4" / 1 | paste - - - | sort | diff "$work/sizes.apache" - >"$work/diff" ||
        { complain "zkSnapshotRecursiveSummaryToolkit.sh and SnapshotRecursiveSummary differ:"; head -n 6 "$work/diff"; }
}

# round ours|apache METHOD: one server writes, both tools read, and the other server continues with the files.
round() {
    writer=$1
    method=$2 # for compressing snapshots
    if [ "$writer" = ours ]; then reader=apache; else reader=ours; fi
    directory=$work/$writer$method
    txns=0
    znodes=0
    start "$writer" "$directory" || return
    "$python" tests/live/formatters_load.py "127.0.0.1:$port" 40 || complain "the load on $writer fails"
    tree_of >"$work/tree.before"
    stop_server
    for file in "$directory"/version-2/log.*; do check_log "$file"; done
    count=0
    for file in "$directory"/version-2/snapshot.*; do
        check_snapshot "$file"
        count=$((count + 1))
    done
    [ $count -ge 2 ] || complain "$writer wrote no snapshot besides its first"
    start "$reader" "$directory" || return
    tree_of >"$work/tree.after"
    diff "$work/tree.before" "$work/tree.after" || complain "$reader does not see the tree that $writer left"
    grep -q "^zk_digest_mismatches_count.0$" "$work/tree.after" || complain "$reader finds wrong digests in the log of $writer"
    "$python" -c "
from kazoo.client import KazooClient
c = KazooClient('127.0.0.1:$port', timeout=10); c.start(timeout=20)
assert c.get('/round0039')[0] == b'by multi', c.get('/round0039')
c.create('/after', b'goes on'); c.stop()" || complain "$reader does not go on with the files of $writer"
    stop_server
    echo "formatters: $writer wrote${method:+ with $method}, $reader reads and goes on: $txns transactions, $count snapshots with $znodes znodes"
}

writer=apache txns=0 znodes=0
check_log tests/vectors/disk/log.1
for file in tests/vectors/disk/snapshot.0 tests/vectors/disk/snapshot.18; do check_snapshot "$file"; done
round ours ''
round apache ''
check_sizes "$(find "$work/ours" -name 'snapshot.*' ! -name snapshot.0 | sort | head -n 1)" \
    "$(find "$work/apache" -name 'snapshot.*' | sort | tail -n 1)"
round ours gz
round apache snappy
[ $failed = 0 ] && echo "formatters: all agree"
exit $failed
