/** Tests that the broker never opens a file or URL that a client names in a config. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { test } from 'node:test';
import { alterConfigs, Cluster, createTopics, describeConfigs } from '@jackdaw/client';
import { brokerConfigKeys } from '@jackdaw/metadata';
import { isLocationKey } from '../../../src/core/security/listener-settings.ts';
import { certificateOf, startSecured, tlsSettings } from './secured-brokers.ts';

test('no client-supplied config makes the broker open a file or URL', async (context) => {
  let visits = 0;
  const listener = createServer((socket) => {
    visits++;
    socket.destroy();
  });
  listener.listen(0, '127.0.0.1');
  await once(listener, 'listening');
  context.after(() => listener.close());
  const address = `http://127.0.0.1:${(listener.address() as AddressInfo).port}/keys`;

  const { broker, bootstrapServers } = await startSecured(context, {
    listeners: 'PLAINTEXT://127.0.0.1:0,SASL_SSL://127.0.0.1:0',
    'security.inter.broker.protocol': 'PLAINTEXT',
    'sasl.enabled.mechanisms': 'SCRAM-SHA-256',
    'sasl.jaas.config': 'org.apache.kafka.common.security.scram.ScramLoginModule required username="a" password="b";',
    ...tlsSettings(certificateOf('broker', ['localhost'])),
  });
  const cluster = await Cluster.connect({ bootstrapServers });
  context.after(() => cluster.close());
  const places = [...brokerConfigKeys.keys()].filter(isLocationKey);
  assert.ok(places.includes('ssl.keystore.location') && places.includes('sasl.oauthbearer.jwks.endpoint.url'));
  for (const key of places) {
    for (const name of [key, `listener.name.sasl_ssl.${key}`]) {
      for (const value of ['/etc/hostname', address]) {
        const resource = { type: 'broker', name: String(broker.nodeId) } as const;
        const { error } = await alterConfigs(cluster, resource, [{ operation: 'set', key: name, value }]);
        assert.ok(error !== undefined, `${name}=${value} was taken`);
      }
    }
  }

  const mirror = { type: 'mirror', name: 'old' } as const;
  for (const key of ['ssl.keystore.location', 'ssl.truststore.location', 'ssl.certificate.location', 'ssl.key.location']) {
    const changes = { 'bootstrap.servers': 'localhost:1', [key]: '/etc/hostname' };
    const settings = Object.entries(changes).map(([name, value]) => ({ operation: 'set' as const, key: name, value }));
    assert.ok((await alterConfigs(cluster, mirror, settings)).error !== undefined, `${key} of a mirror was taken`);
  }

  // Config provider references in topic configs must not be resolved.
  await createTopics(cluster, [{ name: 'orders', partitions: 1, replicationFactor: 1 }]);
  const topic = { type: 'topic', name: 'orders' } as const;
  const text = `\${env:HOME}:0,\${file:/etc/hostname:x}:0`;
  const rejected = await alterConfigs(cluster, topic, [
    { operation: 'set', key: 'leader.replication.throttled.replicas', value: text },
  ]);
  const described = JSON.stringify(await describeConfigs(cluster, [topic]));
  assert.ok(rejected.error !== undefined || described.includes('${env:HOME}'), described);
  assert.equal(visits, 0);
});
