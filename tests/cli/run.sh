#!/bin/sh
# Tests the exit codes and messages of the command line. usage: run.sh PROGRAM SOURCE_DIR
set -u
# shellcheck source=tests/support/lib.sh
. "$(dirname "$0")/../support/lib.sh"
program=$1
source=$2
make_work

# expect CODE PATTERN ARGUMENTS...: the exit code, and a line of the output (both streams) that must match.
expect() {
    code=$1
    pattern=$2
    shift 2
    expect_output "$code" "$pattern" "$program" "$@" </dev/null
}

samples=$source/tests/sim/samples
printf 'cluster pulse\nwithin 1ms expect leader ready\n' >"$work/violated.scn"
printf 'cluster pulse\nwhen p3 is leading\nat +0 crash p1\n' >"$work/stuck.scn"
printf 'cluster pulse\nwithin 1s expect leader ready\n' >"$work/good.scn"
printf 'cluster pulse servers=99\n' >"$work/refused.scn"
printf '\177ELF\001\n\002\n\003' >"$work/binary.scn"
printf 'cluster pulse\nat 1s start p1\n' >"$work/idle.scn"
printf 'cluster pulse\ndisk leader sync=1s\nlink leader -> p1 delay=1s\n' >"$work/early.scn"
printf 'cluster pulse\nat 1s restart p9\n' >"$work/misspelt.scn"
printf 'cluster   pulse\nrun  1000ms\n' >"$work/untidy.scn"

expect 2 '^usage: terrarium COMMAND'
expect 0 '^usage: terrarium COMMAND' --help
expect 0 '^usage: terrarium COMMAND' help
expect 0 '^usage: terrarium server ' help server
expect 0 '^more: docs/reference/commands.md$' help cli
expect 0 '^usage: terrarium sim COMMAND' help sim
expect 0 '^usage: terrarium sim COMMAND' sim --help
expect 2 '^usage: terrarium sim COMMAND' sim
expect 0 '^usage: terrarium sim run' help sim run
expect 0 '^terrarium [0-9.]* (commit ' --version
expect 0 '^terrarium [0-9.]* (commit ' -v
expect 2 'unknown: "servr"; nearest: "server"' servr
expect 2 'unknown: "servr"; nearest: "server"' help servr
expect 2 'unknown: "run"; nearest: "sim run"' run "$work/good.scn"
expect 2 'unknown: "get"; nearest: "cli get"' get /greeting
expect 2 'good.scn"; to use this file, run `terrarium sim run .*good.scn`' "$work/good.scn"
expect 2 '^terrarium: --quiet: options must follow the command' --quiet sim run "$work/good.scn"
expect 2 'unknown: "-seed"; nearest: "--seed"' sim run -seed 3 "$work/good.scn"
expect 2 'expected a range such as 1..1000, found "1-10"' sim run --seeds 1-10 "$work/good.scn"
if [ -w /dev/full ]; then # what is lost is not a success
    for words in 'version' 'sim run' 'sim format' 'snapshot --json'; do
        file=$work/good.scn
        case "$words" in version) file= ;; snapshot*) file=$source/tests/vectors/disk/snapshot.18 ;; esac
        # shellcheck disable=SC2086
        "$program" $words $file >/dev/full 2>"$work/out"
        if [ $? != 2 ] || ! grep -q '^terrarium: standard output: ' "$work/out"; then
            complain "$words: a full disk goes unnoticed"
        fi
    done
