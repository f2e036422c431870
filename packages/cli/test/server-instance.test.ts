/** Tests that brokers started from one config with `--instance` get distinct ports, directories and ids. */
import assert from 'node:assert/strict';
import { hostname } from 'node:os';
import { test } from 'node:test';
import { loadConfig } from '@jackdaw/broker';
import { instanceSettings } from '../src/server-instance.ts';

function settingsOf(instance: number, ...sets: string[]) {
  const load = (more: string[]) => loadConfig({ env: {}, sets: [...sets, ...more] });
  const loaded = load([]);
  assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join('\n'));
  const settings = instanceSettings(loaded.config, instance);
  const together = load([...settings].map(([key, value]) => `${key}=${value}`));
  assert.ok(together.ok, together.ok ? '' : together.errors.join('\n'));
  return { settings: Object.fromEntries(settings), config: together.config };
}

test('the first instance keeps its config and defaults its rack to the host name', () => {
  assert.deepEqual(settingsOf(1, 'log.dirs=/data').settings, { 'broker.rack': hostname() });
  assert.deepEqual(settingsOf(1, 'log.dirs=/data', 'broker.rack=a').settings, {});
});

test('the machine is the host name unless it is configured, whatever the rack is', () => {
  const { machine, instance } = settingsOf(2, 'log.dirs=/data', 'broker.rack=a').config;
  assert.deepEqual([machine, instance], [hostname(), 2]);
  const named = settingsOf(1, 'log.dirs=/data', 'jackdaw.machine=node-7').config;
  assert.deepEqual([named.machine, named.instance, named.rack], ['node-7', 1, 'node-7']);
  for (const name of ['two words', 'x'.repeat(254)]) {
    const loaded = loadConfig({ env: { JACKDAW_MACHINE: name }, sets: [] });
    assert.match(loaded.ok ? '' : loaded.errors.join(), /1 to 253 printable ASCII characters/);
  }
});

test('an additional instance gets its own ports and directories and joins the first', () => {
  const sets = ['log.dirs=/disk1/data,/disk2/data', 'listeners=PLAINTEXT://:9092,CONTROLLER://:9192', 'broker.rack=a'];
  const { settings, config } = settingsOf(3, ...sets);
  assert.deepEqual(settings, {
    'jackdaw.instance': '3',
    listeners: 'PLAINTEXT://:9112,CONTROLLER://:9212',
    'admin.port': '9664',
    'log.dirs': '/disk1/data-3,/disk2/data-3',
    'controller.quorum.voters': '',
    'controller.quorum.bootstrap.servers': 'localhost:9192',
    'controller.quorum.auto.join.enable': 'true',
  });
  assert.deepEqual(config.bootstrapServers, ['localhost:9192']);
  assert.equal(settingsOf(4, ...sets).settings['controller.quorum.auto.join.enable'], undefined, 'three voters are enough');
});

test('in a multi-machine cluster, an additional instance gets an offset node id and is not a voter', () => {
  const { settings, config } = settingsOf(
    2,
    'node.id=2',
    'log.dirs=/data',
    'broker.rack=b',
    'listeners=PLAINTEXT://:9092,CONTROLLER://:9192',
    'advertised.listeners=PLAINTEXT://kafka2.example:9092',
    'controller.quorum.voters=1@kafka1.example:9192,2@kafka2.example:9192,3@kafka3.example:9192',
  );
  assert.equal(config.nodeId, 1002);
  assert.equal(settings['advertised.listeners'], 'PLAINTEXT://kafka2.example:9102');
  assert.deepEqual(config.voters, []);
  assert.deepEqual(config.bootstrapServers, [
    'localhost:9192',
    'kafka1.example:9192',
    'kafka2.example:9192',
    'kafka3.example:9192',
  ]);
});
