/** Tests that a listener's security settings take effect, or are rejected. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { alterConfigs, Cluster } from '@jackdaw/client';
import { ConfigView } from '@jackdaw/metadata';
import { ListenerSettings } from '../../../src/core/security/listener-settings.ts';
import { readTlsIdentity } from '../../../src/core/security/tls-identity.ts';
import { certificateOf, loopback, startSecured, tlsSettings } from './secured-brokers.ts';

test('a dynamic TLS setting that would not be applied is rejected', async (context) => {
  const { broker, bootstrapServers } = await startSecured(context, {
    listeners: 'PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0',
    ...tlsSettings(),
  });
  const cluster = await Cluster.connect({ bootstrapServers });
  context.after(() => cluster.close());
  for (const [key, value, expected] of [
    ['listener.name.ssl.ssl.client.auth', 'required', /is read only at startup/],
    ['listener.name.ssl.ssl.endpoint.identification.algorithm', 'https', /is read only at startup/],
    ['listener.name.ssl.ssl.cipher.suites', 'TLS_AES_256_GCM_SHA348', /none of these cipher suites/],
    ['listener.name.ssl.ssl.enabled.protocols', 'TLSv1.4', /must include TLSv1.2 or TLSv1.3/],
    ['listener.name.SSL.ssl.enabled.protocols', 'TLSv1.3', /would have no effect/],
    ['ssl.enabled.protocols', 'TLSv1.3', /would have no effect/],
  ] as const) {
    const resource = { type: 'broker', name: String(broker.nodeId) } as const;
    assert.match(String((await alterConfigs(cluster, resource, [{ operation: 'set', key, value }])).error), expected);
  }
});

test("a listener's own key and trust store files override the broker's inline ones", (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-overrides-'));
  context.after(() => rmSync(directory, { recursive: true }));
  const own = certificateOf('own', loopback);
  const [keys, trust] = [join(directory, 'keys.pem'), join(directory, 'trust.pem')];
  writeFileSync(keys, own.key + own.certificate);
  writeFileSync(trust, own.certificate);
  const files = { 'listener.name.admin.ssl.keystore.location': keys, 'listener.name.admin.ssl.truststore.location': trust };
  const view = new ConfigView(new Map(Object.entries({ ...tlsSettings(), ...files })));
  const usesOwn = (listener: string): boolean[] => {
    const { entries, trusted } = readTlsIdentity(new ListenerSettings(view, listener));
    return [entries[0]?.chain[0], trusted?.[0]].map((one) => one?.subject === new X509Certificate(own.certificate).subject);
  };
  assert.deepEqual([...usesOwn('admin'), ...usesOwn('ssl')], [true, true, false, false]);
});
