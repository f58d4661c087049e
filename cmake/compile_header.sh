#!/usr/bin/env bash
# Usage: compile_header.sh OUTPUT LAUNCHER… -- COMPILER ARGUMENT…
#
# Precompiles a header into the file OUTPUT, and writes the checksums of the headers that it includes to
# OUTPUT.checksums.
set -euo pipefail
output=$1
shift
launcher=()
while [[ $1 != -- ]]; do
  launcher+=("$1")
  shift
done
shift
touch "$output.started"

# With -M, the compiler only lists the included files, in Make's syntax. realpath makes their paths relative, so that
# the paths are the same in every clone.
"$@" -M -MF "$output.includes" -Wno-unused-command-line-argument
root=${BASH_SOURCE[0]%/cmake/compile_header.sh}
sed -e '1s/^[^:]*://' -e 's/\\$//' "$output.includes" |
  xargs realpath --relative-to=. --relative-base="$root" |
  xargs -d '\n' b2sum >"$output.checksums"

# ccache's own key leaves out comments and macro definitions, but a precompiled header depends on them. The checksums
# are therefore added to the key. ccache caches a precompiled header only if CCACHE_SLOPPINESS relaxes two checks.
# pch_defines is safe because of the checksums, and time_macros is safe because no header uses __DATE__ or __TIME__.
export CCACHE_EXTRAFILES=$output.checksums CCACHE_SLOPPINESS=pch_defines,time_macros
"${launcher[@]}" "$@"

# Set the output's modification time to the time at which this script started. A header that was saved while the script
# ran is then newer than the output, so Ninja rebuilds the output.
touch -r "$output.started" "$output"
