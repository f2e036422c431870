#!/usr/bin/env bash
# Installs @jackdaw/queue from its tarball into a project without the broker, and checks its size. Then it compiles a service with
# strict TypeScript, as an ES module and as CommonJS, and runs both against a broker from the checkout.
#
# Exit codes: 0 all passed, 1 something failed, 77 skipped, with a line that says "SKIPPED:" and why.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=test/install/node-versions.sh
source "$root/test/install/node-versions.sh"
trap 'rm -rf "$work"' EXIT

expect_registry
name=$(cd "$root" && npm run --silent pack:queue -- --silent --pack-destination "$work") || { echo "$name" && exit 1; }
mkdir "$work/project"
cd "$work/project"
echo '{ "private": true }' > package.json
npm install --silent --no-audit --no-fund --ignore-scripts "$work/$name"
kib=$(du -sk node_modules | cut -f1)
((kib * 1024 <= 3000000)) || { echo "the library takes $kib KiB with its dependencies, and the limit is 3 MB" && exit 1; }
echo "ok    the library takes $kib KiB with its dependencies"

npm install --silent --no-audit --no-fund --ignore-scripts @types/node@26 ts5@npm:typescript@5.9 ts7@npm:typescript@7
for extension in ts mts cts; do cp "$root/test/install/queue-service.ts" "service.$extension"; done
# compile TYPESCRIPT MODULE RESOLUTION ARGUMENT…
compile() {
  node "node_modules/$1/bin/tsc" --strict --exactOptionalPropertyTypes --noUncheckedIndexedAccess --target es2022 --types node \
    --module "$2" --moduleResolution "$3" "${@:4}"
}
compile ts5 commonjs node10 --noEmit service.ts
for typescript in ts5 ts7; do
  compile $typescript esnext bundler --noEmit service.ts
  compile $typescript nodenext nodenext service.mts service.cts
done
echo 'ok    the service compiles with TypeScript 5 and 7'

node - "$root" <<'JS'
const { startCluster } = require('node:module').createRequire(`${process.argv[2]}/`)('jackdaw/testing');
const run = require('node:util').promisify(require('node:child_process').execFile);
startCluster().then(async (cluster) => {
  for (const file of ['service.mjs', 'service.cjs']) {
    const { stdout, stderr } = await run(process.execPath, [file, cluster.bootstrapServers, file], { timeout: 60_000 });
    require('node:assert/strict').equal(stdout + stderr, 'done\n');
  }
  await cluster.stop();
});
JS
echo "ok    the service adds and runs jobs as an ES module and as CommonJS"
