/** Tests which client properties of a mirror's source are stored in the cluster, whose brokers cannot read local files. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { keptProperties } from '../../src/mirror/source-properties.ts';

test('PEM files are inlined, and properties that a mirror does not use are dropped', (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-source-'));
  context.after(() => rmSync(directory, { recursive: true }));
  const [certificate, key] = ['client.pem', 'client.key'].map((name) => join(directory, name));
  assert.ok(certificate !== undefined && key !== undefined);
  writeFileSync(certificate, 'a certificate\n');
  writeFileSync(key, 'a key\n');
  const given = {
    'bootstrap.servers': 'kafka-1:9093',
    'security.protocol': 'SSL',
    'ssl.certificate.location': certificate,
    'ssl.key.location': key,
    'ssl.key.password': 'secret',
    'group.id': 'billing',
  };
  assert.deepEqual(Object.fromEntries(keptProperties(new Map(Object.entries(given)))), {
    'bootstrap.servers': 'kafka-1:9093',
    'security.protocol': 'SSL',
    'ssl.key.password': 'secret',
    'ssl.keystore.certificate.chain': 'a certificate\n',
    'ssl.keystore.key': 'a key\n',
  });
  const missing = new Map([['ssl.key.location', join(directory, 'none.key')]]);
  assert.throws(() => keptProperties(missing), /ssl\.key\.location: .*none\.key/);
});
