#!/bin/bash
# Root runs the scripts in another user's clone, and that user then continues without root. No file except root's own log may
# remain owned by root. usage: root_first.sh PROGRAM SOURCE_DIR (as root)
set -u
# shellcheck source=tests/support/lib.sh
. "$(dirname "$0")/../support/lib.sh"
[ "$(id -u)" = 0 ] || { echo 'root_first: cannot run here: it needs root'; exit 77; }
source=$(readlink -f "$2")
work=$(mktemp -d "${TMPDIR:-/var/tmp}/root_first.XXXXXX")
TERRARIUM=$work/terrarium
cp "$1" "$TERRARIUM"
export TERRARIUM
unset ZOOCFGDIR ZOOCFG ZOO_LOG_DIR ZOOPIDFILE
cd "$work" || exit 70
trap 'bin/zkServer.sh stop >/dev/null 2>&1; rm -rf "$work"' EXIT

cp -r "$source/bin" .
mkdir conf
port=$(python3 "$source/tests/support/ports.py")
printf 'dataDir=%s/data/of-server\ndataLogDir=%s/logged\nclientPort=%s\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n' \
    "$work" "$work" "$port" >conf/zoo.cfg
chown -R nobody:nogroup "$work"
chmod 755 "$work"

try() { # as root, or the words of setpriv before the command
    "$@" >out 2>&1 || { echo "root_first: $*"; cat out; failed=1; }
}
user=(setpriv --reuid nobody --regid nogroup --clear-groups)
umask 077
for round in 1 2; do
    [ $round = 2 ] || try bin/zkServer-initialize.sh --myid=1
    try bin/zkServer.sh start
    try "$TERRARIUM" cli -server "127.0.0.1:$port" create "/by-root$round" x
    try kill -9 "$(cat data/of-server/zookeeper_server.pid)"
    try "${user[@]}" bin/zkServer.sh start
    try "${user[@]}" "$TERRARIUM" cli -server "127.0.0.1:$port" get "/by-root$round"
    try "${user[@]}" bin/zkServer.sh stop
done
left=$(find . -user root ! -name out ! -name 'zookeeper-root-*.out')
[ -z "$left" ] || complain "root_first: these are still root's: $left"
exit $failed
