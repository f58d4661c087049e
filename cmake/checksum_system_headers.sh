#!/usr/bin/env bash
# Usage: checksum_system_headers.sh OUTPUT PATH…
#
# Writes a checksum of the names, sizes and times of the files under the paths, unless OUTPUT already contains it. Ninja
# cannot notice an upgraded package by itself, because installed files keep the time at which the package was made.
set -euo pipefail
checksum=$(find -H "${@:2}" -type f -printf '%p %s %T@\n' | cksum)
[[ -f $1 && $(<"$1") == "$checksum" ]] || echo "$checksum" >"$1"
