/** Tests JAAS parsing and cipher suite names. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openSslCipher, protocolRange } from '../../src/security/ciphers.ts';
import { JaasError, parseJaasFile, parseJaasLine } from '../../src/security/jaas.ts';

test('inline JAAS configs are parsed, including quotes, comments and escapes', () => {
  const line = `org.apache.kafka.common.security.plain.PlainLoginModule required // the brokers
    username="admin" password='a"b\\'c' /* all */ user_admin="p=1;2" user_alice=plain;`;
  const { name, options } = parseJaasLine(line);
  assert.equal(name, 'org.apache.kafka.common.security.plain.PlainLoginModule');
  assert.deepEqual(
    [...options],
    [
      ['username', 'admin'],
      ['password', `a"b'c`],
      ['user_admin', 'p=1;2'],
      ['user_alice', 'plain'],
    ],
  );
});

test('a JAAS file is parsed into named sections', () => {
  const contexts = parseJaasFile(`KafkaServer { a.B required x="1"; c.D optional; };\nsasl_ssl.KafkaServer { a.B required; };`);
  assert.deepEqual([...contexts.keys()], ['KafkaServer', 'sasl_ssl.KafkaServer']);
  assert.equal(contexts.get('KafkaServer')?.length, 2);
});

test('a JAAS syntax error does not quote the input', () => {
  for (const text of [
    'a.B',
    'a.B required x',
    'a.B required x="geheim"',
    'a.B maybe;',
    'a.B required x="geheim',
    'a.B required; a.B required;',
    '',
  ]) {
    assert.throws(
      () => parseJaasLine(text),
      (error: Error) => error instanceof JaasError && !error.message.includes('geheim'),
      text,
    );
  }
});

test('protocols and cipher suites can have Java or OpenSSL names', () => {
  assert.deepEqual(protocolRange(['TLSv1.1', 'TLSv1.2']), { minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2' });
  assert.equal(protocolRange(['TLSv1', 'SSLv3']), null);
  const names = [
    ['TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384', 'ECDHE-RSA-AES256-GCM-SHA384'],
    ['TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256', 'ECDHE-ECDSA-CHACHA20-POLY1305'],
    ['TLS_RSA_WITH_AES_128_CBC_SHA', 'AES128-SHA'],
    ['TLS_AES_256_GCM_SHA384', 'TLS_AES_256_GCM_SHA384'],
    ['ecdhe-rsa-aes128-gcm-sha256', 'ECDHE-RSA-AES128-GCM-SHA256'],
    ['TLS_NOTHING_WITH_ROT13', null],
  ] as const;
  for (const [given, expected] of names) assert.equal(openSslCipher(given), expected, given);
});
