/** Tests that secrets and JAAS files survive a byte-order mark, and that an invalid byte never changes a password. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigProviders, decodeText, parseJaasFile, secretIn } from '../../src/security/exports.ts';

const latin1 = (text: string): string => decodeText(Buffer.from(text, 'latin1'));

test('a secret has neither the byte-order mark nor the last line breaks of its file', () => {
  for (const encoding of ['utf8', 'utf16le'] as const)
    assert.equal(secretIn(decodeText(Buffer.from('\ufeffsésame\r\n', encoding))), 'sésame');
  for (const end of ['', '\r', '\n\n', '\r\n  \r\n']) assert.equal(secretIn(`a\nb ${end}`), 'a\nb ');
  assert.throws(() => secretIn(latin1('sésame')), { message: 'line 1 is not valid UTF-8; save the file as UTF-8' });
  assert.throws(() => secretIn(decodeText(Buffer.from('sesame', 'utf16le'))), /line 1 has a NUL byte/);
});

test('a JAAS file may have invalid bytes only in its comments', () => {
  const file = (password: string): string => latin1(`// é\n/* é\n*/ KafkaClient { M required password="${password}"; };`);
  assert.equal(parseJaasFile(file('a')).get('KafkaClient')?.[0]?.options.get('password'), 'a');
  assert.throws(() => parseJaasFile(file('//é')), /line 3 is not valid UTF-8/);
});

test('the file provider ignores an invalid byte in a comment, but not in a secret', () => {
  const providers = new ConfigProviders(new Map(), { env: {}, readFile: () => latin1('# é\npassword=a\n') });
  const entry = providers.resolve('${file:/secrets:password}');
  assert.equal(entry.ok && entry.value, 'a');
  const whole = providers.resolve('${file:/secrets}');
  assert.match(whole.ok ? '' : whole.error, /line 1 is not valid UTF-8/);
});
