#!/usr/bin/env bash
# Runs `drive` with many seeds, one in each task of a Slurm array, and merges the reports.
# Run it in a clone of Redoubt that all nodes share. It exits as `merge` does, or with 1 if only
# a log has a failure.
set -eu

if (($# < 3)); then
  echo "usage: $0 NEW_FOLDER NUMBER_OF_SEEDS STORE [OPTION_OF_DRIVE...]" >&2
  exit 3
fi
folder=$1 seeds=$2
shift 2

# The folder must be new, so that an old report cannot stand in for a task that never ran.
mkdir "$folder" || exit 3

shard="deno task drive --campaign --shard \$SLURM_ARRAY_TASK_ID/$seeds"
outputs="--results ${folder@Q} --out ${folder@Q}/runs"

# If a node dies, Slurm runs its task again, and the log keeps the output of both attempts.
# sbatch fails if any task does; `merge` then says why.
sbatch --wait --array="1-$seeds" --requeue --open-mode=append --output="$folder/%a.log" \
  --job-name=redoubt --wrap "$shard $outputs ${*@Q}" || true

deno task merge "$folder"

# An attempt that died may have seen a failure that the next attempt did not see.
if grep --with-filename '^  FAILED ' "$folder"/*.log; then exit 1; fi
