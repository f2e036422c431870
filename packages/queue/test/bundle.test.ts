/** Tests the file that the installed package exports as `jackdaw/queue`. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../../../../', import.meta.url));

test('the bundle contains the client and the codecs, and no other part of the broker', () => {
  const bundle = readFileSync(new URL('../queue.cjs', import.meta.url), 'utf8');
  const folders = Array.from(
    bundle.matchAll(/^\/\/ (?:packages\/|node_modules\/)?(\S+?(?=\/))\S*\.[jt]s$/gm),
    ([, folder]) => folder,
  );
  assert.deepEqual(new Set(folders), new Set(['base', 'protocol', 'client', 'queue', 'codecs', 'fastest-levenshtein']));
});

test('import and require give the same classes, and load a single file besides the check that a clone is built', () => {
  const program = `import('jackdaw/queue').then(({ RejectJobError }) =>
    console.log(RejectJobError === require('jackdaw/queue').RejectJobError,
      Object.keys(require.cache).map((file) => path.basename(file)).join()))`;
  assert.equal(
    execFileSync(process.execPath, ['-e', program], { cwd: root, encoding: 'utf8', env: {} }),
    'true queue.cjs,freshness.js\n',
  );
});
