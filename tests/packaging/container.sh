#!/bin/bash
# Tests the container's entry point with settings from public compose files for the official ZooKeeper image.
# usage: container.sh PROGRAM SOURCE_DIR
set -u
# shellcheck source=tests/support/lib.sh
. "$(dirname "$0")/../support/lib.sh"
source=$(readlink -f "$2")
work=$(mktemp -d)
export TERRARIUM=$work/terrarium # the entry point knows the program by its installed name
ln -s "$(readlink -f "$1")" "$TERRARIUM"
cd "$work" || exit 70
pid=
leave() {
    [ -z "$pid" ] || { kill "$pid" && wait "$pid"; } 2>/dev/null
    rm -rf "$work"
}
trap leave EXIT
has() { grep -qxF -e "$1" "conf/zoo.cfg" || complain "zoo.cfg has no line $1"; }

# enter VARIABLES... -- COMMAND...: this shell, a copy, becomes a new container. With `kept` set, it has the volumes of the last one.
kept=
enter() {
    local variables=()
    while [ "$1" != -- ]; do
        variables+=("$1")
        shift
    done
    shift
    rm -rf conf
    [ -n "$kept" ] || rm -rf data datalog
    mkdir conf
    exec env -i PATH="$source/bin:/usr/bin:/bin" TERRARIUM="$TERRARIUM" ZOO_CONF_DIR="$work/conf" ZOO_DATA_DIR="$work/data" \
        ZOO_DATA_LOG_DIR="$work/datalog" ZOO_LOG_DIR="$work/logs" "${variables[@]}" "$source/packaging/entrypoint.sh" "$@"
}

(enter -- true)
for line in "dataDir=$work/data" "dataLogDir=$work/datalog" tickTime=2000 initLimit=5 syncLimit=2 autopurge.snapRetainCount=3 \
    autopurge.purgeInterval=0 maxClientCnxns=60 standaloneEnabled=true admin.enableServer=true terrarium.adminRemote=ruok 'server.1=localhost:2888:3888;2181'; do
    has "$line"
done
[ "$(cat data/myid)" = 1 ] || complain 'myid is not 1'

