#!/usr/bin/env bash
# Installs Jackdaw from its tarball and from a git URL, then starts three brokers and round-trips a record. Also checks the error
# on a Node.js that is too old.
#
# Exit codes: 0 all passed, 1 something failed, 77 skipped, with a line that says "SKIPPED:" and why.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=test/install/node-versions.sh
source "$root/test/install/node-versions.sh"
# shellcheck source=test/install/dev-cluster.sh
source "$root/test/install/dev-cluster.sh"

# use WHAT: starts three brokers with the installed $jackdaw, and produces and consumes a record.
use() {
  local port
  start_brokers
  expect_round_trip
  use_lazy_parts "$port"
  stop_brokers
  echo "ok    $1: three brokers serve records, and all lazy modules load"
}

# use_lazy_parts PORT: exercises the lazily loaded modules, whose absence would go unnoticed at startup.
use_lazy_parts() {
  local port=$1 codec
  local -x JACKDAW_BOOTSTRAP_SERVER=127.0.0.1:$1
  "$jackdaw" -q topic create compressed --partitions 1 > /dev/null
  for codec in gzip snappy lz4 zstd; do seq 99 | "$jackdaw" -q produce compressed --compression $codec; done
  [ "$("$jackdaw" -q consume compressed --from-beginning --exit | wc -l)" = 396 ]
  "$jackdaw" doctor > doctor.log
  if grep -r 'Reinstall Jackdaw' doctor.log data --include='*.log'; then return 1; fi
  node "$root/test/install/lazy-parts.mjs" "http://127.0.0.1:$((port + 6))" "http://127.0.0.1:$((port + 9))"
}

# expect_declarations DIRECTORY: the installed package has the type declarations that queue.sh and testing.sh compile against.
expect_declarations() {
  local name
  for name in queue testing; do
    [ -s "$1/packages/$name/dist/types/index.d.ts" ]
    diff -r "$root/packages/$name/dist/types" "$1/packages/$name/dist/types"
  done
}

# A broker's heap must be able to take about half of the memory.
expect_heap_to_fit_memory() {
  node -e '
    const memory = Math.min(require("node:os").totalmem(), process.constrainedMemory() || Infinity);
    require(process.argv[1]).fitHeapLimit(memory);
    const heap = require("node:v8").getHeapStatistics().heap_size_limit;
    require("node:assert").ok(heap >= 0.4 * memory, `a heap of ${heap} with ${memory} bytes`);
    console.log(`ok    Node ${process.versions.node} has a heap of ${heap / 2 ** 20} MiB`);
  ' "$(dirname "$(realpath "$jackdaw")")/heap-limit.js"
}

# expect_old_node_rejected VERSION: the launcher must explain the problem before it loads code that this version cannot run.
expect_old_node_rejected() (
  with_node "$1"
  if "$jackdaw" --version 2> "$work/old-node.log"; then return 1; fi
  grep "^error: OLD_NODE: jackdaw needs Node.js 26.* or newer, and this is $1\." "$work/old-node.log" > /dev/null ||
    { cat "$work/old-node.log" && return 1; }
  echo "ok    Node.js $1 is rejected with a clear error"
)

# A broker and `doctor` must both report a missing dependency.
expect_missing_dependency_reported() {
  rm -r "$work/from-git/lib/node_modules/jackdaw/node_modules"
  rm -rf "$work/data"
  "$jackdaw" dev up --detach --brokers 1 --data-dir "$work/data" --port $((20000 + RANDOM % 500 * 20)) > /dev/null 2>&1
  { "$jackdaw" doctor -b 127.0.0.1:1 || true; } > "$work/doctor.log" 2>&1
  "$jackdaw" dev down --data-dir "$work/data" > /dev/null 2>&1
  grep -q "@node-rs/crc32 is missing" "$work/doctor.log"
  grep -rq "@node-rs/crc32 is missing" "$work/data"
  echo 'ok    missing dependencies are reported at startup and by doctor'
}

expect_registry
cd "$root"
name=$(npm pack --silent --ignore-scripts --pack-destination "$work" 2> "$work/pack.log") ||
  skip "npm cannot pack: $(tail -n 1 "$work/pack.log")"
package=$work/$name
echo "ok    packed a tarball of $(du -k "$package" | cut -f1) KiB"

mkdir "$work/from-file"
npm install --silent --no-audit --no-fund --global --prefix "$work/from-file" "$package"
jackdaw=$work/from-file/bin/jackdaw
use 'npm install -g PACKAGE-FILE'
expect_declarations "$work/from-file/lib/node_modules/jackdaw"
expect_heap_to_fit_memory
for version in 20 24 26.0; do expect_old_node_rejected $version; done

# Install the committed tree. npm cannot clone from a shallow repository.
git clone --quiet "file://$root" "$work/repository" 2> "$work/clone.log" ||
  skip "cannot clone the repository: $(tail -n 1 "$work/clone.log")"
began=$SECONDS
npm install --silent --no-audit --no-fund --global --prefix "$work/from-git" "git+file://$work/repository"
jackdaw=$work/from-git/bin/jackdaw
use "npm install -g git+file://…, after $((SECONDS - began)) s"
expect_declarations "$work/from-git/lib/node_modules/jackdaw"
expect_missing_dependency_reported
for source in "$package" "git+file://$work/repository"; do
  cd "$(mktemp -d "$work/project-XXXX")"
  echo '{ "private": true }' > package.json
  npm install --silent --no-audit --no-fund "$source"
  npx --no jackdaw --version > /dev/null
  node --input-type=module -e "import { startCluster } from 'jackdaw/testing'; await (await startCluster()).stop();"
  expect_declarations node_modules/jackdaw
  echo "ok    npm install ${source##*/}: npx jackdaw and import 'jackdaw/testing' work, and the types are included"
done
