#!/bin/bash
# Tests that the scripts in bin/ are compatible with ZooKeeper's: variables, settings files, output and exit codes.
# usage: scripts.sh PROGRAM SOURCE_DIR
set -u
# shellcheck source=tests/support/lib.sh
. "$(dirname "$0")/../support/lib.sh"
TERRARIUM=$(readlink -f "$1")
source=$(readlink -f "$2")
export TERRARIUM TZ=UTC LC_ALL=C.UTF-8
unset JVMFLAGS SERVER_JVMFLAGS CLIENT_JVMFLAGS ZOOCFGDIR ZOOCFG ZOOPIDFILE ZOO_DATADIR_AUTOCREATE_DISABLE
make_work
test_output=out
show_output=yes
export ZOO_LOG_DIR=$work/logs
cd "$work" || exit 70
trap '"$source/bin/zkServer.sh" --config "$work" stop >/dev/null 2>&1; rm -rf "$work"' EXIT

# run CODE SCRIPT ARGUMENTS...: its output is in `out`, both streams.
run() {
    expect_exit "$1" "$source/bin/$2" --config "$work" "${@:3}" </dev/null
}
expect() { grep -qE -e "$1" out || complain "no line like: $1"; }
refuse() { if grep -qE -e "$1" out; then complain "there is a line like: $1"; fi; }
asked() { "$TERRARIUM" word "$1" "127.0.0.1:$port" >out 2>&1; }

read -r port secure < <(python3 "$source/tests/support/ports.py" 2 | tr '\n' ' ')
printf 'dataDir=%s/data\nclientPort=%s\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n' "$work" "$port" >plain.cfg
cp plain.cfg zoo.cfg

# A directory for the log that cannot be made.
ZOO_LOG_DIR=/dev/null/logs run 1 zkServer.sh start
expect 'FAILED TO START$'
expect 'cannot write the log or PID file: .* set ZOO_LOG_DIR'

# Files of settings are written for bash: unset variables, +=, functions, conditions. JVMFLAGS counts after SERVER_JVMFLAGS.
cat >zookeeper-env.sh <<'SETTINGS'
flag() { SERVER_JVMFLAGS+=" -Dzookeeper.$1"; }
flag minSessionTimeout=71
[[ $HOSTNAME == none ]] || flag maxSessionTimeout=72000
SETTINGS
echo 'export JVMFLAGS="-Xmx2g -Dzookeeper.4lw.commands.whitelist=* -Dzookeeper.minSessionTimeout=73 $JVMFLAGS"' >java.env
run 0 zkServer.sh start
expect '^Starting zookeeper \.\.\. STARTED$'
asked conf
expect '^minSessionTimeout=73$'
expect '^maxSessionTimeout=72000$'
run 1 zkServer.sh start
expect 'already running as process [0-9]+\.$'
run 0 zkServer.sh status
expect '^Client port found: [0-9]+\. Client address: 127\.0\.0\.1\. Client SSL: false\.$'
expect '^Mode: standalone$'
for shell in sh 'bash --posix'; do
    $shell "$source/bin/zkServer.sh" --config "$work" status >out 2>&1
    expect '^Mode: standalone$'
done
run 1 zkServer-initialize.sh --force
expect 'is using this data directory \(process [0-9]+\): stop it first'
run 0 zkServer.sh stop
expect '^Stopping zookeeper \.\.\. STOPPED$'
run 0 zkServer.sh stop
expect 'no zookeeper to stop \(could not find file .*/data/zookeeper_server\.pid\)$'
run 1 zkServer.sh status
expect '^Error contacting service\. It is probably not running\.$'
rm zookeeper-env.sh java.env

# A server of Apache's that was not stopped is one, too.
bash -c 'exec -a org.apache.zookeeper.server.quorum.QuorumPeerMain sleep 1000' &
apache=$!
until grep -qa '^org.apache' /proc/$apache/cmdline; do sleep 0.02; done
echo $apache >data/zookeeper_server.pid
run 1 zkServer.sh start
expect "already running as process $apache\\.\$"
run 0 zkServer.sh stop
if kill $apache 2>/dev/null; then complain "zkServer.sh stop says that it stopped Apache's server"; fi

