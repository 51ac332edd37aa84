#!/bin/sh
# Tests `terrarium sim` as a new user would use it: short scenario names, files that are not scenarios, unwritable outputs and
# Ctrl-C. usage: sim.sh PROGRAM SOURCE_DIR (PROGRAM must be in a build directory of that source tree)
# shellcheck source=tests/cli/help_sim.sh
. "$(dirname "$0")/help_sim.sh"

# --- short names ---
expect 0 'scenarios/failover/behind_diff.scn holds' run failover/behind_diff
expect 0 'scenarios/failover/behind_diff.scn holds' run behind_diff.scn
expect 0 'scenarios/failover/behind_diff.scn same twice' twice scenarios/failover/behind_diff
expect 1 'scenarios/failover/behind_diff.scn: the scenario does not fail' shrink behind_diff
expect 2 'world: the name matches several scenarios: .*failover/world' run world
expect 2 'No such file or directory; nearest: "failover/behind_diff"' run behind_dif
expect 2 'use --seed 5 for one seed, or --seeds 1..5 for a range' run 5
expect 2 'failover: this is a directory of bundled scenarios; `terrarium sim list failover`' shrink failover
expect 2 '`terrarium sim list` lists the bundled scenarios' run
expect 0 '^failover/behind_diff  *A follower that missed a few transactions gets just those: DIFF.$' list DIFF follower
expect 0 '^failover/behind_diff$' list --names
expect 1 'no scenario has all of these words' list no-such-word
[ "$("$program" sim list --names | wc -l)" = "$(find "$source/scenarios" -name '*.scn' | wc -l)" ] ||
    complain 'sim list --names does not name all'
# What was typed comes first, when it is there.
printf 'cluster zookeeper\nwithin 1ms expect leader ready\n' >behind_diff.scn
expect 1 '^behind_diff.scn VIOLATED' run behind_diff.scn
expect 1 '^behind_diff.scn VIOLATED' run behind_diff
cp behind_diff.scn failover.scn
expect 1 '^failover.scn VIOLATED' run failover
rm failover.scn
# Installed, they lie in share/ beside bin/.
mkdir -p prefix/bin prefix/share/terrarium/scenarios/own
cp "$program" prefix/bin/terrarium
cp behind_diff.scn prefix/share/terrarium/scenarios/own/late.scn
prefix/bin/terrarium sim run late >out 2>&1
grep -q '^prefix/share/terrarium/scenarios/own/late.scn VIOLATED' out || complain 'an installed program does not find its scenarios'

# --- a shrunk file can be longer than the original, whose fuzz line stands for many faults ---
expect 0 'promise.scn: [1-9][0-9] lines (up from 6, because' shrink paxos_world_forgets_promise --seed 2690 --explicit
printf 'cluster zookeeper\nat 1s crash s3\nnever expect leader ready\n' >short.scn
expect 0 'short.scn: 2 lines of 3 left after' shrink short.scn

# --- what is no scenario ---
mkdir folder
for command in run twice explain format shrink; do
    expect 2 'README.md: not a scenario file: ' $command "$source/README.md"
    [ "$(wc -l <out)" = 1 ] || complain "sim $command README.md has more than one message"
done
"$program" sim format -i - <behind_diff.scn >out 2>&1
grep -q 'they do not work on standard input' out || complain 'sim format -i - writes a file -'

# --- expectations about what is not there: an error, and a warning with --no-strict ---
# nothing PATTERN LINE...: lines behind those of a small world, in which s1 to s3, c1, w1 and /a mean something.
nothing() {
    pattern=$1
    shift
    {
        printf 'cluster zookeeper voters=3 tick=200ms\nclient c1 servers=s1\nwhen leader ready as L\nwhen connected c1\n'
        printf 'at +10ms c1 create /a "1" as w1\nwithin 5s expect w1 is acknowledged\n'
        printf '%s\n' "$@"
    } >nothing.scn
    expect 0 "$pattern" run --no-strict nothing.scn
    expect 2 "$pattern" run nothing.scn
}
nothing 'scn:7:24: warning: .*no line defines the name "w9"; nearest: "w1"' 'finally expect applied w9'
nothing 'scn:7:20: warning: .*no line defines the name "s9"' 'finally expect not s9 is up'
nothing 'scn:7:22: warning: .*no line defines the name "c9"' 'never expect session c9 expired'
nothing 'scn:7:19: warning: .*no process can ever have the role "follower 7"' 'always expect not follower 7 is leading'
nothing 'scn:7:20: warning: .*no process can ever have the role "observer"' 'finally expect not observer is up'
nothing 'scn:7:20: warning: .*no process can ever have the role "host 2"' 'finally expect not host 2 is down'
nothing 'scn:7:23: warning: .*no action or set-up line mentions "/b"' 'finally expect absent /b'
nothing 'scn:7:22: warning: .*no action or set-up line mentions "/a/b"' 'never expect present /a/b'
nothing 'scn:7:20: warning: .*no action or set-up line mentions "/aa"' 'never expect value /aa "1"'
nothing 'scn:7:25: warning: .*no action or set-up line mentions "/b"' 'finally expect fired c1 /b 0'
nothing 'scn:7:32: warning: no process has the name "s9"' 'finally expect not members "s1 s9"'
nothing 'scn:7:22: warning: no process has the name "s7"' 'at +1ms c1 hosts "s1,s7"'
nothing 'scn:7:35: warning: this value is neither a number nor a process.*"s9"' 'whenever any notes elected(leader=s9)' '    crash s1'
nothing 'line 9 .*\|scn:9:1: this line has no effect: the line uses a name that was never bound during the run' \
    'whenever L sends TRUNC' '    c1 set /a "2" as w2' 'never expect applied w2'