(enter ZOO_MY_ID=2 ZOO_TICK_TIME=1000 ZOO_INIT_LIMIT=7 ZOO_SYNC_LIMIT=3 ZOO_AUTOPURGE_PURGEINTERVAL=24 ZOO_AUTOPURGE_SNAPRETAINCOUNT=5 \
    ZOO_MAX_CLIENT_CNXNS=0 ZOO_STANDALONE_ENABLED=false ZOO_ADMINSERVER_ENABLED=false ZOO_4LW_COMMANDS_WHITELIST='mntr, conf, ruok' \
    ZOO_SERVERS='server.1=zoo1:2888:3888;2181 server.2=0.0.0.0:2888:3888;2181' ZOO_CFG_EXTRA='reconfigEnabled=true terrarium.adminRemote=*
    metricsProvider.httpPort=7070' -- true)
for line in tickTime=1000 initLimit=7 syncLimit=3 autopurge.purgeInterval=24 autopurge.snapRetainCount=5 maxClientCnxns=0 \
    standaloneEnabled=false admin.enableServer=false '4lw.commands.whitelist=mntr, conf, ruok' 'server.1=zoo1:2888:3888;2181' \
    'server.2=0.0.0.0:2888:3888;2181' reconfigEnabled=true metricsProvider.httpPort=7070 'terrarium.adminRemote=*'; do
    has "$line"
done
! grep -qx terrarium.adminRemote=ruok conf/zoo.cfg || complain 'ZOO_CFG_EXTRA does not count'
[ "$(cat data/myid)" = 2 ] || complain 'myid is not 2'
has terrarium.rewriteConfig=false # a new container would forget a rewritten zoo.cfg
[ -z "$(find conf/zoo.cfg -perm /007)" ] || complain 'other users can read the passwords in zoo.cfg'

# Those for ZooKeeper 3.4 name no port of clients in the server lines.
(enter ZOO_SERVERS='server.1=0.0.0.0:2888:3888 server.2=zoo2:2888:3888' -- true)
has clientPort=2181
(enter ZOO_SERVERS='"server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181"' -- true)
has 'server.1=zoo1:2888:3888;2181'
has 'server.2=zoo2:2888:3888;2181'
(enter ZOO_SERVERS='server.1=0.0.0.0:2888:3888' ZOO_CFG_EXTRA=secureClientPort=2281 -- true)
! grep -q '^clientPort' conf/zoo.cfg || complain 'a container with TLS alone gets a plain port'

# Values reach zoo.cfg byte for byte.
lines=('security.auth_to_local=RULE:[1:$1@$0](.*@\\QCORP\\E)s/@.*//DEFAULT' 'ssl.keyStore.password=a\\cb\n"*' -n sessionRequireClientSASLAuth=true)
(enter ZOO_CFG_EXTRA="${lines[*]}" ZOO_4LW_COMMANDS_WHITELIST='a\cb' ZOO_SERVERS='server.1=a\tb:1:2;3' -- true)
for line in "${lines[@]}" '4lw.commands.whitelist=a\cb' 'server.1=a\tb:1:2;3'; do has "$line"; done
# Apache ignores the settings that touch quotes, so the server must report them.
(enter ZOO_CFG_EXTRA='"skipACL=yes snapCount=9 enforceQuota=true"' -- "$TERRARIUM" server --settings conf/zoo.cfg) >out 2>err
for line in skipACL=yes snapCount=9 enforceQuota=true; do grep -qx $line out || complain "quotes make $line lose its meaning"; done
for line in zookeeper.skipACL=yes snapCount=9 zookeeper.enforceQuota=true; do has $line; done

# Terrarium's defaults apply unless the user sets those keys anywhere.
(enter JVMFLAGS=-Xmx1g -- true)
has 4lw.commands.whitelist=srvr,ruok
flags='-Dzookeeper.4lw.commands.whitelist=* -Dzookeeper.terrarium.adminRemote=*'
for name in JVMFLAGS SERVER_JVMFLAGS JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS; do
    (enter "$name=$flags" -- true)
    ! grep 'whitelist\|adminRemote' conf/zoo.cfg || complain "a default overrides $name"
done
mkdir with-env
echo "SERVER_JVMFLAGS='$flags'" >with-env/java.env
(enter ZOO_CONF_DIR="$work/with-env" -- true)
! grep 'whitelist\|adminRemote' with-env/zoo.cfg || complain 'a default overrides java.env'
(enter JVMFLAGS="$flags" -- "$TERRARIUM" version) >out # only zkServer.sh reads the flags
has terrarium.adminRemote=ruok
[ "$(enter ZOOCFGDIR="$work/with-env" -- printenv ZOOCFGDIR)" = "$work/with-env" ] || complain 'a mounted ZOOCFGDIR is not used'

# The volumes get the server's user, and keep their group. The files in /conf keep their owner.
if [ "$(id -u)" = 0 ] && unshare --mount true 2>/dev/null; then
    chmod 755 "$work"
    mkdir -p image/bin image/conf image/data image/datalog image/logs
    touch image/conf/jaas.conf image/data/old image/datalog/old image/logs/old
    printf '#!/bin/sh\nid -un\n' >image/bin/zkServer.sh
    chmod +x image/bin/zkServer.sh
    cp "$source/packaging/entrypoint.sh" image/bin # the sources may be private
    printf 'root:x:0:0::/:\nzookeeper:x:1000:1000::/:\n' >image/passwd
    printf 'root:x:0:\nzookeeper:x:1000:\n' >image/group
    user=$(unshare --mount sh -c 'mount --bind image/passwd /etc/passwd && mount --bind image/group /etc/group && exec "$@"' sh \
        env -i PATH="$work/image/bin:/usr/bin:/bin" ZOO_CONF_DIR=image/conf ZOO_DATA_DIR=image/data ZOO_DATA_LOG_DIR=image/datalog \
        ZOO_LOG_DIR=image/logs image/bin/entrypoint.sh zkServer.sh)
    owners=$(stat -c %u:%g image/conf/jaas.conf image/data/old image/datalog/old image/logs/old | xargs)
    [ "$user $owners" = 'zookeeper 0:0 1000:0 1000:0 1000:0' ] || complain "the user and the owners are $user $owners"
else
    echo 'the ownership of mounted files is not tested, because that needs root and a mount namespace'
fi

# A file that is mounted stays, and so does the number in a volume.
mkdir kept
echo "dataDir=$work/kept" >kept/zoo.cfg
echo 5 >kept/myid
(enter ZOO_CONF_DIR="$work/kept" ZOO_DATA_DIR="$work/kept" ZOO_MY_ID=6 -- true) 2>out
[ "$(cat kept/zoo.cfg kept/myid | tr '\n' ' ')" = "dataDir=$work/kept 5 " ] || complain 'files that were there are changed'
grep -q 'ignoring ZOO_MY_ID=6, because .*myid already contains 5' out || complain "a number that has no effect is not told: $(cat out)"

mkdir stub
printf '#!/bin/sh\nprintenv SERVER_JVMFLAGS\n' >stub/zkServer.sh
chmod +x stub/zkServer.sh
opens_ruok() { (enter ZOO_CONF_DIR="$work/kept" ZOO_DATA_DIR="$work/kept" "$@" -- stub/zkServer.sh) | grep -q adminRemote=ruok; }
opens_ruok || complain 'with a mounted file, other hosts cannot ask ruok'
! opens_ruok JVMFLAGS=-Dzookeeper.admin.serverAddress=0.0.0.0 || complain 'ruok replaces a flag for the admin port'
echo admin.serverAddress=0.0.0.0 >>kept/zoo.cfg
! opens_ruok || complain 'ruok replaces a setting of the admin port'

# It serves, with the words that were asked for, and is healthy by the check of the image.
read -r port admin < <(python3 "$source/tests/support/ports.py" 2 | tr '\n' ' ')
serve() {
    rm -f out err
    enter ZOO_SERVERS="server.1=localhost:2888:3888;$port" ZOO_4LW_COMMANDS_WHITELIST='*' JVMFLAGS='-Xmx1g -Dzookeeper.minSessionTimeout=77' \
        ZOO_CFG_EXTRA="admin.serverAddress=127.0.0.1 admin.serverPort=$admin" -- "$source/bin/zkServer.sh" start-foreground >out 2>err &
    pid=$!
    wait_for_line 'serving clients' err
}
serve
"$TERRARIUM" word conf "localhost:$port" | grep -q '^minSessionTimeout=77$' || complain "a container does not serve: $(tail -n 5 err)"
for stream in out err; do # what test suites wait for
    for line in "binding to port .*:$port\$" "Started AdminServer on address .*, port $admin and command URL /commands\$"; do
        wait_for_line "$line" $stream
    done
done
curl -fsS "http://127.0.0.1:$admin/commands/ruok" >ruok || complain 'ruok is not answered over HTTP'
check=$(sed -n 's/^ *CMD \["bash", "-c", "\(.*\)"\]$/\1/p' "$source/packaging/Dockerfile" | sed 's/\\"/"/g')
[ -n "$check" ] || complain 'the image has no check of health'
healthy() { PATH=$source/bin:$PATH ZOOCFGDIR=$work/conf bash -c "$check" 2>/dev/null; }
healthy || complain 'a container that serves is not healthy'
"$TERRARIUM" cli -server "localhost:$port" create /kept value 2>/dev/null
kill $pid
wait $pid || complain "a container ends with $?"
pid=
! healthy || complain 'a container without a server is healthy'

# Another container on the same volumes goes on with the data.
kept=1
serve
[ "$("$TERRARIUM" cli -server "localhost:$port" get /kept)" = value ] || complain "the volumes do not keep the data: $(tail -n 5 err)"
kill $pid
wait $pid
pid=

# An ensemble for tests in a container, as docs/your-system/test-server.md starts it.
base=$(python3 "$source/tests/support/ports.py" --in-a-row 4)
rm -f out err
enter -- "$TERRARIUM" test-server --host localhost --control "$base" --port-base $((base + 1)) >out 2>err &
pid=$!
wait_for_line '^control ' out
grep -qx "connect  localhost:$((base + 1)),localhost:$((base + 2)),localhost:$((base + 3))" out || complain "a test-server says: $(cat out err)"
"$TERRARIUM" cli -server "localhost:$((base + 2))" create /a value >/dev/null 2>&1 || complain 'a test-server has no client'
# A published port arrives at another address than 127.0.0.1.
[ "$("$TERRARIUM" word ruok "127.0.0.2:$((base + 2))")" = imok ] || complain 'a test-server listens on 127.0.0.1 only'
[ "$(curl -fsS -d 'crash s2' "http://localhost:$base/do")" = "done" ] || complain 'a test-server takes no order'
kill $pid
wait $pid || complain "a test-server ends with $?"
pid=
exit $failed