# Debian's package has one file of another name, which is meant for /etc/zookeeper/conf.
printf 'ZOOCFGDIR=/nowhere\nZOOCFG=/nowhere/zoo.cfg\nZOO_LOG_DIR=/nowhere\nJAVA_OPTS="-Dzookeeper.minSessionTimeout=74"\n' >environment
run 0 zkServer.sh print-cmd
expect "server --set zookeeper.minSessionTimeout=74 .*\"$work/zoo.cfg\""
rm environment

# The scripts read what the server reads: here files of editors on Windows, one with a line that goes on.
iconv -f UTF-8 -t UTF-16 plain.cfg >zoo.cfg
run 0 zkServer.sh print-cmd
run 1 zkServer.sh status
expect "^Client port found: $port\\."
printf '\xef\xbb\xbfdataDir = %s/\\\r\n   data\r\nzookeeper.clientPort: %s\r\nclientPortAddress 127.0.0.1\r\nadmin.enableServer=false\r\n' "$work" "$port" >zoo.cfg
run 0 zkServer.sh start
run 0 zkServer.sh status
expect '^Mode: standalone$'
[ -f data/zookeeper_server.pid ] || complain 'the pid is not in dataDir'
run 0 zkServer.sh stop
printf '\xef\xbb\xbfdeclare -x SERVER_JVMFLAGS="-Xmx1g"\r\nSERVER_JVMFLAGS+=" -Dzookeeper.minSessionTimeout=75"\r\n' >java.env
run 0 zkServer.sh print-cmd
refuse 'command not found'
expect 'server --set zookeeper.minSessionTimeout=75 --log-file'
rm java.env
cp plain.cfg zoo.cfg

# Directories of a new server.
run 0 zkServer.sh print-cmd
refuse autocreate
ZOO_DATADIR_AUTOCREATE_DISABLE=1 run 0 zkServer.sh print-cmd
expect 'datadir\.autocreate=false'
rm -r data
ZOO_DATADIR_AUTOCREATE_DISABLE=1 run 1 zkServer.sh start
expect '^ZooKeeper data directory is missing at .*/data fix the path or run initialize$'
run 0 zkServer-initialize.sh --myid=7
expect '^Using myid of 7$'
[ "$(cat data/myid)" = 7 ] || complain 'no myid'
if [ ! -d data/version-2 ] || [ ! -f data/initialize ]; then complain 'zkServer-initialize.sh made no directories'; fi
run 1 zkServer-initialize.sh --myid 8
expect 'ZooKeeper data directory already exists at .*/data \(or use --force'
echo precious >data/version-2/log.1
echo "dataLogDir=$work/data" >>zoo.cfg
run 0 zkServer-initialize.sh --force --configfile="$work/zoo.cfg"
[ "$(cat data/version-2.before-*/log.1)" = precious ] || complain 'zkServer-initialize.sh --force deletes data'
[ -z "$(ls data/version-2)" ] || complain 'zkServer-initialize.sh --force leaves data where it was'
run 0 zkServer-initialize.sh --force
[ "$(find data -name 'version-2*' | wc -l)" = 2 ] || complain 'zkServer-initialize.sh --force keeps what was empty'
run 1 zkServer-initialize.sh --configfile none.cfg
expect '^Unable to find config file at none.cfg$'
run 1 zkServer-initialize.sh --what
expect '^Unknown option: --what$'

# Old files: the newest good snapshots and their logs stay.
good=$source/tests/vectors/disk/snapshot.18
for zxid in 5 9 c 18 100; do cp "$good" data/version-2/snapshot.$zxid; done
head -c 600 "$good" >data/version-2/snapshot.18
for zxid in 1 4 6 a d; do cp "$source/tests/vectors/disk/log.1" data/version-2/log.$zxid; done
for words in '' '-n 2' '-n x' '3'; do
    # shellcheck disable=SC2086
    run 1 zkCleanup.sh $words
    expect 'greater than or equal to 3'