nothing 'scn:7:15: warning: a path must begin with a slash, found "a"' 'at +1s c1 get a'
nothing 'scn:8:1: warning: this line is never reached: the run ends after "10s"' 'run 10s' 'at 20s crash leader'
nothing 'scn:8:1: warning: this line is never reached' 'run 10s' 'never expect halted from 20s'
expect 2 'nothing.scn INVALID' run nothing.scn
nothing 'scn:7:26: warning: .*no process can ever have the role "rest"' 'whenever L sends PING to rest' '    crash L'
nothing 'line 8 .*\|scn:8:1: this line has no effect: no message was sent that this line could alter' 'run 2s' 'byz s1 on TRUNC withhold'
nothing 'line 8 .*\|scn:8:1: this line has no effect: its event never occurred' 'run 2s' 'whenever any syncs no-such-file' '    crash all'
# A rule may be there to show that something does not happen.
printf 'cluster zookeeper\nrun 1s\nwhenever optional any syncs no-such-file\n    crash all\n' >first.scn
expect 0 'first.scn holds' run --strict first.scn
# With a range of seeds, a line counts only if it never has an effect.
printf 'cluster zookeeper\nrun 1s\nfuzz seeds=1..4\nevery 400ms pause leader for 1ms\n' >first.scn
expect 0 'first.scn holds' run --strict first.scn
echo 'at 500ms start s1' >>first.scn
expect 0 'first.scn:5:1: warning: ' run --no-strict first.scn
expect 2 'first.scn:5:1: ' run --strict --jobs 2 first.scn
printf 'cluster zookeeper config="tickTme=5"\nrun 1ms\n' >first.scn
expect 2 '"warnings":.{"line":1,.*"code":"ignored-setting"' run --strict --json first.scn
expect 2 'first.scn:1:1: .*tickTme' run --strict --seeds 1..2 first.scn
# What can still come to be is none of that.
cat >something.scn <<'END'
cluster zookeeper voters=3 observers=1
client c1
when leader ready
at +1s c1 create /s- -s as w1
at +0s c1 multi "create /m x"
at +0s c1 create /n$n times=12 as w2
at +0s c1 register /r a as w3
within 5s expect w3 is over
finally expect present /s-0000000000 at observer
finally expect present /m
finally expect present /n12 at follower 2
finally expect not absent /r/a
finally expect present /zookeeper/quota
END
expect 0 'something.scn holds' run --strict something.scn

# --- what a first file of one's own has ---
printf 'cluster zookeeper\nclient c1\nwhen connected c1\nat +1s c1 create /a 1\n' >first.scn
expect 2 'no answer   to 1 of 1 operations: the run ended at the scenario.s last line' run first.scn
printf 'cluster zookeeper\nfinally expect applied w1\n' >first.scn
expect 2 'skipped     1 of 1 expectations' run first.scn
expect 2 'README.md: not a client history; ' check "$source/README.md"

# --- outputs that cannot be written: said before anything is played ---
for option in "run --plot none/x.svg" "run --plot folder.svg" "run --view none/x.html" "run --view folder.html" "run --history none/x" "run --history folder" \
    "shrink -o none/x.scn" "shrink -o folder"; do
    mkdir -p folder.svg folder.html
    # shellcheck disable=SC2086
    expect 2 'none\|folder' $option behind_diff.scn
    [ "$(wc -l <out)" = 1 ] || complain "sim $option plays before it looks at the output"
done
expect 2 'behind_diff.scn' fuzz --seeds 1..2 --save behind_diff.scn
[ "$(wc -l <out)" = 1 ] || complain 'sim fuzz --save FILE plays before it looks at the output'
PATH=$work "$program" sim run --plot x.svg behind_diff.scn >out 2>&1
{ grep -q "apt install gnuplot-nox" out && [ "$(wc -l <out)" = 1 ]; } || complain "sim run --plot does not miss gnuplot at once"
echo '{"history":1}' >kept
expect 2 'No such file' run --history kept missing.scn
[ -s kept ] || complain 'sim run --history empties the file before it has read the scenario'

