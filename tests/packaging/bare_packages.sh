#!/bin/bash
# Installs the packages on a minimal Debian that runs systemd, in a container without a network. The server's package alone runs
# an ensemble, and the other one adds the simulator. With the packages of the previous release, it also tests the upgrade.
# Requires root, debootstrap and systemd-nspawn.
# usage: bare_packages.sh bookworm|trixie FOLDER-OF-PACKAGES [FOLDER-OF-OLD-PACKAGES]
set -eu
# shellcheck source=tests/support/lib.sh
. "$(dirname "$0")/../support/lib.sh"
suite=$1 packages=$2 old=${3:-}
[ "$(id -u)" = 0 ] || { echo 'bare_packages: cannot run here: it needs root'; exit 77; }
command -v debootstrap >/dev/null || missing debootstrap debootstrap
command -v systemd-nspawn >/dev/null || missing systemd-nspawn systemd-container
make_work_on_disk
root=$work/root
container=
leave() {
    [ -z "$container" ] || { kill "$container" && wait "$container"; } || true
    rm -rf --one-file-system "$work"
}
trap leave EXIT
environment=(env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive)
run() { nsenter --target "$init" --all --root --wd "${environment[@]}" sh -euc "$1" </dev/null; }
apt='apt-get -y -qq --no-install-recommends'
wait_until() { # COMMAND
    for _ in $(seq 600); do
        ! run "$1" >/dev/null 2>&1 || return 0
        sleep 0.1
    done
    fail "this never holds: $1"
}

debootstrap --variant=minbase --include=systemd "$suite" "$root" "${MIRROR:-http://deb.debian.org/debian}" >"$work/log" 2>&1 ||
    fail "debootstrap: $(tail "$work/log")"
chmod 755 "$root"
cp /etc/resolv.conf /etc/hosts "$root/etc/"
cp "$packages/terrarium-server.deb" "$packages/terrarium.deb" "$root/"
chroot "$root" "${environment[@]}" sh -euc "apt-get update -qq; $apt install --download-only /terrarium-server.deb /terrarium.deb"
if [ -n "$old" ]; then
    cp -R "$old" "$root/old"
    chroot "$root" "${environment[@]}" sh -euc "$apt install --download-only /old/*.deb"
fi
systemd-nspawn --quiet --register=no --keep-unit --private-network --link-journal=no --console=passive --machine="$suite-$$" --boot -D "$root" \
    >"$work/boot.log" 2>&1 &
container=$!
until init=$(pgrep -x -P $container systemd); do
    kill -0 $container 2>/dev/null || { container=; echo "bare_packages: cannot run here: $(tail -n 3 "$work/boot.log")"; exit 77; }
    sleep 0.1
done
wait_until 'systemctl is-active multi-user.target'

echo '== the server alone'
run "$apt install /terrarium-server.deb" >"$work/log" || fail "it cannot be installed: $(tail "$work/log")"
run '! dpkg -l "libraft*" 2>/dev/null | grep ^ii && [ ! -e /usr/libexec/terrarium ]' || fail 'it brings parts of the simulator'
run 'for id in 1 2 3; do
    mkdir -p /srv/$id
    echo $id >/srv/$id/myid
    printf "dataDir=/srv/$id\nclientPort=219$id\nadmin.enableServer=false\ntickTime=2000\ninitLimit=10\nsyncLimit=5\n" >/srv/$id/zoo.cfg
    for peer in 1 2 3; do echo "server.$peer=127.0.0.1:289$peer:389$peer"; done >>/srv/$id/zoo.cfg
    ZOO_LOG_DIR=/srv/$id zkServer.sh --config /srv/$id start
done'
for id in 1 2 3; do wait_until "zkServer.sh --config /srv/$id status | grep -E '^Mode: (leader|follower)'"; done
run 'zkCli.sh -server 127.0.0.1:2191 create /greeting hello
terrarium cli -server 127.0.0.1:2193 sync /greeting
terrarium cli -server 127.0.0.1:2193 get /greeting | grep -x hello
terrarium bench write --hosts 127.0.0.1:2191,127.0.0.1:2192,127.0.0.1:2193 --seconds 1
for id in 1 2 3; do zkServer.sh --config /srv/$id stop; done
terrarium bench write --servers 3 --seconds 1
terrarium log /srv/2/version-2/log.* | grep /greeting' || fail 'the ensemble, the shell or bench does not work'
run '[ ! -e /bin/kill ]' || fail 'procps is installed, so the reload shows nothing'
run 'systemctl start terrarium && systemctl reload terrarium && systemctl is-active terrarium && systemctl stop terrarium' ||
    fail 'the unit cannot be reloaded'
expect_output 2 'install the package terrarium$' run 'terrarium sim list' || exit 1

has_simulator() {
    run 'terrarium sim run failover/after_quorum_logged --quiet
    printf "cluster libraft\nrun 1s\n" >/tmp/raft.scn
    terrarium sim run /tmp/raft.scn --quiet
    terrarium sim fuzz --profile quiet --seeds 1..2 --quiet' || fail "the simulator does not work $1"
}
echo '== with the simulator'
run "$apt install /terrarium.deb" >"$work/log" || fail "it cannot be installed: $(tail "$work/log")"
has_simulator 'after its installation'
run "$apt purge terrarium terrarium-server" >/dev/null
[ -n "$old" ] || exit 0

server_pid() { run 'systemctl show --value -p MainPID terrarium'; }
is_kept() { # WHEN
    run 'grep -x "# mine" /etc/terrarium/zoo.cfg' || fail "the edited zoo.cfg is lost $1"
    run 'systemctl is-enabled terrarium && systemctl is-active terrarium' || fail "the unit is stopped or disabled $1"
    run 'terrarium cli get /kept | grep -x data' || fail "the data is lost $1"
}
echo '== an upgrade from the previous release'
run "$apt install /old/*.deb" >/dev/null
run 'echo "# mine" >>/etc/terrarium/zoo.cfg; systemctl enable --now terrarium'
run 'terrarium cli create /kept data'
run "$apt install /terrarium-server.deb /terrarium.deb" >"$work/log" 2>&1 || fail "the upgrade fails: $(tail "$work/log")"
is_kept 'after the upgrade'
pid=$(server_pid)
run "cmp /proc/$pid/exe /usr/bin/terrarium" || fail 'the old server still runs'
has_simulator 'after the upgrade'
run "$apt purge terrarium" >/dev/null
is_kept 'with the simulator'
[ "$(server_pid)" = "$pid" ] || fail 'purging the simulator restarts the server'
run '[ -f /etc/logrotate.d/terrarium ] && [ ! -e /usr/libexec/terrarium ]' || fail 'purging the simulator removes the wrong files'
