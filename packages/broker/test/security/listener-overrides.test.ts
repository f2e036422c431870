/** Tests that a listener's security settings take effect, or are rejected. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { alterConfigs, Cluster } from '@jackdaw/client';
import { ConfigView } from '@jackdaw/metadata';
import { ListenerSettings } from '../../src/security/listener-settings.ts';
import { readTlsIdentity } from '../../src/security/tls-identity.ts';
import { certificateOf, loopback, startSecured, tlsSettings } from './secured-brokers.ts';

test('a dynamic change of a key that listeners read only at startup is rejected', async (context) => {
  const { broker, bootstrapServers } = await startSecured(context, {
    listeners: 'PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0',
    ...tlsSettings(),
  });
  const cluster = await Cluster.connect({ bootstrapServers });
  context.after(() => cluster.close());
  for (const [name, value] of [
    ['ssl.client.auth', 'required'],
    ['ssl.endpoint.identification.algorithm', 'https'],
  ] as const) {
    const change = { operation: 'set', key: `listener.name.ssl.${name}`, value } as const;
    const { error } = await alterConfigs(cluster, { type: 'broker', name: String(broker.nodeId) }, [change]);
    assert.match(String(error), /is read only at startup/);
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
