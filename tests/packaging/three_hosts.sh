#!/bin/bash
# Runs the commands of docs/operate/tutorial.md on three Debian hosts, each with the default `127.0.1.1 NAME` line for
# itself. Root starts the first server, and the service user runs it afterwards. Finally a package is purged, and the data
# must remain. Each host is a copy of this system's root, with its own PID and network namespaces.
# usage: three_hosts.sh PACKAGE (as root; exit code 77: it cannot run here)
set -u
if [ "${2:-}" != inside ]; then
    for tool in unshare nsenter ip; do
        command -v $tool >/dev/null || { echo "three_hosts: cannot run here: $tool is missing"; exit 77; }
    done
    [ "$(id -u)" = 0 ] || { echo 'three_hosts: cannot run here: it needs root'; exit 77; }
    work=$(mktemp -d "${TMPDIR:-/var/tmp}/three_hosts.XXXXXX")
    trap 'rm -rf "$work"' EXIT
    cp "$1" "$work/terrarium.deb" || exit 2
    source=$(dirname "$0")/../..
    cp "$source/docs/operate/tutorial.md" "$work/page.md" || exit 2
    cp "$source/docs/operate/questions.md" "$source/tests/packaging/play_page.py" "$work" || exit 2
    unshare --mount --net --pid --fork --kill-child --mount-proc "$0" "$work" inside
    exit
fi

cd "$1" || exit 1
mount --make-rprivate /
mount -t tmpfs tmpfs /run || exit 77
mkdir space && mount -t tmpfs tmpfs space || exit 77
ip link add hosts type bridge && ip link set hosts up || exit 77

