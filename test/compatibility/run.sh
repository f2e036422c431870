#!/usr/bin/env bash
# Builds releases and compares their behavior (main.ts).
#
#   run.sh OLD [NEW] [--only SCENARIO]    two commits; NEW defaults to this tree
#
# Exit codes: 0 passed, 1 failed, 77 skipped, because a shallow clone has no old release.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

builds=()
while [ $# -gt 0 ] && [ "$1" != --only ]; do
  release=$1
  shift
  git -C "$root" cat-file -e "$release^{commit}" 2> /dev/null || { echo "SKIPPED: this clone lacks $release" >&2 && exit 77; }
  build=$work/${#builds[@]}
  mkdir "$build"
  git -C "$root" archive "$release" | tar -x -C "$build"
  # `npm ci` builds the release, which is much faster without its tests and type checks.
  sed -i.orig -E 's|"build": "tsc -b[^&]*|"build": "tsc -b --noCheck packages/*/tsconfig.json |' "$build/package.json"
  (cd "$build" && npm ci --loglevel error --no-audit --no-fund)
  builds+=("$build")
done
node "$root/dist/test/compatibility/main.js" "${builds[@]}" "$@"
