#!/usr/bin/env bash
# Installs Jackdaw from its tarball, runs the example from docs/build/queues.md, runs the queue test from docs/build/testing.md
# under Jest and Vitest, and compiles a program against the library's types.
#
# Exit codes: 0 all passed, 1 something failed, 77 skipped, with a line that says "SKIPPED:" and why.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=test/install/node-versions.sh
source "$root/test/install/node-versions.sh"
trap 'rm -rf "$work"' EXIT

expect_registry
name=$(cd "$root" && npm pack --silent --ignore-scripts --pack-destination "$work") || { echo "$name" && exit 1; }
mkdir "$work/project"
cd "$work/project"
echo '{ "private": true }' > package.json
npm install --silent --no-audit --no-fund --ignore-scripts "$work/$name" \
  @types/node@26 ts5@npm:typescript@5.9 ts7@npm:typescript@7 jest@30.5.2 vitest@5.1.2
cp "$root/test/install/queue-example.mjs" .

node queue-example.mjs "$root/docs/build/queues.md"
echo "ok    the examples run, SIGTERM stops the worker, and import and require work"

node "$root/test/install/examples.mjs" "$work/examples"
cp "$work/examples/job queues/mail.test.js" .
# These fake every timer that the runner can. Jest does so before the library is loaded.
echo 'jest.useFakeTimers({ now: 0 });' | cat - mail.test.js > jest-fake.test.js
echo 'beforeEach(() => void vi.useFakeTimers({ now: 0 })); afterEach(() => void vi.useRealTimers());' |
  cat - mail.test.js > vitest-fake.test.js
npx jest --runInBand --silent mail.test.js jest-fake.test.js
npx vitest run --globals --reporter=dot mail.test.js vitest-fake.test.js
echo 'ok    the queue test passes under Jest and Vitest, with and without fake timers'

for extension in ts mts cts; do cp "$root/test/install/queue-types.ts" "types.$extension"; done
# compiles TYPESCRIPT MODULE RESOLUTION FILE…
compiles() {
  node "node_modules/$1/bin/tsc" --noEmit --strict --target es2022 --types node --module "$2" --moduleResolution "$3" "${@:4}"
}
compiles ts5 commonjs node10 types.ts
for typescript in ts5 ts7; do
  compiles $typescript esnext bundler types.ts
  for resolution in node16 nodenext; do compiles $typescript $resolution $resolution types.mts types.cts; done
done
echo 'ok    the types compile with TypeScript 5 and 7 and every moduleResolution'
