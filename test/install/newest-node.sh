#!/usr/bin/env bash
# A smoke test on the newest Node.js release, because Jackdaw uses private interfaces of Node
# (docs/decisions/0032-private-interfaces.md). Runs their tests, and round-trips a record through the bundle's brokers.
#
# Exit codes: 0 all passed, 1 something failed, 77 skipped, with a line that says "SKIPPED:" and why.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=test/install/node-versions.sh
source "$root/test/install/node-versions.sh"
# shellcheck source=test/install/dev-cluster.sh
source "$root/test/install/dev-cluster.sh"

[ "$(uname)" = Linux ] || skip 'other Node.js versions are installed only on Linux'
version=$(npm view --fetch-retries=0 --fetch-timeout=15000 "node-linux-$(node -p process.arch)" version 2> "$work/view.log") ||
  skip "cannot find the newest Node: $(head -n 1 "$work/view.log")"

# The download takes longer than the test, so keep the binary until the next release.
cache=${XDG_CACHE_HOME:-$HOME/.cache}/jackdaw/newest-node
if [ "$("$cache/node" -p process.versions.node 2> /dev/null)" != "$version" ]; then
  with_node "$version"
  node --version > /dev/null 2> "$work/run.log" || skip "Node $version cannot run here: $(head -n 1 "$work/run.log")"
  mkdir -p "$cache"
  cp "$work/node-$version/bin/node" "$cache/node.$$"
  mv "$cache/node.$$" "$cache/node"
fi
export PATH=$cache:$PATH

cd "$root"
node --test --test-force-exit --test-concurrency=2 --test-reporter=dot \
  packages/broker/dist/test/runtime/private-node-interfaces.test.js \
  packages/cli/dist/test/freshness.test.js \
  packages/cli/dist/test/heap/young-generation.test.js \
  packages/codecs/dist/test/gzip-inflater.test.js
echo "ok    Node $(node -p process.versions.node): the private interfaces are unchanged"

jackdaw=$root/packages/cli/bin/jackdaw.js
"$jackdaw" topic create --help > /dev/null
start_brokers
expect_round_trip
stop_brokers
jackdaw=
echo "ok    Node $(node -p process.versions.node): three brokers from the bundle serve a record"
