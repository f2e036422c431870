/** Tests the error for a certificate that Java accepts and OpenSSL does not. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { loadConfig } from '../../../src/load-config.ts';

function errorsOf(keyStore: string): string {
  const path = fileURLToPath(new URL(`../../../../test/core/security/testdata/${keyStore}`, import.meta.url));
  const loaded = loadConfig({ env: {}, sets: ['listeners=SSL://localhost:9092', `ssl.keystore.location=${path}`] });
  return loaded.ok ? '' : loaded.errors.join();
}

test('the error for a SHA-1 certificate names the cause and the remedy', () => {
  assert.match(errorsOf('sha1.pem'), /signed with SHA-1.*reissue it \(openssl x509 -sha256/);
});

test('a SHA-1 signature is also rejected on an intermediate CA, and with RSASSA-PSS', () => {
  assert.match(errorsOf('sha1-intermediate.pem'), /signed with SHA-1/);
  assert.match(errorsOf('sha1-pss.pem'), /signed with SHA-1/);
});

test('a chain whose only SHA-1 signature is that of its root CA is accepted', () => {
  assert.equal(errorsOf('sha1-root.pem'), '');
});
