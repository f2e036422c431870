/** Tests that dynamic secret configs may reference only the providers that the broker's static config declares. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { alterConfigs, Cluster, describeConfigs } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import { authority, certificateOf, loopback, startSecured, tlsSettings } from './secured-brokers.ts';

const provider = 'org.apache.kafka.common.config.provider.DirectoryConfigProvider';

test('a certificate can be set by reference only through a declared provider', async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-references-'));
  context.after(() => rmSync(directory, { recursive: true, force: true }));
  const next = certificateOf('broker', [...loopback, 'next.example']);
  writeFileSync(join(directory, 'key'), next.key);
  writeFileSync(join(directory, 'chain'), next.certificate);
  writeFileSync(join(directory, 'other'), 'hunter2');
  const place = directory.replaceAll('\\', '/');
  const { broker, bootstrapServers, lines } = await startSecured(context, {
    listeners: 'SSL://127.0.0.1:0',
    'config.providers': 'mounted',
    'config.providers.mounted.class': provider,
    'config.providers.mounted.param.allowed.paths': directory,
    ...tlsSettings(),
  });
  const cluster = await Cluster.connect({ bootstrapServers, tls: { ca: authority.certificate } });
  context.after(() => cluster.close());
  const resource = { type: 'broker', name: String(broker.nodeId) } as const;
  const set = async (values: Record<string, string>): Promise<string> => {
    const changes = Object.entries(values).map(([key, value]) => {
      return { operation: 'set' as const, key: `listener.name.ssl.ssl.${key}`, value };
    });
    return String((await alterConfigs(cluster, resource, changes)).error);
  };

  const undeclared = ['${env:HOME}', '${file:/etc/hostname}', `\${directory:${place}:other}`, '${mounted:/etc:hostname}'];
  for (const value of undeclared)
    assert.match(await set({ 'key.password': value }), /cannot resolve a config provider reference/, value);
  const wrong = await set({ 'keystore.key': `\${mounted:${place}:other}` });
  assert.notEqual(wrong, 'undefined');
  assert.doesNotMatch(wrong, /hunter2/);

  const right = { 'keystore.key': `\${mounted:${place}:key}`, 'keystore.certificate.chain': `\${mounted:${place}:chain}` };
  assert.equal(await set(right), 'undefined');
  await until('the new certificate is used', () => lines('reloaded the TLS certificates').length > 0, { timeoutMs: 20_000 });
  assert.doesNotMatch(JSON.stringify(await describeConfigs(cluster, [resource])), /BEGIN|hunter2/);
});
