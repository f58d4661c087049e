#!/usr/bin/env bash
# Usage: PARLEY_PRECOMPILED_HEADER=FILE check_header_is_current.sh COMMAND…
#
# Runs the compiler command, unless one of the headers in the precompiled header FILE was saved after FILE was made.
# That happens if someone edits a header during a build. The cache key would then cover the new text while the compiler
# used the old text, and the cache would keep returning that wrong result. Clang itself notices only a changed size,
# because FILE contains no modification times.
set -euo pipefail
while read -r header; do
  if [[ $header -nt $PARLEY_PRECOMPILED_HEADER ]]; then
    echo "error: $header was changed during the build; build again" >&2
    exit 1
  fi
done <"$PARLEY_PRECOMPILED_HEADER.inputs"
exec "$@"
