# shellcheck shell=bash disable=SC2034  # the other files use these variables
# Variables and helpers for all commands of ./dev. The working directory is always the root of the repository.

REPO_ROOT=$PWD
CPU_COUNT=$(nproc)
SIMULATOR_PROCESSES=$((CPU_COUNT < 64 ? CPU_COUNT : 64)) # parley_sim accepts at most 64.

heading() { printf '\n== %s\n' "$*"; }

# Reports a usage error or a missing prerequisite, and exits with code 2.
die() {
  printf 'dev: %s\n' "$*" >&2
  exit 2
}

# any_of WORD…: prints a regular expression that matches exactly these words.
any_of() {
  local IFS='|'
  echo "^($*)\$"
}

# npm_run SCRIPT [ARGUMENT…]: runs a script of web/package.json.
npm_run() { (cd web && npm run --silent "$1" -- "${@:2}"); }