# --- a search starts one worker for each core that it may use ---
core=$(sed -n 's/^Cpus_allowed_list:\s*\([0-9]*\).*/\1/p' /proc/self/status)
taskset -c "$core" "$program" sim fuzz --budget 1s --quiet >/dev/null &
while kill -0 $! 2>/dev/null; do
    pgrep -c -P $!
    sleep 0.1
done >workers
[ "$(sort -n workers | tail -n 1)" = 1 ] || complain 'sim fuzz ignores the cores that it may use'

# --- Ctrl-C and SIGTERM: a summary of what was done, 130 and 143, and no process is left ---
# Waits until the process and its workers have computed for half a second, however busy the machine is.
wait_for_work() { # PID
    while [ -e "/proc/$1" ] && (cd /proc && for id in "$1" $(pgrep -P "$1"); do cat "$id/stat" 2>/dev/null; done) |
        awk '$3 == "Z" && NR == 1 { ticks = 50 } { ticks += $14 + $15 + $16 + $17 } END { exit ticks >= 50 }'; do
        sleep 0.05
    done
}

# stopped SIGNAL CODE PATTERN ARGUMENTS...
stopped() {
    signal=$1
    code=$2
    pattern=$3
    shift 3
    "$program" sim "$@" >out 2>&1 </dev/null &
    wait_for_work $!
    kill -s "$signal" $!
    wait $! 2>/dev/null
    got=$?
    if [ $got -ne "$code" ] || ! grep -q -e "$pattern" out; then
        complain "sim $* after SIG$signal: exit $got, not $code, or no line like: $pattern"
    fi
    if pgrep -f "^$program sim $*" | while read -r id; do [ "$(readlink "/proc/$id/cwd")" != "$(pwd -P)" ] || echo "$id"; done | grep -q .; then
        complain "sim $* has left processes behind"
    fi
}
many="--seeds 1..90000000"
# Several of these worlds end within that half second, also with sanitizers.
world=short_world.scn
printf 'cluster zookeeper voters=3\nwithin 10s expect leader ready\n' >"$world"
# shellcheck disable=SC2086
{
    stopped INT 130 'world.scn interrupted seeds 1..[1-9][0-9]* (0 failed)' run "$world" $many
    stopped INT 130 '^go on: terrarium sim run .* --seeds [1-9][0-9]*..90000000$' run "$world" $many --jobs 3
    stopped TERM 143 '^{"summary":true,"interrupted":true,"seeds":[1-9]' run "$world" $many --json
    stopped INT 130 'world.scn interrupted: same twice, [1-9]' twice "$world" $many
    stopped TERM 143 '"interrupted":true,"deterministic":true' twice "$world" $many --json
    stopped TERM 143 'interrupted before seed [1-9]' fuzz $many --jobs 3
    stopped INT 130 '^{"summary":true,.*"interrupted":true,"next":[1-9]' fuzz $many --json --quiet
}
# An interrupted shard is a missing one.
# shellcheck disable=SC2086
stopped INT 130 '"interrupted":true' fuzz --profile quiet $many --shard 0/2 --json --quiet
mv out shard.jsonl
expect 3 'shard 0 was interrupted; it is ignored' fuzz --merge shard.jsonl
expect 3 'shard 0/2 is missing' fuzz --merge shard.jsonl
printf 'cluster zookeeper\nrun 2000000s\nevery 1ms c1 set /a "1"\nclient c1\nfinally expect leader ready\n' >long.scn
stopped INT 130 '^long.scn interrupted seed -, ' run --quiet long.scn
stopped INT 130 '^interrupted in file 1 of 2$' run --quiet long.scn long.scn
# `timeout` sends its signal twice in a row; more of them find the moment for certain.
"$program" sim fuzz --seeds 1..90000000 >out 2>&1 &
pid=$!
wait_for_work $pid
for _ in 1 2 3 4 5 6 7 8 9; do kill -s INT $pid 2>/dev/null; done
wait $pid 2>/dev/null
grep -q '^go on: terrarium sim fuzz --profile all --seeds [1-9][0-9]*..90000000$' out || complain 'sim fuzz under timeout prints no summary'
# Shrinking waits for the run that it is at; a second signal does not.
"$program" sim shrink long.scn >out 2>&1 &
pid=$!
wait_for_work $pid
kill -s INT $pid
sleep 0.2
kill -s INT $pid
for _ in $(seq 1200); do # the run would take hours
    kill -0 $pid 2>/dev/null || break
    sleep 0.1
done
if kill -s KILL $pid 2>/dev/null; then complain 'sim shrink goes on after a second SIGINT'; fi
wait $pid 2>/dev/null
# It fails only after many writes, so that each attempt to make it smaller takes a while.
printf 'cluster zookeeper\nclient c1\nrun 5s\nat 1s c1 create /a\nevery 1ms c1 set /a "$n"\nnever expect value /a "2000"\n' >long.scn
stopped INT 130 'interrupted; the result may not be minimal' shrink long.scn -o small.scn
expect 1 'small.scn VIOLATED' run --quiet small.scn
exit $failed
