#!/usr/bin/env bash
# Runs a command with another Node.js version first on the PATH.
#
#   with-node.sh VERSION COMMAND...    VERSION is a release line such as 24 or 20.19, `lts` for the newest LTS, or `latest`
#
# Exits with the command's code, or with 77 and a line that says "SKIPPED:" if that version is not available.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=test/install/node-versions.sh
source "$root/test/install/node-versions.sh"
trap 'rm -rf "$work"' EXIT

[ "$(uname)" = Linux ] || skip 'other Node.js versions are installed only on Linux'
expect_registry
if [ "$1" = lts ]; then
  # Only the binary says whether a release is an LTS, so go back from the newest one.
  newest=$(npm view "node-linux-$(node -p process.arch)" version)
  for ((major = ${newest%%.*}; ; major--)); do
    with_node "$major"
    lts_name=$(node -p 'process.release.lts ?? ""')
    [ -z "$lts_name" ] || break
  done
else
  with_node "$1"
fi
echo "Node.js $(node -p process.versions.node)"
"${@:2}"
