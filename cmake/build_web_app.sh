#!/usr/bin/env bash
# Builds the web app from web/ into build/web/dist, unless that folder is already up to date. All CMake
# presets share that folder, so a lock lets only one build run at a time.
#
# With the arguments `lab OUT`, builds the lab's page from web/lab into the folder OUT instead. With the argument
# `packages`, only installs the npm packages.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
dist=build/web/dist
mkdir -p build/web
exec 9>build/web/lock
flock 9

# `npm ci` deletes node_modules and installs everything again, so run it only if package-lock.json has changed.
if [[ ! -f web/node_modules/.package-lock.json || web/package-lock.json -nt web/node_modules/.package-lock.json ]]; then
  (cd web && npm ci --no-audit --no-fund --loglevel=error)
  touch web/node_modules/.package-lock.json
fi
[[ ${1-} != packages ]] || exit 0
if [[ ${1-} == lab ]]; then
  cd web && exec npm run --silent build:lab -- --outDir "$2"
fi
newer=$([[ -f build/web/built ]] && find web proto/parley/v1 \( -name node_modules -o -path web/src/gen -o -path web/e2e -o -path web/e2e-node -o -path web/test -o -path web/lab \) -prune \
  -o -type f -newer build/web/built -print -quit || echo all)
[[ -n $newer || ! -f $dist/index.html ]] || exit 0
# The modification time of build/web/built records when the last successful build began. Using the start time ensures
# that a source file which is changed during the build triggers another build.
touch build/web/building
(cd web && npm run --silent build) >build/web/build.log 2>&1 || { cat build/web/build.log; exit 1; }
mv build/web/building build/web/built
