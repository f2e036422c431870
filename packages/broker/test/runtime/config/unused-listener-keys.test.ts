/** Tests the warnings about per-listener settings that have no effect. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { alterConfigs, Cluster } from '@jackdaw/client';
import type { ListenerConfig } from '../../../src/runtime/config/network-config.ts';
import { unusedListenerKeys } from '../../../src/runtime/config/unused-listener-keys.ts';
import { startSecured } from '../../core/security/secured-brokers.ts';

const listenerNamed = (name: string): ListenerConfig => ({ name, host: '', port: 0, advertised: null, protocol: 'SSL' });
const network = { listeners: [listenerNamed('EXTERNAL')], controllerListener: listenerNamed('CONTROLLER') };

test('a setting for an unknown listener, or a limit that is not per listener, causes a warning', () => {
  const names = ['extrenal.ssl.keystore.key', 'external.max.connections.per.ip', 'admin.max.connections'];
  assert.deepEqual(
    unusedListenerKeys(
      names.map((name) => `listener.name.${name}`),
      network,
    ),
    [
      "listener.name.extrenal.ssl.keystore.key has no effect: this broker's listeners are " +
        'external, controller, admin, schema.registry',
      'listener.name.external.max.connections.per.ip has no effect: set max.connections.per.ip for the whole broker instead',
      'listener.name.admin.max.connections has no effect: it applies only to the Kafka listeners: external',
    ],
  );
});

test('settings that are read cause no warning, and neither do those in the shared file of a controller', () => {
  const names = [
    'log.dirs',
    'listener.name.EXTERNAL.max.connections',
    'listener.name.controller.ssl.keystore.key',
    'listener.name.schema.registry.ssl.keystore.key',
    'listener.name.sasl_plaintext.plain.sasl.jaas.config',
  ];
  assert.deepEqual(unusedListenerKeys(names, network), []);
  assert.deepEqual(unusedListenerKeys(names, { ...network, listeners: [] }), []);
});

test('the warning about a dynamic setting is not repeated when another one changes', { timeout: 60_000 }, async (context) => {
  const { bootstrapServers, broker, lines } = await startSecured(context, { listeners: 'PLAINTEXT://127.0.0.1:0' });
  const cluster = await Cluster.connect({ bootstrapServers });
  context.after(() => cluster.close());
  for (const listener of ['first', 'second']) {
    const key = `listener.name.${listener}.max.connections`;
    await alterConfigs(cluster, { type: 'broker', name: String(broker.nodeId) }, [{ key, operation: 'set', value: '10' }]);
    while (lines(`${key} has no effect`).length === 0) await sleep(20, undefined, { signal: context.signal });
  }
  assert.equal(lines('has no effect').length, 2);
});
