/** Tests how the open file limit is found on a system without /proc. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';

const needsShell = { skip: process.platform === 'win32' && 'needs a POSIX shell' };

test('the shell reports the open file limit of the process', needsShell, () => {
  const module = new URL('../../../src/runtime/platform/descriptors.js', import.meta.url).href;
  const program = `import(${JSON.stringify(module)}).then((found) => console.log(String(found.descriptorLimitFromShell())))`;
  const args = ['-c', 'ulimit -n 200 && exec "$0" -e "$1"', process.execPath, program];
  assert.equal(execFileSync('sh', args, { encoding: 'utf8' }), '200\n');
});
