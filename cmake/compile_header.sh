#!/usr/bin/env bash
# Usage: compile_header.sh OUTPUT COMMAND…
#
# Runs the command that precompiles a header, and lists the project's headers that it has read in OUTPUT.inputs.
#
# The output gets the time at which the command started. A header that is saved while the command runs is then newer
# than the output, so check_header_is_current.sh rejects the output and the next build repeats the command.
set -euo pipefail
output=$1
touch "$output.started"
# ccache stores a precompiled header only with these two kinds of "sloppiness". They are harmless, because no header
# uses __DATE__ or __TIME__. The option -isysroot is left out of the cache key, because it differs between clones.
CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_IGNOREOPTIONS='-Xclang=-isysroot*' "${@:2}"
# In the compiler's dependency file, only system headers have absolute paths.
tr ' ' '\n' <"$output.d" | grep '^[^/].*\.h$' >"$output.inputs" || true
touch -r "$output.started" "$output"