done
run 0 zkCleanup.sh -n 5
refuse .
# The snapshots of a backup must not decide which of the server's logs are removed.
mkdir -p backup/version-2
for zxid in 200 201 202; do cp "$good" backup/version-2/snapshot.$zxid; done
run 1 zkCleanup.sh "$work/backup" -n 3
[ -e data/version-2/log.1 ] || complain 'zkCleanup.sh removes logs because of the snapshots in another directory'
run 1 zkCleanup.sh "$work/none" -n 3
expect "^Path '.*/none' does not exist"
run 0 zkCleanup.sh "$work/data/" -n 4
[ ! -e data/version-2/log.1 ] || complain 'zkCleanup.sh with a directory removes nothing'
run 0 zkCleanup.sh -n 3
expect '^Removing file: [A-Z][a-z]+ [0-9]+, 20[0-9]+, [0-9:]+ [AP]M	.*/data/version-2/snapshot\.5$'
left=$(cd data/version-2 && echo *)
[ "$left" = 'log.a log.d snapshot.100 snapshot.18 snapshot.9 snapshot.c' ] || complain "zkCleanup.sh leaves $left"

# Tools for files, in the forms of Apache's.
run 0 zkTxnLogToolkit.sh -d "$source/tests/vectors/disk/log.1"
expect '^ZooKeeper Transactional Log File with dbid 0 txnlog format version 2$'
expect ' session 0x10000149a600000 cxid 0x1 zxid 0x3 create '
expect '^EOF reached after 24 txns\.$'
TZ=XYZ-1 run 0 zkTxnLogToolkit.sh "$source/tests/vectors/disk/log.1"
expect '^11/22/26, 7:40:06 PM XYZ session 0x10000149a600000 cxid 0x8 zxid 0xc setData /p,changed,1$'
run 1 zkTxnLogToolkit.sh -c -z 'x[$(touch evaluated)]' "$source/tests/vectors/disk/log.1"
[ ! -e evaluated ] || complain 'zkTxnLogToolkit.sh runs its zxid as shell code'
run 1 zkTxnLogToolkit.sh none
expect "^File doesn't exist or not readable: none$"
# One wrong sum: mended in a new file, after a question or without one. The file itself stays as it is.
cp "$source/tests/vectors/disk/log.1" log.bad
printf '\377' | dd of=log.bad bs=1 seek=23 conv=notrunc 2>dd.out
cp log.bad log.before
run 1 zkTxnLogToolkit.sh log.bad
expect '^CRC ERROR - .* zxid 0x1 createSession'
expect '^EOF reached after 24 txns\.$'
run 0 zkTxnLogToolkit.sh -r log.bad
expect '^CRC ERROR - .* zxid 0x1 createSession'
expect 'Recovery aborted\.$'
[ ! -e log.bad.fixed ] || complain 'an aborted recovery leaves a file'
run 0 zkTxnLogToolkit.sh -ry log.bad
expect '^Recovery file log\.bad\.fixed has been written with 1 fixed CRC error\(s\)$'
cmp -s log.bad log.before || complain 'the recovery has changed the log'
run 0 zkTxnLogToolkit.sh log.bad.fixed
run 1 zkTxnLogToolkit.sh -r log.bad
expect '^Recovery file log\.bad\.fixed already exists or not writable$'
run 0 zkTxnLogToolkit.sh -c log.bad.fixed -z 0x5
expect '^Chopping at 5 new log has 5 records$'
run 0 zkTxnLogToolkit.sh -d log.bad.fixed.chopped5
expect '^EOF reached after 5 txns\.$'
run 1 zkTxnLogToolkit.sh -c -z 99 log.bad.fixed
[ ! -e log.bad.fixed.chopped99 ] || complain 'a log that was not cut leaves a file'
run 0 zkSnapShotToolkit.sh "$good"
expect '^ZNode Details \(count=15\):$' # Apache counts the root twice
run 0 zkSnapShotToolkit.sh "$good.snappy"
expect '^Last zxid: 0x18$'
run 0 zkSnapShotToolkit.sh -json "$good"
python3 -c '
import json
root = json.load(open("out"))[3]
names = [node[0]["name"] if isinstance(node, list) else node["name"] for node in root[1:]]
assert root[0]["name"] == "/" and root[1][1]["name"] == "s-0000000001", root
assert sorted(names) == sorted(["p", "zookeeper", "uni-é中", "acl2", "b-eph", "ttl", "m"]), names' || complain 'no list for ncdu'
run 2 zkSnapShotToolkit.sh -d
expect '^USAGE: SnapshotFormatter '