fi
expect 0 '^usage: terrarium sim run' sim run --help
expect 0 '^example: terrarium sim twice' sim twice --help
expect 0 '^example: terrarium sim explain' sim explain --help
expect 0 '^example: terrarium sim format' sim format --help
expect 0 '^terrarium [0-9.]* (commit ' version
expect 0 '^usage: terrarium cli' cli --help
expect 0 '^usage: terrarium word' word --help
expect 2 'expected a four-letter word' word
expect 1 'terrarium: 127.0.0.1:1: Connection refused' word srvr 127.0.0.1:1
# The words are the system's; the second are those of a machine without a name server.
expect 1 'terrarium: no-such-host.invalid: \(Name or service not known\|Temporary failure in name resolution\)' word srvr no-such-host.invalid
expect 1 'terrarium: localhost:zz: expected a port number after the colon' word srvr localhost:zz
expect 0 '^usage: terrarium hand-over' hand-over --help
expect 1 'terrarium: 127.0.0.1:1: Connection refused' hand-over 127.0.0.1:1
expect 2 'terrarium: 8080: expected HOST or HOST:PORT' hand-over 8080
expect 2 'terrarium: x: unexpected argument' hand-over 127.0.0.1:1 x
expect 2 'expected USER or USER:PASSWORD' hand-over --user :x 127.0.0.1:1
expect 2 'hand-over: no password on standard input' hand-over --user super 127.0.0.1:1
expect 2 'zoo.cfg: no such file: .*--config' hand-over --config "$work/missing/zoo.cfg"
expect 2 'admin-token: no such file' backup --config "$work" "$work/backups"
expect 2 'cannot be combined with --user' backup --config "$work" --user a:b "$work/backups"
expect 2 'backup: specify the directory' backup
expect 2 'is a directory; specify the files in it .* version-2' log "$work"
expect 2 'is a directory; specify the files in it .* version-2' snapshot "$work"
expect 1 'with ports from 1 to 65535' cli -server localhost:99999 ls /
expect 2 'no argument found for option -server' cli -server
expect 2 'unknown: "-sever"; nearest: "-server"' cli -sever x ls /
expect 1 'expected host:port' cli -server ' ' ls /
expect 127 'Command not found: Command not found lss' cli -server 127.0.0.1:1 lss /
expect 1 '^KeeperErrorCode = ConnectionLoss for /' cli -server 127.0.0.1:1 ls /
expect 1 '^terrarium: 127.0.0.1:1: Connection refused: no server is listening' cli -server 127.0.0.1:1 ls /
expect 1 '^KeeperErrorCode = ConnectionLoss' cli -server 127.0.0.1:1 -waitforconnection -timeout 50 ls /
expect 1 'UnrecognizedOptionException: Unrecognized option: -x' cli -server 127.0.0.1:1 ls -x /
for text in 'YQ=' 'Y' 'YWJj=' 'YQ==YQ==' 'YW Jj' 'a-b_'; do
    expect 1 '^-b: the data is not valid base64' cli -server 127.0.0.1:1 set -b /a "$text"
