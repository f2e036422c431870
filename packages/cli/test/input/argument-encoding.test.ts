/** Tests that an argument or a schema is never silently changed because it is not UTF-8. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { schemaText } from '../../src/input/valid-text.ts';

const program = fileURLToPath(new URL('../../../bin/jackdaw.js', import.meta.url));

function produce(bytes: string): string {
  const script = `"$0" "$1" produce --value "$(printf '${bytes}')"`;
  return spawnSync('sh', ['-c', script, process.execPath, program], { encoding: 'utf8' }).stderr;
}

test('invalid UTF-8 is rejected, but a real replacement character is not', { skip: process.platform !== 'linux' }, () => {
  assert.match(produce('caf\\351'), /argument 3 is not valid UTF-8/);
  assert.match(produce('\\357\\277\\275'), /no topic specified/);
});

test('an invalid byte in a schema is an error that names the line, unless it is in a comment', () => {
  const latin1 = (text: string): string => schemaText(Buffer.from(text, 'latin1'), 'a.proto');
  assert.throws(() => latin1('/* é\n */\noption a = "http://é";'), { message: /^a\.proto: line 3 is not valid UTF-8/ });
  assert.equal(latin1("// l'été\nmessage A {}"), "// l'\ufffdt\ufffd\nmessage A {}");
  assert.equal(schemaText(Buffer.from('"\ufffd€"'), 'a.avsc'), '"\ufffd€"');
  assert.equal(schemaText(Buffer.from('\ufeff"é"', 'utf16le'), 'a.avsc'), '"é"');
});
