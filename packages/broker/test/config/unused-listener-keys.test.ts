/** Tests the warnings about per-listener settings that have no effect. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ListenerConfig } from '../../src/config/network-config.ts';
import { unusedListenerKeys } from '../../src/config/unused-listener-keys.ts';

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
