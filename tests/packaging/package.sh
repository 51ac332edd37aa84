#!/bin/sh
# Tests the files of the Debian package, and runs the server and the container's entry point from them.
# usage: package.sh PACKAGE
set -u
[ -f "$1" ] || { echo "package: cannot run here: $1 was not built"; exit 77; }
package=$(realpath "$1")
cd "$(dirname "$0")/../.." || exit 70
. tests/support/lib.sh
make_work_on_disk

dpkg-deb -f "$package" Depends | grep -q 'adduser, libc6 .*libssl3 .*libuv1 ' || complain "dependencies: $(dpkg-deb -f "$package" Depends)"
dpkg-deb -x "$package" "$work/unpacked"
dpkg-deb -e "$package" "$work/control"
while read -r file; do [ -f "$work/unpacked$file" ] || complain "conffiles: there is no $file"; done <"$work/control/conffiles"

grep -qx 'admin.serverAddress=127.0.0.1' "$work/unpacked/etc/terrarium/zoo.cfg" || complain 'commands over HTTP are open to all'

# serve ROOT: does the program in that directory serve, with the configuration of the package, except for ports and paths?
serve() {
    port=$(/usr/bin/python3 tests/support/ports.py)
    sed "s|^dataDir=.*|dataDir=$work/data|; s|^clientPort=.*|clientPort=$port|" "$1/etc/terrarium/zoo.cfg" >"$work/zoo.cfg"
    echo 'admin.enableServer=false' >>"$work/zoo.cfg"
    "$1/usr/bin/terrarium" server "$work/zoo.cfg" >"$work/log" 2>&1 &
    pid=$!
    "$1/usr/bin/terrarium" cli -server "127.0.0.1:$port" -waitforconnection -timeout 20000 ls / >"$work/ls" 2>&1
    grep -q '^\[zookeeper\]' "$work/ls" || { complain "the server of the package does not serve"; cat "$work/log" "$work/ls"; }
    kill $pid
    wait $pid || complain "the server of the package ends with $?"
}
serve "$work/unpacked"
tests/packaging/pages.sh "$work/unpacked/usr" || complain 'the web pages'

# The unit files, as far as they can be checked without systemd.
if command -v systemd-analyze >/dev/null; then
    for unit in terrarium terrarium-zookeeper; do
        sed "s|=/usr/bin/|=$work/unpacked/usr/bin/|" "$work/unpacked/usr/lib/systemd/system/$unit.service" >"$work/$unit.service"
        systemd-analyze verify --man=no "$work/$unit.service" >"$work/verify" 2>&1 || complain "the unit: $(cat "$work/verify")"
        [ ! -s "$work/verify" ] || complain "the unit: $(cat "$work/verify")"
    done
else
    echo 'skipped: the unit files, because systemd-analyze is not installed (Debian: systemd)'
fi

tests/packaging/container.sh "$work/unpacked/usr/bin/terrarium" . || complain 'the container'
[ $failed = 0 ] && echo "package: $(basename "$package") is good"
exit $failed
