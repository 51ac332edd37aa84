#!/bin/sh
# Tests that `server --check` finds configuration errors before startup and says how to fix them.
# usage: check.sh PROGRAM
set -u
# shellcheck source=tests/support/lib.sh
. "$(dirname "$0")/../support/lib.sh"
program=$1
make_work
mkdir "$work/data"

# Three free ports in a row, and one that is in use as long as descriptor 3 is open.
mkfifo "$work/hold"
python3 -c '
import socket, sys
first = int(sys.argv[2])
with socket.create_server(("127.0.0.1", first + 3)):
    print(first, first + 3, flush=True)
    open(sys.argv[1]).read()' "$work/hold" "$(python3 "$(dirname "$0")/../support/ports.py" --in-a-row 4)" >"$work/ports" &
holder=$!
exec 3>"$work/hold"
trap 'exec 3>&-; wait $holder; rm -rf "$work"' EXIT
while [ ! -s "$work/ports" ]; do sleep 0.05; done
read -r free taken <"$work/ports"

begin() { # a valid standalone configuration, to which mistakes are added
    printf 'tickTime=2000\ndataDir=%s\nclientPort=%s\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n' \
        "$work/data" "$free" >"$work/zoo.cfg"
}
ensemble() { # a valid one of the first of three servers
    begin
    printf '1\n' >"$work/data/myid"
    printf 'initLimit=10\nsyncLimit=5\nserver.1=127.0.0.1:%s:%s\nserver.2=127.0.0.2:2888:3888\nserver.3=127.0.0.3:2888:3888\n' \
        "$((free + 1))" "$((free + 2))" >>"$work/zoo.cfg"
}
add() { printf '%s\n' "$*" >>"$work/zoo.cfg"; }

settings= # further arguments
expect() { # EXIT_CODE PATTERN [OTHER_CONFIG...]: a line of the output must match
    code=$1
    pattern=$2
    shift 2
    # shellcheck disable=SC2086
    expect_output "$code" "$pattern" "$program" server --check $settings "$work/zoo.cfg" "$@" || sed 's/^/    /' "$work/zoo.cfg"
}

silent() { # PATTERN: no line of the output may match
    if "$program" server --check "$work/zoo.cfg" 2>&1 | grep -e "$1"; then
        complain "... and nothing should say: $1"
    fi
}

ensemble; expect 0 'zoo.cfg: 0 errors, 1 warning\|nothing is wrong' # the warning: below /tmp
begin; add 'tickTimes=3'; expect 0 ':6: warning: tickTimes is an unknown key .* did you mean tickTime?'
# Hints name the key that was meant, or none.
begin; add 'snapRetainCount=3'; expect 0 'did you mean autopurge.snapRetainCount?'
begin; add 'datadir=/x'; expect 0 'did you mean dataDir?'
begin; add 'zookeeper.SNAPCOUNT=9'; expect 0 'did you mean snapCount?'
begin; add 'fsynctime=9'; expect 0 'fsynctime is an unknown key and is ignored$'
begin; add 'JVMFLAGS="-Xmx2g"'; expect 0 'JVMFLAGS is not a zoo.cfg key: put shell variables in the file java.env'
begin; add 'clientCnxnSocket=x'; expect 0 'clientCnxnSocket has no effect: it is a client setting'
begin; add 'ssl.quorum.keystore.location=/x'; expect 1 ':6: error: .* write ssl.quorum.keyStore.location'
begin; add 'nio.numWorkerThreads=4'; expect 0 'nio.numWorkerThreads has no effect'
begin; add 'authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider'; expect 0 'errors, 1 warning\|nothing is wrong'
begin; add 'requestThrottleLimit=4'; expect 0 'did you mean request_throttle_max_requests?'
begin; add 'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider'; expect 0 ':6: warning: authProvider.1: clients cannot log in with SASL without the JAAS section Server'
begin; add 'sessionRequireClientSASLAuth=true'; expect 0 ':6: warning: .* every client is rejected: remove this line'
begin; add 'DigestAuthenticationProvider.superDigest=super:secret'; expect 0 'superDigest must be super: followed by a digest, not a password'
begin; add "DigestAuthenticationProvider.superDigest=super:$(printf super:secret | openssl dgst -sha1 -binary | base64)"; expect 0 'errors, 1 warning\|nothing is wrong'
begin; add 'metricsProvider.className=com.example.Graphite'; expect 0 ':6: warning: .* the only supported exporter is .*Prometheus'
# Accepted, and not what was meant.
begin; add 'forceSync=no'; expect 0 ':6: warning: forceSync=no: writes are not fsynced'
begin; add 'forceSync=false'; expect 0 ':6: warning: forceSync=false has no effect'
begin; add 'skipACL=yes'; expect 0 ':6: warning: skipACL=yes: ACLs are not checked'
begin; add 'leaderServes=no'; add 'forceSync=yes'; add 'skipACL=false'; silent 'leaderServes\|forceSync\|skipACL'
for words in '*  # all of them' 'ruok mntr' '"*"' 'ruok,mnrt' 'srvr,RUOK'; do
    begin; add "4lw.commands.whitelist=$words"; expect 0 ':6: warning: 4lw.commands.whitelist: ".*" is not a four-letter word'