done
expect 0 '^ZooKeeper CLI version: 3.8.0' cli -server 127.0.0.1:1 version
expect 2 'unknown: "rum"; nearest: "run"' sim rum
expect 2 'unknown: "--sedd"; nearest: "--seed"' sim run --sedd 3 x.scn
expect 2 'unknown: "mesages"; nearest: "messages"' sim run --trace mesages x.scn
expect 2 "live supports only ZooKeeper clusters" sim run --live "$work/good.scn"
expect 2 "live cannot be combined with --seed" sim run --live --seed 3 "$work/good.scn"
expect 0 '^example: terrarium sim fuzz' sim fuzz --help
expect 2 'unknown: "crach"; nearest: "crash"' sim fuzz --profile crach
expect 2 'unknown: "crahs"; nearest: "crash"' sim fuzz --omit cut,crahs
expect 2 'expected 1 to 9' sim fuzz --servers 10
expect 2 'expected a duration such as 60s' sim fuzz --budget 60
expect 2 'takes no FILE' sim fuzz x.scn
expect 2 'expected I/N with I from 0' sim fuzz --seeds 1..9 --shard 3/3
expect 2 'shard: this option requires --seeds' sim fuzz --shard 0/3
expect 2 'there are more shards than seeds' sim fuzz --seeds 1..2 --shard 0/3
expect 2 'merge: expected a FILE' sim fuzz --merge
expect 2 'No such file' sim fuzz --merge "$work/missing"
expect 0 '^example: terrarium sim shrink' sim shrink --help
history=$source/tests/vectors/history/clients.jsonl
expect 0 '^example: terrarium sim check' sim check --help
expect 2 'expected a HISTORY' sim check
expect 2 'No such file' sim check "$work/missing.jsonl"
expect 2 'unknown: "week"; nearest: "weak"' sim check --sync week "$history"
expect 0 'clients.jsonl holds 27 operations, 19 transactions, ' sim check "$history"
sed '21s/"b25l"/"dHdv"/' "$history" >"$work/spoilt.jsonl"
expect 1 'spoilt.jsonl:21: reads: getData /a at 1:7: the returned data differs' sim check "$work/spoilt.jsonl"
expect 1 '"findings":\[{"file":".*spoilt.jsonl","line":21,"check":"reads","why":"getData /a' sim check --json "$work/spoilt.jsonl"
printf '{"history":1}\n{"op":"sync"\n' >"$work/broken.jsonl"
expect 2 '^terrarium: .*broken.jsonl:2:13: missing } at the end of the object' sim check "$work/broken.jsonl"
expect 2 'expected a FILE' sim shrink
expect 2 'No such file' sim shrink "$work/missing.scn"
expect 2 'expected a duration such as 60s' sim shrink --budget soon "$work/violated.scn"
expect 2 'json: this option requires --out OUT' sim shrink --json "$work/violated.scn"
expect 1 'does not fail, so there is nothing to shrink' sim shrink "$work/good.scn"
expect 1 'no seed of the `fuzz` line fails' sim shrink "$source/tests/sim/samples/standing.scn"
expect 0 '^within 1ms expect leader ready' sim shrink "$work/violated.scn"
expect 0 '"lines_before":2,"lines":2,' sim shrink --json -o "$work/small.scn" "$work/violated.scn"
expect 1 'small.scn VIOLATED' sim run "$work/small.scn"
# File names are escaped in JSON, and a long one does not break the comment at the top of a shrunk file.
cp "$work/good.scn" "$work/g\"o\\od.scn"
expect 0 '"file":".*/s\\"m\\\\all.scn","lines_before":2' sim shrink --json -o "$work/s\"m\\all.scn" "$work/violated.scn"
expect 0 '"file":".*/g\\"o\\\\od.scn","deterministic":true' sim twice --json "$work/g\"o\\od.scn"
long=$work/$(printf '%0250d/%0250d/%0250d/%0250d' 0 0 0 0)
mkdir -p "$long"
cp "$work/violated.scn" "$long/violated.scn"
expect 0 "^# Shrunk from $long/violated.scn.\$" sim shrink "$long/violated.scn"
# As editors save it: each line ends with CR and LF, or with CR alone; a byte order mark; UTF-16.
sed 's/$/\r/' "$work/violated.scn" >"$work/crlf.scn"
tr '\n' '\r' <"$work/violated.scn" >"$work/cr.scn"
{ printf '\357\273\277' && cat "$work/violated.scn"; } >"$work/mark.scn"
iconv -t UTF-16 "$work/violated.scn" >"$work/wide.scn"
for form in crlf cr mark wide; do
    expect 1 "$form.scn VIOLATED" sim run "$work/$form.scn"
done
head -c 41 "$work/wide.scn" >"$work/torn.scn"
expect 2 'torn.scn: is not valid UTF-8 or UTF-16 text' sim run "$work/torn.scn"
printf '# nothing yet\n\n' >"$work/empty.scn"
expect 2 'empty.scn: the scenario is empty' sim run "$work/empty.scn"
expect 2 'expected at least one FILE' sim run
expect 2 'No such file' sim run "$work/missing.scn"
expect 2 '^terrarium: .*fault_unknown.scn:3:7: expected an action' sim run "$source/tests/sim/wrong/fault_unknown.scn"
expect 2 'expected a number' sim run --seed x "$work/good.scn"
expect 2 'expected a range' sim run --seeds 9..1 "$work/good.scn"
expect 2 'expected a range' sim twice --seeds 0..1 "$work/good.scn"
expect 2 '--seeds: expected 1 or more' sim run --seeds 0 "$work/good.scn"
expect 2 '--jobs: expected 1 to 256' sim run --jobs 257 "$work/good.scn"
expect 2 '--reads: expected 0 to 100' bench mixed --reads 101
expect 2 '--servers: expected 1 to 7' bench write --servers 8
expect 2 'hosts cannot be combined with --servers' bench write --servers 1 --hosts localhost
expect 0 '"errors": 0, "lost_sessions": 0, "cpu_us": [0-9]*, "servers": 3, "servers_cpu_us": [1-9].*"per_second": [1-9]' \
    bench mixed --servers 3 --sessions 6 --outstanding 2 --warm 0 --seconds 1 --json