# Sizes of subtrees. tests/live/formatters.sh compares the complete output with Apache's.
run 0 zkSnapshotRecursiveSummaryToolkit.sh "$good" /p 0
[ "$(cat out)" = $' /p\n   children: 3\n   data: 7' ] || complain 'wrong summary of /p'
run 1 zkSnapshotRecursiveSummaryToolkit.sh "$good" /none 0
run 2 zkSnapshotRecursiveSummaryToolkit.sh "$good" / deep
empty=$source/tests/vectors/disk/snapshot.0
run 0 zkSnapshotComparer.sh --left="$empty" -r "$good.gz" -b4 -nodes 1
expect '^Node  found in both trees\. Delta: 15 bytes, 10 descendants$'
expect '^Node /p found only in right tree\. Descendant size: 7\. Descendant count: 3$'
refuse /b-eph
run 1 zkSnapshotComparer.sh -l "$empty" -r "$good" -b 0 -n 0 -di # standard input ends at once
run 2 zkSnapshotComparer.sh -l "$empty" -r "$good"
expect '^Missing required options: b, n$'
run 2 zkSnapshotComparer.sh -l "$empty" -r none -b 0 -n 0

# A server with TLS alone starts and tells its state, by its own keys or by those of a client in java.env.
"$source/tests/live/make_keys.sh" .
printf 'dataDir=%s/sealed\nsecureClientPort=%s\nsecureClientPortAddress=127.0.0.1\nadmin.enableServer=false\n' "$work" "$secure" >zoo.cfg
printf 'ssl.keyStore.location=%s/server.pem\nssl.trustStore.location=%s/ca.pem\n' "$work" "$work" >>zoo.cfg
run 0 zkServer.sh start
run 0 zkServer.sh status
expect '^Client port found: [0-9]+\. Client address: 127\.0\.0\.1\. Client SSL: true\.$'
expect '^Mode: standalone$'
keys="-Dzookeeper.client.secure=true -Dzookeeper.ssl.trustStore.location=$work/ca.pem -Dzookeeper.ssl.keyStore.location=$work"
echo "CLIENT_JVMFLAGS='$keys/client.pem'" >java.env
run 0 zkCli.sh -server "localhost:$secure" whoami
expect 'x509: CN=client'
expect '^Connecting to localhost:' # who reads Apache's lines finds them
expect '^WatchedEvent state:SyncConnected type:None path:null$'
echo "CLIENT_JVMFLAGS='$keys/stranger.pem'" >java.env
run 1 zkServer.sh status
expect 'Set a client key store and trust store in CLIENT_JVMFLAGS'
run 0 zkServer.sh stop

# Scripts of one's own read zkEnv.sh.
echo 'ZOO_LOG_DIR=/logs' >zookeeper-env.sh
# shellcheck source=bin/zkEnv.sh
(set -- --config "$work" more && . "$source/bin/zkEnv.sh" && echo "$ZOOCFG $ZOO_LOG_DIR $*") >out 2>&1
expect "^$work/zoo.cfg /logs more$"
exit $failed
