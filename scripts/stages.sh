# shellcheck shell=bash
# Runs a list of stages for ./dev test or ./dev lint, and prints a table of their times and results.
#
# A stage is a string "NAME | BUDGET | COMMAND" or "NAME | BUDGET | COMMAND | TRACK". The budget is a target in minutes,
# for two cores and an empty compiler cache. A stage that exceeds its budget is marked in the table, but does not fail.
#
# The stages without a track run one after the other in the foreground. A track is a background job. Stages that have
# the same TRACK field run in the same job, in order. The job starts when the foreground reaches the first of those
# stages in the list. The job prints each stage's output when that stage ends. The track named "idle" has the lowest
# priority, so it uses only CPU time that the others leave.
#
# A stage whose last field is "after TRACK" runs in the foreground, but first waits until that track has ended. The
# track must start earlier in the list.
#
# If a foreground stage with "install" or "build" in its name fails, the later stages are skipped. After any other
# failure they still run.
#
# COMMAND is one function or program with its arguments. `set -e` has no effect inside a stage, so a function with
# several steps must join them with &&.

# stage_field STAGE NUMBER: prints a field of a stage, without the spaces around it.
stage_field() { awk -F ' *[|] *' -v number="$2" '{ print $number }' <<<"$1"; }

# stage_log LOG_FOLDER STAGE: prints the path of the stage's log.
stage_log() {
  local name
  name=$(stage_field "$2" 1)
  echo "$1/${name//[^a-z]/_}"
}

# children_cpu_seconds PID: prints the CPU time of the process's finished children, including their own children.
children_cpu_seconds() { awk -v hertz="$(getconf CLK_TCK)" '{ print int(($16 + $17) / hertz) }' "/proc/$1/stat"; }

# run_stage LOG_FOLDER STAGE: runs the stage's command, and writes its duration, CPU time and exit code to LOG.result,
# where LOG is the path that stage_log prints. Unless the output goes to a terminal, it is also copied to LOG. If the
# command fails, LOG is renamed to LOG.failed, which .ci/run prints at its end.
#
# The function runs in a subshell, so that the measured CPU time does not include stages that run in the background.
run_stage() (
  local log command started=$SECONDS code=0 pid=$BASHPID
  log=$(stage_log "$@")
  command=$(stage_field "$2" 3)
  heading "$(stage_field "$2" 1)"
  if [[ -t 1 ]]; then
    ($command) || code=$?
  else
    ($command) 2>&1 | tee "$log" || code=$?
    ((code == 0)) || mv "$log" "$log.failed"
  fi
  echo "$((SECONDS - started)) $(children_cpu_seconds "$pid") $code" >"$log.result"
  return "$code"
)

# run_track LOG_FOLDER TRACK STAGE…: the body of the background job named TRACK. Runs, in order, those of the given
# stages that name this job in their last field, and prints each stage's output when the stage ends.
run_track() {
  local logs=$1 track=$2 stage output
  [[ $track != idle ]] || renice -n 19 -p "$BASHPID" >/dev/null
  for stage in "${@:3}"; do
    [[ $(stage_field "$stage" 4) == "$track" ]] || continue
    output=$(run_stage "$logs" "$stage") || true
    printf '%s\n' "$output"
  done
}

# stage_row NAME SECONDS [CPU_SECONDS BUDGET RESULT]: prints one row of the table of results, with the times in minutes.
stage_row() {
  printf '%-22s %5d.%d min' "$1" $(($2 / 60)) $(($2 % 60 / 6))
  [[ $# == 2 ]] || printf ' %5d.%d min %4d min  %s' $(($3 / 60)) $(($3 % 60 / 6)) "$4" "$5"
  echo
}

# print_stage_results LOG_FOLDER STAGE…: prints a row for each stage. Fails if any stage failed or did not run.
print_stage_results() {
  local logs=$1 stage name budget file seconds cpu_seconds code result failed=0
  for stage in "${@:2}"; do
    name=$(stage_field "$stage" 1) budget=$(stage_field "$stage" 2) file=$(stage_log "$logs" "$stage").result
    if [[ ! -f $file ]]; then
      stage_row "$name" 0 0 "$budget" 'not run'
      failed=1
      continue
    fi
    read -r seconds cpu_seconds code <"$file"
    result=ok
    ((seconds <= budget * 60)) || result='ok, over budget'
    ((code == 0)) || result="FAILED ($code)" failed=1
    stage_row "$name" "$seconds" "$cpu_seconds" "$budget" "$result"
  done
  return "$failed"
}

# run_stages LOG_FOLDER STAGE…: runs the stages, with their logs in build/stages/LOG_FOLDER. Fails if any stage failed.
run_stages() (
  local logs=build/stages/$1 stage track started=$SECONDS built_at='' failed=0
  local -A track_pids=()
  shift
  rm -rf "$logs"
  mkdir -p "$logs"
  # Tracks are background jobs, which Ctrl-C does not reach, so this trap sends SIGINT to each track. Each track runs in
  # a process group of its own (`set -m` below), so that the signal reaches all of the track's processes.
  trap 'for track in "${!track_pids[@]}"; do kill -INT -- "-${track_pids[$track]}" 2>/dev/null || true; done; exit 130' INT TERM HUP
  for stage; do
    track=$(stage_field "$stage" 4)
    if [[ $track == 'after '* ]]; then
      heading "waiting for the stages of the track \"${track#after }\""
      wait "${track_pids[${track#after }]}"
      track=''
    fi
    if [[ -z $track ]]; then
      run_stage "$logs" "$stage" || [[ ! $(stage_field "$stage" 1) =~ build|install ]] || break
      [[ $(stage_field "$stage" 1) != 'build release' ]] || built_at=$SECONDS
    elif [[ -z ${track_pids[$track]:-} ]]; then
      set -m
      run_track "$logs" "$track" "$@" </dev/null 2>&1 &
      set +m
      track_pids[$track]=$!
    fi
  done
  [[ -z $(jobs -pr) ]] || heading 'waiting for the stages that run in the background'
  wait

  heading 'stages: time taken, CPU time, budget'
  print_stage_results "$logs" "$@" || failed=1
  [[ -z $built_at ]] || stage_row 'all since the build' $((SECONDS - built_at))
  stage_row total $((SECONDS - started))
  return "$failed"
)
