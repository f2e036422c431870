/** Tests which lines of PEM text are comments. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { test } from 'node:test';
import { pemProblem } from '../src/key-store.ts';

function keyWithLineOfSlashes(): string {
  for (;;) {
    const pem = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
    if (/[^\n]\/\//.test(pem)) return pem.replace(/([^\n])\/\//, '$1\n//');
  }
}

test('a line of Base64 that starts with two slashes is not a comment, but a block behind them is', () => {
  const pem = keyWithLineOfSlashes();
  assert.equal(pemProblem(pem, 'PRIVATE KEY'), null);
  for (const marker of ['//', '// ', '# ', ';']) {
    assert.equal(pemProblem(pem.replaceAll(/^/gm, marker), 'PRIVATE KEY'), 'it has no complete private key');
  }
});
