#!/bin/sh
# Tests a different compiler, newer libraries and a different CPU. Plain CMake and clang build the committed tree in a
# Debian 13 (debootstrap), both natively and for arm64, which runs under qemu. Both builds must give each scenario the same fingerprint
# as build/, and an arm64 server must serve clients. Requires root and micromamba; takes 10 minutes on two cores.
# usage: debian13.sh [ROOT]; the directory ROOT is kept and reused.
set -eu
cd "$(dirname "$0")/../.."
[ "$(id -u)" = 0 ] || { echo "debian13: needs root, for chroot" >&2; exit 77; }
root=${1:-$(mktemp -d "${TMPDIR:-/var/tmp}/debian13.XXXXXX")}
clean() {
    ! mountpoint -q "$root/proc" || umount "$root/proc"
    [ -n "$kept" ] || rm -rf --one-file-system "$root"
}
kept=${1:-}
trap clean EXIT
trap 'exit 130' INT TERM
run() { chroot "$root" env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root DEBIAN_FRONTEND=noninteractive sh -euc "$1"; }

libraries='libxxhash-dev libdeflate-dev zlib1g-dev libssl-dev libuv1-dev libmicrohttpd-dev libedit-dev'
if [ ! -d "$root/etc/apt" ]; then
    debootstrap --variant=minbase trixie "$root" "${MIRROR:-http://deb.debian.org/debian}"
    chmod 755 "$root"
    DESTDIR=$root tools/install_toolchain /opt/toolchain
    ln -s /opt/toolchain/bin/cmake "$root/usr/local/bin/"
    ln -s /usr/bin/clang-22 "$root/usr/local/bin/aarch64-linux-gnu-clang" # the name selects the target
fi
cp /etc/resolv.conf /etc/hosts "$root/etc/"
mountpoint -q "$root/proc" || mount -t proc proc "$root/proc"
run "dpkg --add-architecture arm64; apt-get update -qq
apt-get install -y -qq --no-install-recommends clang-22 make pkg-config binutils binutils-aarch64-linux-gnu libgcc-14-dev:arm64 \
    qemu-user libdw-dev libc6-dev libc6-dev:arm64 \
    $libraries $(echo "$libraries" | sed 's/\([^ ]\)\( \|$\)/\1:arm64\2/g')"
rm -rf "$root/terrarium"
mkdir "$root/terrarium"
git archive HEAD | tar -x -C "$root/terrarium"
run 'cd /terrarium
cmake -B build -DTERRARIUM_TESTS=OFF -DCMAKE_C_COMPILER=clang-22
cmake --build build --target installed -j "$(nproc)"
cmake --install build >/dev/null
export PKG_CONFIG_LIBDIR=/usr/lib/aarch64-linux-gnu/pkgconfig
cmake -B build-arm64 -DTERRARIUM_TESTS=OFF -DTERRARIUM_LTO=OFF -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR=aarch64 \
    -DCMAKE_C_COMPILER=aarch64-linux-gnu-clang
cmake --build build-arm64 --target installed -j "$(nproc)"'

# Name, verdict and fingerprint of each scenario; libraft is not installed there.
here=$(pwd)
(cd "$root/terrarium"
find scenarios -name '*.scn' ! -path '*/canary/*' ! -name 'libraft_*' -exec grep -L '^fuzz ' {} + | sort >"$root/scenarios"
xargs "$here/build/terrarium" sim run --quiet <"$root/scenarios" | awk '/ fingerprint / {print $1, $2, $NF}' >"$root/expected")
for program in build/terrarium 'qemu-aarch64 build-arm64/terrarium'; do
    run "cd /terrarium; $program version; xargs $program sim run --quiet </scenarios" >"$root/played"
    sed -n '/ fingerprint /p' "$root/played" | awk '{print $1, $2, $NF}' | diff "$root/expected" -
    echo "debian13: $program: $(wc -l <"$root/expected") scenarios as here"
done

port=$(python3 tests/support/ports.py)
run "cd /terrarium; rm -rf /data
printf 'dataDir=/data\nclientPort=$port\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n' >/zoo.cfg
qemu-aarch64 build-arm64/terrarium server /zoo.cfg >/server.log 2>&1 &
server=\$!
trap 'kill \$server' EXIT
terrarium cli -server 127.0.0.1:$port -waitforconnection -timeout 20000 create /greeting hello
[ \"\$(qemu-aarch64 build-arm64/terrarium cli -server 127.0.0.1:$port get /greeting)\" = hello ]
trap - EXIT
kill \$server; wait \$server"
echo 'debian13: an arm64 server serves, and ends when it is told to'
