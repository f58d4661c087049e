#!/usr/bin/env bash
# Usage: PARLEY_PRECOMPILED_HEADER=FILE check_header_is_current.sh COMMAND…
#
# ccache runs the compiler through this script. COMMAND is a compiler command that creates or uses the precompiled
# header FILE. After running COMMAND, the script compares the source headers of FILE with their checksums in
# FILE.checksums, and fails if one differs. That happens if someone saves a source header during a build. ccache may
# then have computed its cache key from one version of that header, while the compiler read another. The failure keeps
# ccache from storing the compiler's output under the wrong key. GCC itself does not check the source headers, and Clang
# notices only a change in their size, because FILE contains no modification times.
set -euo pipefail
"$@"
if ! b2sum --check --quiet "$PARLEY_PRECOMPILED_HEADER.checksums" >&2; then
  echo 'error: this header has changed since it was precompiled; build again, and touch it if the error persists' >&2
  exit 1
fi