expect 0 ', open loop at 500/s,' bench write --servers 1 --sessions 2 --rate 500 --warm 0 --seconds 1
expect 0 '^idle, 300 sessions, open loop at 31/s' bench idle --servers 1 --sessions 300 --warm 0 --seconds 1
printf 'Server { DigestLoginModule required user_a="b"; };\nClient { DigestLoginModule required username="a" password="b"; };\n' >"$work/jaas"
expect 0 '"errors": 0, "lost_sessions": 0,' bench write --servers 1 --sessions 2 --rate 100 --warm 0 --seconds 1 --json --jaas "$work/jaas"
sed 's/password="b"/password="c"/' "$work/jaas" >"$work/jaas.wrong"
expect 2 'the server refused the login' bench write --servers 1 --jaas "$work/jaas.wrong"
expect 2 'list of ids of running processes' bench write --pids 1,x
(TMPDIR=$work/none && export TMPDIR && expect 2 'none: No such file .*set TMPDIR' bench read --servers 1; exit $failed) || failed=1
# An output that cannot be written is refused before the work, here before servers start.
expect 2 'none/h: cannot be written: .*none does not exist; create that directory first' bench write --servers 1 --history "$work/none/h"
expect 2 'cannot be written: it is a directory; specify a file name' bench write --servers 1 --history "$work"
expect 2 'cannot be written: .*good.scn is not a directory' bench write --servers 1 --history "$work/good.scn/h"
expect 2 'cannot be written: .*none does not exist' log-copy "$source/tests/vectors/disk/log.1" "$work/none/log.1"
expect 2 'good.scn: the file already exists' log-copy "$source/tests/vectors/disk/log.1" "$work/good.scn"
expect 2 'expected two times such as 130ms..160ms, found "2s..1s"' sim run "$work/good.scn" --plot x.svg --window 2s..1s
printf 'cluster pulse\nfuzz seeds=7 delay=1ms..9ms\nwithin 9s expect leader ready\n' >"$work/drawn.scn"
expect 2 'would overwrite the scenario' sim run "$work/drawn.scn" --history "$work/./drawn.scn"
expect 2 'would overwrite the scenario' test-server --scenario "$work/drawn.scn" --save "$work/drawn.scn"
printf 'cluster pulse\nfuzz seeds=1..3\nwithin 1s expect leader ready\n' >"$work/range.scn"
expect 0 'range.scn holds seeds 1..3' sim run "$work/range.scn" --view "$work/range.json"
expect 0 'drawn.scn holds seed 7,' sim run "$work/drawn.scn" --history "$work/drawn.jsonl"
expect 2 'window requires --plot' sim run "$work/good.scn" --window 1s..2s
expect 2 'ends in .svg or .png' sim run "$work/good.scn" --plot "$work/x.gif"
[ "$(wc -l <"$work/out")" = 1 ] || complain "sim run --plot x.gif plays before it looks at the name"
expect 0 'good.scn holds seed -, 0.200000 s simulated, [0-9]* events, [0-9.]* ms, fingerprint [0-9a-f]\{16\}$' \
    sim run "$work/good.scn"
expect 0 '0.200000  p1   leads' sim run "$work/good.scn"
expect 1 'violated.scn VIOLATED seed -' sim run "$work/violated.scn"
expect 3 'stuck.scn NO-PROGRESS' sim run "$work/stuck.scn"
expect 2 '^terrarium: .*refused.scn:1:1: .*servers must be 1 to 16' sim run "$work/refused.scn"
expect 2 '^terrarium: .*refused.scn:1:1: .*servers must be 1 to 16' sim twice "$work/refused.scn"
expect 0 'idle.scn holds' sim run "$work/idle.scn" --no-strict
expect 2 'idle.scn INVALID' sim run "$work/idle.scn"
expect 2 '"no_effect":\[{"line":2,"why":"the process is already running","code":"already-up"}\]' sim run "$work/idle.scn" --json
expect 2 '^terrarium: .*idle.scn:2:1: this line has no effect: the process is already running' sim run "$work/idle.scn" --strict
printf 'cluster pulse\nrun 1s\nwhen p2 is down\n  crash p3\nsometimes expect p3 is down\nfinally expect p3 is down\n' >"$work/waits.scn"
expect 3 'not reached line 6 .*: line 3 still waits' sim run "$work/waits.scn" --seeds 1..2
expect 2 'no effect   line 2   no process has that role before the start' sim run "$work/early.scn"
expect 2 'no effect   line 3   no process has that role before the start' sim run "$work/early.scn"
expect 0 'misspelt.scn:2:15: warning: this line has no effect: no line defines the name "p9"' sim run "$work/misspelt.scn" --no-strict
expect 2 'no line defines the name "p9"' sim run "$work/misspelt.scn" --strict
expect 0 'good.scn holds' sim run "$work/good.scn" --strict
expect 2 'expected text, found a control byte' sim run "$work/binary.scn"
[ "$(wc -l <"$work/out")" = 1 ] || complain "sim run has more than one message for what is no text"
expect 1 'good.scn holds' sim run "$work/good.scn" "$work/violated.scn" "$work/stuck.scn"
expect 0 'holds seeds 1..3 (0 failed)' sim run "$samples/standing.scn" --seeds 1..3 --no-strict
expect 0 'holds seeds 1..9 (0 failed)' sim run "$samples/standing.scn" --seeds 1..9 --jobs 3 --no-strict
printf 'cluster pulse\nrun 2s\nfuzz seeds=1..40 crash=0..1\nfinally expect all are up\n' >"$work/seeds.scn"
"$program" sim run "$work/seeds.scn" -q | grep '^again' >"$work/one"
"$program" sim run "$work/seeds.scn" -q -j 3 | grep '^again' >"$work/three"
cmp -s "$work/one" "$work/three" || complain "the first failing seed depends on --jobs"
# Neither does the answer for all of them, whichever job is faster.
for jobs in 1 2 2 3 3 7 7 7 7; do
    "$program" sim run "$work/seeds.scn" -q -j "$jobs" | sed -n 's/, [0-9.]* ms,/,/; s/^.* seeds /seeds /p'
