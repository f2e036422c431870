#!/usr/bin/env bash
# Installs @jackdaw/testing from its tarball, runs the examples from docs/build/testing.md, and compiles a program against its
# types.
#
# Exit codes: 0 all passed, 1 something failed, 77 skipped, with a line that says "SKIPPED:" and why.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=test/install/node-versions.sh
source "$root/test/install/node-versions.sh"
trap 'rm -rf "$work"' EXIT

# project NAME PACKAGE…: creates and enters a project with these packages. Install scripts are disabled, so nothing is compiled.
project() {
  mkdir -p "$work/$1"
  cd "$work/$1"
  [ -f package.json ] || echo '{ "private": true }' > package.json
  npm install --silent --no-audit --no-fund --ignore-scripts "${@:2}"
}

# quietly COMMAND…: prints the command's output only if it fails.
quietly() {
  "$@" > "$work/output" 2>&1 || { cat "$work/output" && return 1; }
}

expect_registry
name=$(cd "$root" && npm run --silent pack:testing -- --silent --pack-destination "$work") || { echo "$name" && exit 1; }
package=$work/$name
echo "ok    packed a tarball of $(du -k "$package" | cut -f1) KiB"
node "$root/test/install/examples.mjs" "$work"

project node-test-project "$package" kafkajs@2.2.4
cp "$work/node-test/"* "$work/authentication/"* "$work/delays and schedules/"* .
quietly node --test
grep -q 'pass 3$' "$work/output"
node -e "require('@jackdaw/testing').startCluster().then((cluster) => cluster.stop())"
echo "ok    the node:test examples pass, and both import and require work"

project vitest "$package" kafkajs@2.2.4 vitest@5.1.2
quietly npx vitest run
echo 'ok    the Vitest example passes'

project jest "$package" jest@30.5.2
quietly npx jest --detectOpenHandles
if grep -A 20 -E 'open handle|did not exit' "$work/output"; then exit 1; fi
echo 'ok    the Jest example passes with no open handles'

project types "$package" @types/node@26 ts5@npm:typescript@5.9 ts7@npm:typescript@7
for extension in ts mts cts; do cp "$root/test/install/types.ts" "types.$extension"; done
# compiles TYPESCRIPT MODULE RESOLUTION FILE…
compiles() {
  local options=(--noEmit --strict --target es2022 --types node --module "$2" --moduleResolution "$3")
  quietly node "node_modules/$1/bin/tsc" "${options[@]}" "${@:4}"
}
compiles ts5 commonjs node10 types.ts
for typescript in ts5 ts7; do
  compiles $typescript esnext bundler types.ts
  for resolution in node16 nodenext; do compiles $typescript $resolution $resolution types.mts types.cts; done
done
echo 'ok    the types compile with TypeScript 5 and 7 and every moduleResolution'
