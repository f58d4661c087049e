#!/usr/bin/env bash
# Usage: checksum_system_headers.sh OUTPUT PATH…
#
# Writes to OUTPUT a checksum of the names, sizes and times of the files under the paths, but only if the checksum has
# changed. The precompiled headers depend on OUTPUT, so Ninja rebuilds them after a system package has been upgraded.
# Ninja cannot notice the upgrade by itself, because installed files keep the time at which the package was made.
set -euo pipefail
checksum=$(find -H "${@:2}" -type f -printf '%p %s %T@\n' | cksum)
[[ -f $1 && $(<"$1") == "$checksum" ]] || echo "$checksum" >"$1"