done | sort -u >"$work/answers"
[ "$(wc -l <"$work/answers")" = 1 ] || { echo "the answer for a range depends on --jobs"; cat "$work/answers"; failed=1; }
expect 0 'fails-as-it-must seed -' sim run "$samples/failover.scn"
printf 'must fail expectation\n' | cat "$work/violated.scn" - >"$work/must.scn"
expect 0 'fails-as-it-must seeds 1..3 (0 unexpected)' sim run "$work/must.scn" --seeds 1..3
expect 0 '"verdict":"holds"' sim run "$work/good.scn" --json
expect 1 '"findings":\[{"kind":"expectation"' sim run "$work/violated.scn" --json
expect 0 '^{"summary":true,"seeds":2,' sim run "$samples/standing.scn" --seeds 1..2 --json --no-strict
expect 0 'BEAT' sim run "$work/good.scn" --trace full
expect 0 'same twice, 3 worlds' sim twice "$samples/standing.scn" --seeds 1..3
expect 0 'must become true within 1s' sim explain "$work/good.scn"
expect 0 '^run       1s$' sim format "$work/untidy.scn"
expect 1 'untidy.scn' sim format --check "$work/untidy.scn"
expect_exit 0 "$program" sim format -i "$work/untidy.scn"
expect_exit 0 "$program" sim format --check "$work/untidy.scn"

# Files of Apache, undamaged and damaged. flip FILE OFFSET: changes one bit of a copy in $work.
disk=$source/tests/vectors/disk
flip() {
    cp "$disk/$1" "$work/$1"
    chmod u+w "$work/$1"
    byte=$(od -An -tu1 -j "$2" -N 1 "$work/$1" | tr -d ' ')
    # shellcheck disable=SC2059
    printf "\\$(printf '%03o' $((byte ^ 1)))" | dd of="$work/$1" bs=1 seek="$2" conv=notrunc 2>/dev/null
}
expect 0 '^example: terrarium log ' log --help
expect 0 '^example: terrarium snapshot ' snapshot --help
expect 2 'expected at least one FILE' log
expect 2 'No such file' log "$work/missing"
expect 2 'offset 0: not a transaction log: wrong magic number' log "$disk/snapshot.0"
expect 2 'not a snapshot: wrong magic number' snapshot "$disk/log.1"
expect 2 'snapshot.0 is a snapshot; read it with `terrarium snapshot .*snapshot.0`' log "$disk/snapshot.0"
expect 2 'log.1 is a transaction log; read it with `terrarium log .*log.1`' snapshot "$disk/log.1"
expect 1 '^terrarium: .*log.1: the log ends at the --until zxid' log-copy --until 99 "$disk/log.1" "$work/log.cut"
expect 0 '^2026-11-22T18:40:06.180Z session 0x10000149a600000 cxid 0x1 zxid 0x3 create /p "persist" acl=world:anyone:cdrwa' \
    log "$disk/log.1"
