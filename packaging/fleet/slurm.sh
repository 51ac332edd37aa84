#!/bin/sh
#SBATCH --job-name=terrarium-fuzz
#SBATCH --array=0-39
#SBATCH --cpus-per-task=4
#SBATCH --mem=4G
#SBATCH --time=08:30:00
#SBATCH --output=fuzz-%A-%a.jsonl
# Runs the fuzzer on a Slurm cluster, as a job array whose tasks divide one range of seeds among them. packaging/fleet/README.md
# explains how to submit it and how to read the results. You can set PROFILE, BUDGET and WORLDS (the total number of runs)
# in the environment. The arguments of this script, such as a scenario file and --program, go to `sim fuzz`.
set -u
trap : TERM # a cancelled task must last until `sim fuzz` has printed its summary
first=$((SLURM_ARRAY_JOB_ID * 100000000 + 1))
last=$((first + ${WORLDS:-100000000} - 1))
"${TERRARIUM:-terrarium}" sim fuzz --profile "${PROFILE:-all}" --seeds "$first..$last" \
    --shard "$((SLURM_ARRAY_TASK_ID - SLURM_ARRAY_TASK_MIN))/$SLURM_ARRAY_TASK_COUNT" \
    --budget "${BUDGET:-8h}" --jobs "${SLURM_CPUS_PER_TASK:-1}" --json --quiet "$@"
code=$?
# A finding is a result. The task fails if its input is invalid, or if the program cannot start or is killed.
if [ $code = 2 ] || [ $code -ge 126 ]; then exit $code; fi
