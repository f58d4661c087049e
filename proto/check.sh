#!/usr/bin/env bash
# Checks the .proto files with buf: their style and comments, their formatting, and their compatibility with
# earlier releases. Runs all three checks, and exits with 1 if any of them fails. The rules are in buf.yaml.
#
# Each tests/released/VERSION.binpb.gz describes one release, so the check needs no git history.
# To add such a file for a new release, run this at the release's commit:
#
#   build/buf/node_modules/.bin/buf build proto --exclude-source-info -o tests/released/VERSION.binpb.gz
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

tools=build/buf
buf=$tools/node_modules/.bin/buf

# Installs the pinned buf unless it is already there. It goes into build/, because the build treats everything
# under proto/ as a source.
install_buf() {
  if [[ -x $buf ]] && cmp -s proto/package-lock.json "$tools/package-lock.json"; then return; fi
  mkdir -p "$tools"
  cp proto/.npmrc proto/package.json proto/package-lock.json "$tools"
  rm -rf "$tools/node_modules" # If npm fails, the next run must not mistake an older buf for the pinned one.
  (cd "$tools" && npm ci --ignore-scripts --loglevel=error >/dev/null)
}

exit_code=0
fail() {
  echo "$1" >&2
  exit_code=1
}

install_buf

"$buf" lint proto ||
  fail "buf lint failed. The rules are in proto/buf.yaml."
"$buf" format proto --diff --exit-code ||
  fail "buf format failed. To fix the formatting, run: $buf format proto --write"
for release in tests/released/*.binpb.gz; do
  "$buf" breaking proto --against "$release" ||
    fail "buf breaking failed: the .proto files must stay compatible with $release."
done
exit "$exit_code"
