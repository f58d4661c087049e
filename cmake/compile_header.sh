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

# -M only lists the included files, in Make's syntax. Their paths are made relative to be the same in every clone.
"$@" -M -MF "$output.includes" -Wno-unused-command-line-argument
root=${BASH_SOURCE[0]%/cmake/compile_header.sh}
sed -e '1s/^[^:]*://' -e 's/\\$//' "$output.includes" |
  xargs realpath --relative-to=. --relative-base="$root" |
  xargs -d '\n' b2sum >"$output.checksums"

# ccache's own key leaves out comments and macro definitions, but a precompiled header depends on them. The checksums
# are therefore added to the key. ccache caches a precompiled header only if CCACHE_SLOPPINESS relaxes two checks.
# pch_defines is safe because of the checksums, and time_macros is safe because no header uses __DATE__ or __TIME__.
export CCACHE_EXTRAFILES=$output.checksums CCACHE_SLOPPINESS=pch_defines,time_macros
export CCACHE_IGNOREOPTIONS='-Xclang=-isysroot*' # This option's folder differs between clones.
"${launcher[@]}" "$@"

# The output gets the time at which this script started, so that Ninja rebuilds it if a header was saved meanwhile.
touch -r "$output.started" "$output"
