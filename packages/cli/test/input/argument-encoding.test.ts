/** Tests that an argument or a schema is never silently changed because it is not UTF-8. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { decodeSchema } from '../../src/input/encoding.ts';

const program = fileURLToPath(new URL('../../../bin/jackdaw.js', import.meta.url));

function produce(bytes: string): string {
  const script = `"$0" "$1" produce --value "$(printf '${bytes}')"`;
  return spawnSync('sh', ['-c', script, process.execPath, program], { encoding: 'utf8' }).stderr;
}

test('invalid UTF-8 is rejected, but a real replacement character is not', { skip: process.platform !== 'linux' }, () => {
  assert.match(produce('caf\\351'), /argument 3 is not valid UTF-8/);
  assert.match(produce('\\357\\277\\275'), /no topic specified/);
});

test('a schema in a Windows code page is rejected', () => {
  assert.throws(() => decodeSchema(Buffer.from('"\u0080"', 'latin1')), /neither UTF-8 nor Latin-1, at byte 2/);
  assert.equal(decodeSchema(Buffer.from('"é"', 'latin1')), '"é"');
  assert.equal(decodeSchema(Buffer.from('"\u0080€"')), '"\u0080€"');
});
