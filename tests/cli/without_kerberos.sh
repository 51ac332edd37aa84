#!/bin/sh
# A program that was built without Kerberos refuses to use it, by name. usage: without_kerberos.sh PROGRAM
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
port=$(python3 "$(dirname "$0")/../support/ports.py")
printf 'dataDir=%s/data\nclientPort=%s\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\njava.security.auth.login.config=%s/jaas\n' \
    "$work" "$port" "$work" >"$work/zoo.cfg"
echo 'Server { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="k" principal="zookeeper/h@R"; };' >"$work/jaas"

refuses() { # COMMAND...
    if timeout 60 "$@" >"$work/out" 2>&1 || ! grep -q 'built without Kerberos, which Krb5LoginModule' "$work/out"; then
        echo "expected a refusal from: $*"
        cat "$work/out"
        exit 1
    fi
}
refuses "$1" server --check "$work/zoo.cfg"
refuses "$1" server "$work/zoo.cfg"
[ ! -e "$work/data" ] || { echo 'the server has started'; exit 1; }
refuses "$1" cli -server "127.0.0.1:$port" -kerberos ls /
"$1" version | grep -q 'without Kerberos'
