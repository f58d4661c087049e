#!/usr/bin/env bash
# Usage: compile_header.sh OUTPUT COMMAND…
#
# Runs the command that precompiles a header, and gives its output the time at which the command started. If a header is
# saved while the command runs, the next build then repeats the command. Otherwise Ninja would consider the output up to
# date, and the compiler would keep rejecting it.
set -euo pipefail
touch "$1.started"
"${@:2}"
touch -r "$1.started" "$1"
