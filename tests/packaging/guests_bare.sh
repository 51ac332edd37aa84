#!/bin/sh
# On a minimal Debian 12 with only Terrarium's packages, runs the how-to on testing protocols, `sim new` in every language,
# and a project built from a git URL. Each must find its planted bug, shrink it to at most 10 lines and draw it. Requires root,
# debootstrap and micromamba; takes 5 minutes.
# usage: guests_bare.sh BUILD-DIRECTORY [ROOT]; the directory ROOT is kept and reused.
set -eu
build=$(realpath "$1")
cd "$(dirname "$0")/../.."
[ "$(id -u)" = 0 ] || { echo "guests_bare: needs root, for chroot" >&2; exit 77; }
root=${2:-$(mktemp -d "${TMPDIR:-/var/tmp}/bare.XXXXXX")}
kept=${2:-}
clean() {
    ! mountpoint -q "$root/proc" || umount "$root/proc"
    [ -n "$kept" ] || rm -rf --one-file-system "$root"
}
trap clean EXIT
trap 'exit 130' INT TERM
run() { chroot "$root" env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive sh -euc "$1"; }

if [ ! -d "$root/etc/apt" ]; then
    debootstrap --variant=minbase bookworm "$root" "${MIRROR:-http://deb.debian.org/debian}"
    chmod 755 "$root"
fi
cp /etc/resolv.conf /etc/hosts "$root/etc/"
mountpoint -q "$root/proc" || mount -t proc proc "$root/proc"
rm -rf "$root/packages" "$root/trial"
mkdir "$root/trial"
for config in Server Config Development; do
    (cd "$build" && cpack -G DEB --config CPack$config.cmake -B "$root/packages")
done >"$root/trial/cpack.log"
cp tests/packaging/play_page.py docs/your-system/protocols.md "$root/trial/"
git clone -q --bare . "$root/trial/terrarium.git"

run 'apt-get update -qq; apt-get install -y -qq --no-install-recommends /packages/*.deb'
run 'apt-get install -y -qq --no-install-recommends gcc libc6-dev make cmake pkg-config gnuplot-nox python3'
echo '== the page, as it is printed'
run 'cd /trial; python3 play_page.py protocols.md "In Python, Go or Java"'
echo '== in other languages, and from a git URL'
# Only the last project compiles Terrarium itself, and so needs its toolchain.
[ -d "$root/opt/toolchain" ] || DESTDIR=$root tools/install_toolchain /opt/toolchain
run 'apt-get install -y -qq --no-install-recommends git ca-certificates libxxhash-dev golang-go default-jdk-headless'
run 'git config --global --add safe.directory "*"
cd /trial
for language in c python go java; do terrarium sim new "mine$language" --lang "$language"; make -s -C "mine$language" test bug; done
apt-get purge -y -qq terrarium-dev
terrarium sim new fetched
PATH=/opt/toolchain/bin:$PATH make -s -C fetched test bug TERRARIUM=/trial/terrarium.git
for found in */planted/one-holder-*.scn; do
    lines=$(grep -vcE "^(#|release )" "$found")
    echo "$found: $lines lines"
    [ "$lines" -le 10 ]
done
for picture in */planted/bug.svg; do grep -q "</svg>" "$picture"; done'
echo 'guests_bare: with nothing but the packages, planted bugs are found in every language'
