#!/bin/bash
# Prints what start scripts ask about their machine, in a form that is the same on every Linux. usage: FOLDER
set -eu
cd "$1"
python3 -ISc 'import socket, time
listener = socket.create_server(("127.0.0.1", 0))
print(listener.getsockname()[1], flush=True)
time.sleep(20)' >port &
child=$!
until [ -s port ]; do sleep 0.1; done
ps -o comm= --pid $child
[ "$(ps -o ppid= --pid $child)" -eq $$ ] && echo 'ps knows the parent'
ps aux | awk -v id=$child '$2 == id { print $11 }'
[ "$(pgrep -P $$ python3)" = $child ] && echo 'pgrep finds it'
ss -ltnp 2>/dev/null | grep -c "127.0.0.1:$(cat port) .*python3.*pid=$child"
point=$(df --output=target . | tail -1)
mount | grep -q " on $point .*(rw" && echo 'its mount is writable'
[ "$(findmnt -fno TARGET -T .)" = "$point" ] && echo 'findmnt agrees with df'
free | awk '$1 == "Mem:" { print ($2 > $3 && $3 > 0) }'
[ "$(cat /proc/sys/kernel/hostname)" = "$(uname -n)" ] && echo 'one host name'
echo 'to stdout' >/dev/stdout
echo 'from stdin' | cat /dev/stdin
(echo 'into a file' >/dev/stderr) 2>log
cat log
diff <(echo a) <(echo b) || echo 'they differ'
[ -p <(:) ] && echo 'a pipe'
cp /proc/sys/kernel/ostype copy && cat copy
(cd /proc/$child/task && cat ../comm ./*/comm)
kill $child
