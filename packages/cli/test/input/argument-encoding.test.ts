/** Tests that an argument is never silently changed because it is not UTF-8. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const program = fileURLToPath(new URL('../../../bin/jackdaw.js', import.meta.url));

function produce(bytes: string): string {
  const script = `"$0" "$1" produce --value "$(printf '${bytes}')"`;
  return spawnSync('sh', ['-c', script, process.execPath, program], { encoding: 'utf8' }).stderr;
}

test('invalid UTF-8 is rejected, but a real replacement character is not', { skip: process.platform !== 'linux' }, () => {
  assert.match(produce('caf\\351'), /argument 3 is not valid UTF-8/);
  assert.match(produce('\\357\\277\\275'), /no topic specified/);
});
