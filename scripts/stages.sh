# shellcheck shell=bash
# Runs a list of stages for ./dev test or ./dev lint, and prints a table of their times and results.
#
# A stage is a string "NAME | BUDGET | COMMAND". The budget is a target in minutes, for two cores and an empty compiler
# cache. A stage that exceeds its budget is marked in the table, but does not fail.
#
# If a stage with "install" or "build" in its name fails, the remaining stages are skipped. After any other failure they
# still run. A stage without a command adds a row to the table with the time since the last build.
#
# `set -e` has no effect inside a stage, so a command with several steps must join them with &&.

# run_stage LOG COMMAND: runs the command. Unless the output is a terminal, it is also written to LOG, which is renamed
# to LOG.failed if the command fails. .ci/run prints those files at its end.
run_stage() {
  local log=$1 command=$2 code=0
  if [[ -t 1 ]]; then
    ($command)
    return
  fi
  ($command) 2>&1 | tee "$log" || code=$?
  ((code == 0)) || mv "$log" "$log.failed"
  return "$code"
}

# stage_row NAME SECONDS BUDGET
stage_row() { printf '%-22s %5d.%d min %4d min' "$1" $(($2 / 60)) $(($2 % 60 / 6)) "$3"; }

# run_stages LOG_FOLDER STAGE…: runs the stages in order, with their logs in build/stages/LOG_FOLDER. Fails if any
# stage failed.
run_stages() {
  local logs=build/stages/$1
  shift
  rm -rf "$logs"
  mkdir -p "$logs"
  local stage name budget command started seconds code result
  local rows=() failed=0 skipping=0 total_seconds=0 total_budget=0 seconds_since_build=0
  for stage; do
    IFS='|' read -r name budget command <<<"$stage"
    name=${name%"${name##*[! ]}"} # without trailing spaces
    budget=${budget// /}
    if [[ -z $command ]]; then
      ((skipping)) || rows+=("$(stage_row "$name" "$seconds_since_build" "$budget")")
      continue
    fi
    total_budget=$((total_budget + budget))
    if ((skipping)); then
      rows+=("$(printf '%-22s %11s %4d min  not run' "$name" - "$budget")")
      continue
    fi

    heading "$name"
    started=$SECONDS code=0
    run_stage "$logs/${name//[^a-z]/_}" "$command" || code=$?
    seconds=$((SECONDS - started))
    total_seconds=$((total_seconds + seconds))
    seconds_since_build=$((seconds_since_build + seconds))
    [[ $name != *build* ]] || seconds_since_build=0

    result=ok
    ((seconds <= budget * 60)) || result='ok, over budget'
    if ((code != 0)); then
      result="FAILED ($code)" failed=1
      [[ $name != *build* && $name != *install* ]] || skipping=1
    fi
    rows+=("$(stage_row "$name" "$seconds" "$budget")  $result")
  done
  heading 'stages: time taken, budget'
  printf '%s\n' "${rows[@]}" "$(stage_row total "$total_seconds" "$total_budget")"
  return "$failed"
}
