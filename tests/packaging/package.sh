#!/bin/sh
# Tests the files of the Debian packages, and runs the server and the container's entry point from them.
# usage: package.sh FOLDER-OF-PACKAGES
set -u
[ -f "$1/terrarium.deb" ] || { echo "package: cannot run here: $1/terrarium.deb was not built"; exit 77; }
package=$(realpath "$1/terrarium-server.deb")
simulator=$(realpath "$1/terrarium.deb")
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
    port=$(python3 tests/support/ports.py)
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

file "$work/unpacked/usr/bin/terrarium" | grep -q ', stripped' || complain 'the server is not stripped'
! dpkg-deb -f "$package" Depends | grep -q libdw || complain "the server needs the simulator's libraries"
dpkg-deb -x "$simulator" "$work/unpacked"
# A compiler outside /usr must leave no trace: a user's machine does not have its folder.
compiler=$(realpath "$(dirname "$(gcc -print-libgcc-file-name)")/../../../..")
[ "$compiler" = /usr ] || ! grep -rlF "$compiler/" "$work/unpacked" || complain "these files refer to $compiler"
for program in "$work"/unpacked/usr/bin/terrarium "$work"/unpacked/usr/libexec/terrarium/*; do
    ! readelf -d "$program" | grep -E 'RPATH|RUNPATH' || complain "$program searches for libraries in a folder of its own"
done
tests/packaging/container.sh "$work/unpacked/usr/bin/terrarium" . || complain 'the container'
tests/packaging/pages.sh "$work/unpacked/usr" || complain 'the web pages'
[ $failed = 0 ] && echo 'package: both packages are good'
exit $failed
