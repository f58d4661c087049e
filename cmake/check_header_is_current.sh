#!/usr/bin/env bash
# Usage: PARLEY_PRECOMPILED_HEADER=FILE check_header_is_current.sh COMMAND…
#
# Runs a compiler command that creates or uses the precompiled header FILE. Then fails if a header from which FILE was
# built no longer matches FILE.checksums, which happens if someone saves that header during a build. The compiler may
# then have read a different version of the header than ccache used for its cache key. The failure keeps ccache from
# storing that wrong result. Clang itself notices only a change in a header's size, because FILE contains no
# modification times.
set -euo pipefail
"$@"
if ! b2sum --check --quiet "$PARLEY_PRECOMPILED_HEADER.checksums" >&2; then
  echo 'error: this header has changed since it was precompiled; build again, and touch it if the error persists' >&2
  exit 1
fi