complain() {
    echo "three_hosts: $*"
    for host in 1 2 3 4; do
        echo "--- zk$host"
        tail -n 12 space/$host/tree/var/log/terrarium/*.out space/$host/last 2>/dev/null | cut -c1-300
    done
    exit 1
}

begin_host() { # NUMBER
    local base=space/$1
    mkdir -p "$base/upper" "$base/work" "$base/tree"
    mount -t overlay overlay -o "lowerdir=/,upperdir=$base/upper,workdir=$base/work" "$base/tree" || exit 77
    mount -t proc proc "$base/tree/proc"
    mount -t tmpfs tmpfs "$base/tree/run"
    mount -t tmpfs tmpfs "$base/tree/tmp"
    [ -e "$base/tree/dev/null" ] || mount --bind /dev "$base/tree/dev" || exit 77
    ip netns add "zk$1"
    ip link add "port$1" type veth peer name eth0 netns "zk$1"
    ip link set "port$1" master hosts up
    nsenter --net="/run/netns/zk$1" sh -c "ip link set lo up; ip address add 10.77.0.$1/24 dev eth0; ip link set eth0 up"
    {
        echo 127.0.0.1 localhost
        echo "127.0.1.1 zk$1"
        for other in 1 2 3; do [ "$other" = "$1" ] || echo "10.77.0.$other zk$other"; done
    } >"$base/tree/etc/hosts"
    cp terrarium.deb "$base/tree/"
    on "$1" dpkg --force-depends -i /terrarium.deb || complain "it cannot be installed on zk$1"
}

# on HOST COMMAND...: by root; the output is in space/HOST/last.
on() {
    local host=$1
    shift
    nsenter --net="/run/netns/zk$host" unshare --uts sh -c 'hostname "$1"; root=$2; shift 2; exec chroot "$root" "$@"' \
        - "zk$host" "space/$host/tree" /usr/bin/env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C.UTF-8 "$@" \
        >"space/$host/last" 2>&1 </dev/null
}
# printed HOST LINE: a line of the page, without its comment.
printed() {
    grep -qE "^(\\$ )?$(sed 's/[][\.*^$(){}?+|/]/\\&/g' <<<"$2")( +#.*)?$" page.md || complain "the page does not say: $2"
    on "$1" bash -c "$2"
}
wait_for() { # HOST PATTERN, in what the server says
    for _ in $(seq 1200); do
        on "$1" terrarium word srvr
        grep -qE "$2" "space/$1/last" && return
        sleep 0.1
    done
    complain "zk$1 does not come to say $2"
}

for host in 1 2 3; do
    begin_host $host
    sed -n '/^tickTime=/,${/^```/q;p}' page.md >space/$host/tree/etc/terrarium/zoo.cfg
    on $host sh -c "echo $host > /var/lib/terrarium/myid"
    printed $host "su terrarium -s /bin/sh -c 'terrarium server --check /etc/terrarium/zoo.cfg'" || complain "zk$host: $(cat space/$host/last)"
    grep -q "server.$host is this server, and zk$host is a loopback address here" space/$host/last || complain '--check does not say what 127.0.1.1 does'
    grep -q ': 0 errors, 1 warning$' space/$host/last || complain "--check on zk$host: $(cat space/$host/last)"
done

as_user="su terrarium -s /bin/sh -c 'zkServer.sh --config /etc/terrarium start'"
# Somebody starts the first one as root, stops it, and goes on by the page.
on 1 zkServer.sh --config /etc/terrarium start || complain 'root cannot start it'
on 1 zkServer.sh --config /etc/terrarium stop || complain 'root cannot stop it'
for host in 1 2 3; do
    printed $host "$as_user" || complain "zk$host does not start: $(cat space/$host/last)"
done
for host in 1 2 3; do wait_for $host '^Mode: (leader|follower)'; done
printed 1 'zkServer.sh --config /etc/terrarium status'
grep -qE '^Mode: (leader|follower)$' space/1/last || complain 'status does not tell the mode'
on 2 terrarium cli -server zk1:2181,zk2:2181,zk3:2181 create /hello world || complain 'nothing can be written'

on 1 terrarium server --check /etc/terrarium/zoo.cfg || complain "--check takes the ports of a running server for taken: $(cat space/1/last)"

# Each of them can lead, and each finds the way back.
for host in 3 2 1; do
    on $host su terrarium -s /bin/sh -c 'zkServer.sh --config /etc/terrarium stop' || complain "zk$host does not stop"
    for other in 1 2 3; do [ $other = $host ] || wait_for $other '^Mode: (leader|follower)'; done
    on $host su terrarium -s /bin/sh -c 'zkServer.sh --config /etc/terrarium start' || complain "zk$host does not start again"
    wait_for $host '^Mode: (leader|follower)'
done

# Back and forth between root and the user, killed in between.
for _ in 1 2; do
    on 1 pkill -9 -F /var/lib/terrarium/zookeeper_server.pid
    on 1 zkServer.sh --config /etc/terrarium start || complain 'root cannot go on'
    wait_for 1 '^Mode: follower'
    on 1 terrarium cli -server zk1:2181 set /hello again
    on 1 pkill -9 -F /var/lib/terrarium/zookeeper_server.pid
    on 1 su terrarium -s /bin/sh -c 'zkServer.sh --config /etc/terrarium start' || complain "the user cannot go on after root: $(cat space/1/last)"
    wait_for 1 '^Mode: follower'
done

# Purged, the package leaves the data, says where they are, and goes on with them when it comes back.
on 3 su terrarium -s /bin/sh -c 'zkServer.sh --config /etc/terrarium stop'
on 3 dpkg -P terrarium-server || complain 'it cannot be purged'
grep -q 'rm -r /var/lib/terrarium' space/3/last || complain "a purge does not say where the data are: $(cat space/3/last)"
ls space/3/tree/var/lib/terrarium/version-2/log.* >/dev/null 2>&1 || complain 'a purge deletes the data'
[ ! -e space/3/tree/etc/terrarium/zoo.cfg ] || complain 'a purge leaves the configuration'
on 3 dpkg --force-depends -i /terrarium.deb || complain 'it cannot be installed again'
on 3 terrarium recover /var/lib/terrarium || complain "the data do not open: $(cat space/3/last)"
echo 'three_hosts: as the page says, on three hosts'

# A fourth one answers the questions of docs/operate/questions.md, by root, who may do that with a server of its own user.
begin_host 4
cp questions.md play_page.py space/4/tree/
on 4 /usr/bin/python3 /play_page.py /questions.md || complain "questions: $(cat space/4/last)"
cat space/4/last
