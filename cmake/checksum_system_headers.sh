#!/usr/bin/env bash
# Usage: checksum_system_headers.sh OUTPUT PATH…
#
# Writes to OUTPUT a checksum of the names, sizes and times of the files under the paths, but only if the checksum has
# changed. The precompiled headers depend on OUTPUT, so Ninja rebuilds them after a system package has been upgraded.
# Ninja cannot notice the upgrade by itself. It rebuilds a file only if an input has a newer time than that file, and
# installed headers keep the old time at which their package was made.
set -euo pipefail
checksum=$(find -H "${@:2}" -type f -printf '%p %s %T@\n' | cksum)
[[ -f $1 && $(<"$1") == "$checksum" ]] || echo "$checksum" >"$1"
