#!/bin/sh
# Tests fuzzer shards and their merged summary. It also runs the scheduler examples locally, one task at a time.
# usage: fleet.sh PROGRAM SOURCE_DIR
set -u
# shellcheck source=tests/support/lib.sh
. "$(dirname "$0")/../support/lib.sh"
program=$1
source=$2
make_work

# merge CODE PATTERN FILE...: the exit code, and a line of the output (both streams) that must match.
merge() {
    code=$1
    pattern=$2
    shift 2
    expect_output "$code" "$pattern" "$program" sim fuzz --merge "$@"
}

# The sizes of shards differ by one at most, and together they are the whole range.
firsts=$(for nth in 0 1 2; do "$program" sim fuzz --seeds 11..20 --shard $nth/3 --print | sed -n '1s/.*seed \([0-9]*\):.*/\1/p'; done)
[ "$firsts" = "11
15
18" ] || complain "the shards of 11..20 begin with $firsts"

# The merged summary equals that of one process with the whole range, except for times.
same() { sed 's/"wall_seconds":[0-9.]*,"events_per_second":[0-9]*,//' "$1"; }
for nth in 0 1 2; do
    "$program" sim fuzz --profile network --seeds 1..20 --shard $nth/3 --jobs 1 --json >"$work/$nth" || complain "shard $nth fails"
done
"$program" sim fuzz --profile network --seeds 1..20 --json -q >"$work/whole"
"$program" sim fuzz --merge --json "$work/2" "$work/0" "$work/1" >"$work/sum"
same "$work/whole" >"$work/wanted"
same "$work/sum" | cmp -s - "$work/wanted" || complain "the sum of the shards is not the whole"

# The output of a scheduler: all in one file, with foreign lines, a task that was run twice, and one that never ended.
{ echo 'terrarium: noise'; cat "$work/0" "$work/1" "$work/1"; } >"$work/log"
merge 3 'shard 2/3 is missing' "$work/log"
sed 's/"cut_short":0/"cut_short":1/' "$work/1" >"$work/short"
merge 0 '1 cut short' --no-strict "$work/0" "$work/short" "$work/2"
merge 2 'cut short' "$work/0" "$work/short" "$work/2"
merge 3 '^fuzz --profile network: 14 worlds, 0 findings' "$work/log"
merge 0 '^fuzz --profile network: 20 worlds, 0 findings' "$work/log" "$work/2"
merge 2 'this summary is from a different run' "$work/0" "$work/whole"
sed 's/"commit":"/&x/' "$work/whole" >"$work/other"
merge 2 'other:1: this summary is from a different build' "$work/other"
grep summary "$work/0" | head -c 2000 >"$work/short"
merge 2 'short:1: this summary is truncated' "$work/short"
merge 2 'these files contain no summary' "$source/packaging/fleet/slurm.sh"

# Findings with the same name are merged, with the smallest seed.
found() { sed "s/\"findings\":\\[\\]/\"findings\":[{\"kind\":\"check\",\"check\":\"agreement\",\"seed\":$2,\"count\":$3,\"exit\":1,\"needs\":\"crash\",\"file\":\"\"}]/" "$work/$1"; }
{ found 0 9 2; found 1 8 3; cat "$work/2"; } >"$work/found"
merge 1 '^       5  agreement (first: seed 8)' "$work/found"
merge 1 '^          terrarium sim fuzz --profile network --seeds 8..8 --save findings' "$work/found"
merge 1 ': 20 worlds, 5 findings' "$work/found"

# An interrupted shard is missing, but its findings are kept. They do not count twice if the shard runs again.
found 0 3 2 | sed 's/"shards":3,/&"interrupted":true,"next":5,/' >"$work/cancelled"
merge 1 '^       2  agreement (first: seed 3)' "$work/cancelled" "$work/1" "$work/2"
merge 1 'shard 0/3 is missing' "$work/cancelled" "$work/1" "$work/2"
merge 1 ': 20 worlds, 2 findings' "$work/cancelled" "$work/0" "$work/1" "$work/2"
merge 1 ': 20 worlds, 5 findings' "$work/cancelled" "$work/found"
merge 1 ': 20 worlds, 5 findings' "$work/found" "$work/cancelled"
found 1 8 3 | sed 's/"shards":3,/&"interrupted":true,"next":12,/' >"$work/another"
merge 1 '^       5  agreement (first: seed 3)' "$work/another" "$work/cancelled" "$work/cancelled"

# The examples, with a short range. For Kubernetes the command is the text after `args`.
sed -n '/^ *- |$/,/^ *env:$/p' "$source/packaging/fleet/kubernetes.yaml" | sed '1d;$d' >"$work/pod.sh"
for nth in 0 1; do
    TERRARIUM=$program PROFILE=quiet WORLDS=5 SLURM_ARRAY_JOB_ID=4711 SLURM_ARRAY_TASK_ID=$((nth + 1)) SLURM_ARRAY_TASK_MIN=1 \
        SLURM_ARRAY_TASK_COUNT=2 SLURM_CPUS_PER_TASK=1 sh "$source/packaging/fleet/slurm.sh" >"$work/slurm-$nth" || complain "slurm.sh fails"
    PATH=$(dirname "$program"):$PATH PROFILE=quiet WORLDS=5 SHARDS=2 BUDGET=1m JOBS=1 JOB_NAME=terrarium-fuzz-29432160 \
        JOB_COMPLETION_INDEX=$nth sh "$work/pod.sh" >"$work/pod-$nth" || complain "the pod of kubernetes.yaml fails"
done
merge 0 '^fuzz --profile quiet: 5 worlds, 0 findings' "$work/slurm-0" "$work/slurm-1"
merge 0 '^fuzz --profile quiet: 5 worlds, 0 findings' "$work/pod-0" "$work/pod-1"
grep -q '"first":471100000001,"last":471100000005,"shard":1,"shards":2,' "$work/slurm-1" || complain "slurm.sh: other seeds"
grep -q '"first":20439000000001,"last":20439000000005,"shard":1,"shards":2,' "$work/pod-1" || complain "kubernetes.yaml: other seeds"

# A task that cannot search fails.
export SLURM_ARRAY_JOB_ID=1 SLURM_ARRAY_TASK_ID=0 SLURM_ARRAY_TASK_MIN=0 SLURM_ARRAY_TASK_COUNT=1
expect_output 2 nonsense env TERRARIUM="$program" PROFILE=nonsense sh "$source/packaging/fleet/slurm.sh"
expect_output 127 absent env TERRARIUM="$work/absent" sh "$source/packaging/fleet/slurm.sh"
export PROFILE=all WORLDS=5 SHARDS=1 BUDGET=1m JOBS=1 JOB_NAME=terrarium-fuzz-29432160 JOB_COMPLETION_INDEX=0
expect_output 2 nonsense env PATH="$(dirname "$program"):$PATH" PROFILE=nonsense sh "$work/pod.sh"
expect_output 127 terrarium env PATH="$work" /bin/sh "$work/pod.sh"
# After SIGTERM, it waits for the program.
cat >"$work/cancels" <<'END'
#!/bin/sh
kill $PPID
echo summary
exit 130
END
chmod +x "$work/cancels"
expect_output 130 summary env TERRARIUM="$work/cancels" sh "$source/packaging/fleet/slurm.sh"
# The pod's shell passes SIGTERM on.
mkdir "$work/bin"
cat >"$work/bin/terrarium" <<'END'
#!/bin/sh
trap 'echo summary; exit 130' TERM
for _ in $(seq 600); do # until the shell has its trap
    ! grep -q '^SigCgt:.*[4-7c-f]...$' /proc/$PPID/status || break
    sleep 0.05
done
kill $PPID
for _ in $(seq 600); do sleep 0.05; done
END
chmod +x "$work/bin/terrarium"
expect_output 143 summary env PATH="$work/bin:$PATH" sh "$work/pod.sh"
exit $failed