done
begin; add '4lw.commands.whitelist= ruok , mntr,*,telnet close,'; silent whitelist
begin; add 'enforce.auth.schemes=digest, X509'; expect 0 ':6: warning: enforce.auth.schemes: "X509" is not an authentication scheme'
begin; add 'dynamicConfigFile=/etc/members # later'; expect 1 ':6: warning: dynamicConfigFile: a comment needs a line of its own'
# A comment after an accepted value is reported on its line, and a secret is not printed.
for comment in '   # data' '	#data' ' ; data' ' ! data' ' // data'; do
    for key in dataDir dataLogDir; do begin; add "$key=$work/data$comment"; expect 0 ":6: warning: $key: .*comment"; done
done
for line in 'forceSync=yes' 'leaderServes=no' '4lw.commands.whitelist=*' 'ssl.keyStore.password=hunter2'; do
    begin; add "$line # why"; expect 0 ":6: warning: ${line%=*}: .*comment"; silent hunter2
done
begin; add "dataDir=$work/data#1"; silent comment
# An error quotes the whole of a long line.
host=zookeeper-0.zookeeper-headless.production-analytics-platform.svc.cluster.local
ensemble; add "server.4=$host:2888:3888:partcipant;$host:2181"; expect 1 "error: server.4 .*;$host:2181\"\$"
# Where a value comes from: this file, the command line, the file of the members.
begin; settings='--set nio.numWorkerThreads=4'; expect 0 '^--set (or JVMFLAGS): warning: nio.numWorkerThreads has no effect'
begin; settings='--set maxCnxns=many'; expect 1 '^--set (or JVMFLAGS): error: maxCnxns is not a number: "many"'
add 'maxCnxns=9'; expect 0 'errors, 1 warning\|nothing is wrong' # the file counts
settings=
ensemble; sed -n 's/^server/&/p' "$work/zoo.cfg" >"$work/members"; sed -i '/^server/d' "$work/zoo.cfg"
add "dynamicConfigFile=$work/members"; echo 'server.4=127.0.0.3:2888:3888' >>"$work/members"
expect 1 '^[^ ]*/members:4: error: server.4 has the same host and port as server.3'
ensemble; add 'peerType=observer'; expect 0 'peerType has no effect: the line server.1 sets the role participant'
for ending in ':participant;' ';' ';2181;' ':' '|'; do ensemble; add "server.4=127.0.0.4:2888:3888$ending"; expect 0 ' 0 errors'; done
ensemble; add 'server.257=127.0.0.4:2888:3888'; expect 0 'server.1 and server.257 may create duplicate session ids'
# As editors of Windows and PowerShell save it, and with CR alone, where several errors have lines of their own.
begin; add 'maxClientCnxns=many'; add 'syncEnabled=perhaps'; mv "$work/zoo.cfg" "$work/plain"
{ printf '\357\273\277' && sed 's/$/\r/' "$work/plain"; } >"$work/zoo.cfg"; expect 1 ':7: error: syncEnabled must be true or false'
iconv -t UTF-16 "$work/plain" >"$work/zoo.cfg"; expect 1 ':7: error: syncEnabled must be true or false'
tr '\n' '\r' <"$work/plain" >"$work/zoo.cfg"; expect 1 ':7: error: syncEnabled must be true or false'
# A path with letters beyond ASCII, whose data Apache's server keeps under the name that Java reads: it must not begin empty.
begin; add "dataDir=$work/prüf"; mkdir -p "$work/prÃ¼f/version-2"; expect 1 "/prüf contains no data, but .*/prÃ¼f does"
mv "$work/prÃ¼f" "$(printf '%s/pr\374f' "$work")"; expect 1 "/prüf contains no data, but "
mkdir -p "$work/prüf/version-2"; expect 0 'errors, 1 warning\|nothing is wrong\|2 warnings'
begin; add 'tickTime=1000'; expect 0 ':1: warning: tickTime is set again in line 6'
begin; add 'maxClientCnxns=many'; add 'syncEnabled=perhaps'; expect 1 ':6: error: maxClientCnxns is not a number: "many"'
expect 1 ':7: error: syncEnabled must be true or false: "perhaps"'
begin; add "dataDir=$work/zoo.cfg"; expect 1 'dataDir: .* is not a directory: specify a directory'
begin; add "dataDir=$work/none"; add 'datadir.autocreate=false'; expect 1 'does not exist, and datadir.autocreate=false'
begin; mkdir "$work/bare"; add "dataDir=$work/bare"; add 'datadir.autocreate=false'; expect 1 'bare/version-2 does not exist, and datadir.autocreate=false'
mkdir -p "$work/mixed/version-2" "$work/logs/version-2"; : >"$work/mixed/version-2/log.5"
begin; add "dataDir=$work/mixed"; expect 0 'errors, \|nothing is wrong'
add "dataLogDir=$work/mixed"; expect 0 'errors, \|nothing is wrong'
add "dataLogDir=$work/fresh"; expect 1 'dataLogDir: .*mixed/version-2 contains log.5, .* move all log.\* files to .*fresh/version-2'
: >"$work/logs/version-2/snapshot.7"; rm "$work/mixed/version-2/log.5"
add "dataLogDir=$work/logs"; expect 1 'dataLogDir: .*logs/version-2 contains snapshot.7, .* move all snapshot.\* files to .*mixed/version-2'
begin; add 'dataDir=data'; expect 0 'a relative path depends on the server.s working directory'
begin; add 'dataDir="/data"'; expect 0 'quotes are part of the directory name: remove them\|cannot be created'
begin; add 'dataDir=${HOME}/data'; expect 0 'variables are not expanded: use an absolute path'
begin; add 'dataDir=~/data'; expect 0 '~ is not expanded: use an absolute path'
begin; add "clientPort=$taken"; expect 1 "clientPort: port $taken is in use"
begin; add 'clientPortAddress=192.0.2.1'; expect 1 'clientPortAddress\|clientPort: 192.0.2.1 is not an address of this machine'
printf 'dataDir=%s\n' "$work/data" >"$work/zoo.cfg"; expect 1 'no client port is configured: set clientPort'
ensemble; add 'secureClientPort=0'; add 'sslQuorum=true'; expect 1 'sslQuorum needs a certificate: set ssl.quorum.keyStore.location'
begin; add 'ssl.keyStore.location=/nowhere.pem'; expect 0 'warning: ssl.keyStore.location: /nowhere.pem cannot be read'
# Key stores are read as the server will read them.
"$(dirname "$0")/../live/make_keys.sh" "$work"
secure() { # KEY_STORE TRUST_STORE
    begin
    add "secureClientPort=$((free + 1))"; add "ssl.keyStore.location=$work/$1"; add "ssl.trustStore.location=$work/$2"
}
secure server.pem ca.pem; expect 0 'errors, 1 warning\|nothing is wrong'
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout "$work/soon.key" -out "$work/soon.crt" -days 5 -subj /CN=soon 2>/dev/null
cat "$work/soon.key" "$work/soon.crt" >"$work/soon.pem"
secure soon.pem ca.pem; expect 0 ':7: warning: ssl.keyStore.location: the certificate CN=soon expires in [45] days: renew it'
secure server.pem ca.pem; add 'ssl.crl=true'; expect 1 ':9: error: ssl.crl: is not supported'
cp "$work/server.p12" "$work/server.jks"
secure server.jks ca.pem; add 'ssl.keyStore.password=secret'; expect 0 'errors, '
secure server.p12 ca.pem; add 'ssl.keyStore.password=wrong'; expect 1 ':7: error: TLS: .*server.p12: '
add 'ssl.keyStore.password=secret'; expect 0 'errors, '
ensemble; printf '\357\273\2771\r\n' >"$work/data/myid"; expect 0 'errors, 1 warning\|nothing is wrong'
ensemble; echo 1 | iconv -t UTF-16 >"$work/data/myid"; expect 0 'errors, 1 warning\|nothing is wrong'
ensemble; rm "$work/data/myid"; expect 1 'myid does not exist: create it with this server.s id, one of 1, 2, 3'
ensemble; echo one >"$work/data/myid"; expect 1 'contains "one", which is not a number'
ensemble; echo 4 >"$work/data/myid"; expect 1 'contains 4, but there is no line server.4'
ensemble; add 'server.1=192.0.2.1:2888:3888'; expect 1 'myid selects server.1, but 192.0.2.1 is not an address .* correct myid'
add 'quorumListenOnAllIPs=true'; expect 0 'myid selects server.1, but 192.0.2.1 is not an address .* correct only behind NAT'
add "server.1=192.0.2.1:2888:$taken"; expect 1 "server.1: port $taken is in use"
ensemble; add 'server.2=host.invalid:2888:3888'; expect 1 'server.2: the name host.invalid does not resolve'
ensemble; add 'server.3=127.0.0.2:2888:3889'; expect 1 'server.3 has the same host and port as server.2'
ensemble; add 'server.4=127.0.0.4:2888:3888'; expect 0 '4 voting servers tolerate no more failures than 3'
# Nobody but root may make a directory here.
if [ "$(id -u)" = 0 ]; then
    cp "$program" "$work/terrarium"
    chmod 755 "$work"
    begin; sed -i "s#^dataDir=.*#dataDir=$work/absent#" "$work/zoo.cfg"
    setpriv --reuid=65534 --regid=65534 --clear-groups "$work/terrarium" server --check "$work/zoo.cfg" >"$work/out" 2>&1
    grep -q 'cannot be created: .*: Permission denied; .* is owned by root' "$work/out" || { echo 'not said: who may make dataDir'; cat "$work/out"; failed=1; }
fi
# As in the official image: a single server line, whose last part is the only port for clients.
begin; sed -i '/^clientPort/d' "$work/zoo.cfg"; add "server.1=localhost:2888:3888;$free"; expect 0 'the server runs standalone'
add "clientPort=$((free + 1))"; expect 0 "clientPort is $((free + 1)), but the line server.1 has client port $free, which takes precedence"
ensemble; sed -i '/^initLimit/d' "$work/zoo.cfg"; expect 1 'initLimit is not set'
ensemble; sed 's/127.0.0.3/127.0.0.9/; /^server.2/d' "$work/zoo.cfg" >"$work/other.cfg"
expect 1 'server.3 is 127.0.0.3:.* here and 127.0.0.9:.*: make them equal' "$work/other.cfg"
expect 1 'server.2 is not in .*: every server needs the same lines' "$work/other.cfg"
exit $failed
