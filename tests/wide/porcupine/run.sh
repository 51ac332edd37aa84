#!/bin/sh
# Compares the verdicts of `sim check` with Porcupine's, on generated histories and on those of simulated runs.
# TERRARIUM_LONG=1 compares 20 times as many. usage: run.sh PROGRAM
set -eu
TERRARIUM=$(realpath "$1")
cd "$(dirname "$0")"
root=$(realpath ../../..)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
LEDGER=$work/ledger.so
ETCD_RAFT=$work/etcd-raft
cc -O1 -shared -fPIC -I"$root" "$root/tests/services/ledger.c" -o "$LEDGER"
(cd "$root/examples/etcd-raft" && go build -buildvcs=false -o "$ETCD_RAFT" .)
export TERRARIUM LEDGER ETCD_RAFT
go test -count=1 -timeout 0 -v .
