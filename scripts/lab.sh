# shellcheck shell=bash
# ./dev lab: builds and runs parley-lab.

help_lab() {
  cat <<'END'
Usage: ./dev lab [--port N] [--no-browser]
       ./dev lab --schedules N [--seed N] [--protocol NAME] [--threads N] [--json]
       ./dev lab COMMAND [ARGUMENT…]

Builds and runs parley-lab, which compares Raft with two simpler ways to replicate a chat (docs/lab/index.md).

The first form opens a page on which to step through failures. The second form simulates the protocols under N random
schedules of faults, and prints a table of the promises that each protocol breaks. The third form runs any command of
parley-lab: page, compare, search, replay, check-raft, serve or client. `./dev lab help COMMAND` explains a command.
END
}

dev_lab() {
  # ./dev has changed the working directory to the repository's root. parley-lab must run in the folder from which the
  # user started ./dev, so that relative paths in its arguments work.
  local callers_folder=$OLDPWD
  [[ ! ${1:-} =~ ^--(schedules|seed|protocol|threads|json|check)(=|$) ]] || set -- compare "$@"
  # Send the build's output to stderr and give the build no input, because stdout and stdin belong to parley-lab. For
  # example, the user may pipe commands into `./dev lab client`.
  { require_packages build && build_targets release parley-lab; } >&2 </dev/null || exit
  cd "$callers_folder" || exit
  exec "$REPO_ROOT/build/release/parley-lab" "$@"
}