expect 0 'zxid 0x10 multi \[create /m "1" .*; check /m version=2; delete /m/k\] digest=2:76c1cdca2$' log "$disk/log.1"
expect 0 'log.1: 24 transactions, zxid 0x1 to 0x18, 2510 of 65552 bytes used, .*, complete$' log -q "$disk/log.1"
expect 0 '"path":"/uni-é中","data":"AP8=",' log --json "$disk/log.1"
expect 0 '"transactions":24,.*"end":"complete","problems":0}$' log --json "$disk/log.1"
# An ACL may contain characters that JSON must escape.
python3 - "$disk/log.1" "$work/log.quoted" <<'END'
import struct, sys, zlib
data = bytearray(open(sys.argv[1], "rb").read())
found = data.find(b"anyone")
at = 16
while not at + 12 <= found < at + 12 + struct.unpack_from(">i", data, at + 8)[0]:
    at += 12 + struct.unpack_from(">i", data, at + 8)[0] + 1
size = struct.unpack_from(">i", data, at + 8)[0]
data[found:found + 6] = b"a\"b\\\xffc"
struct.pack_into(">q", data, at, zlib.adler32(data[at + 12:at + 12 + size]))
open(sys.argv[2], "wb").write(data)
END
expect 0 '"acl":"world:a\\"b\\\\\\u00ffc:cdrwa"' log --json "$work/log.quoted"
for file in "$work/log.quoted" "$disk/log.1" "$disk/snapshot.18"; do
    command=log
    [ "$file" = "$disk/snapshot.18" ] && command=snapshot
    "$program" $command --json "$file" | python3 -c 'import json, sys; [json.loads(line) for line in sys.stdin]' ||
        complain "$command --json $file: no JSON"
done
expect 0 'acl=world:a"b\\\\\\xffc:cdrwa' log "$work/log.quoted"
expect 0 '^  data = Y2hhbmdlZA==$' snapshot -d "$disk/snapshot.18"
expect 0 '^0x10000149a600001, 30000, 2$' snapshot "$disk/snapshot.18"
expect 0 'snapshot.18: last zxid 0x18, 14 znodes, 2 of them ephemeral, 1 sessions, 1495 bytes, digest 654428b51' \
    snapshot -q "$disk/snapshot.18"
expect 0 '"path":"/ttl",.*"kind":"ttl"' snapshot --json "$disk/snapshot.18"
flip log.1 100
expect 1 "offset 77: a record's checksum does not match; valid records follow, so data that was synced to disk has been lost" log -q "$work/log.1"
expect 1 'log.1: 1 transactions, zxid 0x1 to 0x1, .* hole$' log -q "$work/log.1" "$disk/log.1"
{ head -c 2510 "$disk/log.1"; head -c 2510 "$disk/log.1" | tail -c +17; } >"$work/log.1" # without the header
expect 0 'log.1: 48 transactions, zxid 0x1 to 0x18, 24 of them repeat an earlier zxid, ' log -q "$work/log.1"
head -c 2500 "$disk/log.1" >"$work/log.1"
expect 1 'offset 2443: a record is truncated; no valid record follows' log -q "$work/log.1"
expect 1 '"end":"torn","problems":1}$' log --json "$work/log.1"
: >"$work/log.1"
expect 0 'log.1: 0 transactions, 0 of 0 bytes used, .*, empty$' log "$work/log.1"
flip snapshot.18 600
expect 1 'snapshot.18: before offset 1495: ' snapshot "$work/snapshot.18"
head -c 1400 "$disk/snapshot.18" >"$work/snapshot.18"
expect 1 'snapshot.18: before offset 1400: the file is truncated' snapshot "$work/snapshot.18"

if command -v gnuplot >/dev/null 2>&1; then
    expect 0 'holds' sim run "$work/good.scn" --plot "$work/x.svg"
    grep -q '<svg' "$work/x.svg" || complain "--plot wrote no SVG"
    # What went wrong is the title, and drawn; of a long run its part is.
    printf 'cluster pulse servers=3\nat 9s crash p1\nwithin 1s expect p1 is up\nrun 20s\n' >"$work/long.scn"
    expect 1 'VIOLATED' sim run "$work/long.scn" --plot "$work/x.svg"
    for words in 'Expectation failed at 10.000 s' '>violation<' '7.000 s to 10.375 s of 20.000 s'; do
        grep -q "$words" "$work/x.svg" || complain "--plot of a run that fails has no words like $words"
    done
else
    echo 'skipped: --plot, because gnuplot is not installed (Debian: gnuplot-nox)'
fi
exit $failed
