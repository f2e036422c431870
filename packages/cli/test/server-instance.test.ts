/** Tests that brokers started from one config with `--instance` get distinct ports, directories and ids. */
import assert from 'node:assert/strict';
import { hostname } from 'node:os';
import { test } from 'node:test';
import { loadConfig } from '@jackdaw/broker';
import { instanceSettings, unitSettings } from '../src/server-instance.ts';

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

function unitConfigOf(instance: number, ...sets: string[]) {
  const first = loadConfig({ env: {}, sets });
  assert.ok(first.ok, first.ok ? '' : first.errors.join('\n'));
  const overrides = [...unitSettings(first.config, instance)].map(([key, value]) => `${key}=${value}`);
  const loaded = loadConfig({ env: {}, sets: [...sets, ...overrides] });
  assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join('\n'));
  return loaded.config;
}

test('an instance also shifts the registry port, broker.id and cordoned directories, and keeps port 0', () => {
  const listeners = 'listeners=PLAINTEXT://localhost:0,CONTROLLER://0.0.0.0:9192';
  const sets = [listeners, 'broker.id=4', 'schema.registry.port=8081', 'admin.port=0', 'log.dirs=/a,/b', 'cordoned.log.dirs=/b'];
  const { config } = settingsOf(2, ...sets);
  assert.deepEqual([config.nodeId, config.api?.port, config.admin?.port, config.listeners[0]?.port], [1004, 8091, 0, 0]);
  assert.deepEqual([config.view.list('cordoned.log.dirs'), config.bootstrapServers], [['/b-2'], ['localhost:9192']]);
});

test('the brokers of a unit never share a port, even when there are more than ten', () => {
  const ports = Array.from({ length: 24 }, (_unused, index) => {
    const { listeners, controllerListener, admin } = unitConfigOf(index + 1, 'admin.port=9302');
    assert.equal(admin?.port, 9302);
    return [listeners[0]?.port, controllerListener.port];
  });
  assert.deepEqual(ports.slice(9, 12).flat(), [9182, 9282, 9292, 9392, 9312, 9412]);
  assert.equal(new Set([...ports.flat(), 9302]).size, 49);
});

test("a unit's additional brokers advertise the hosts of the first, and do not become voters", () => {
  const config = unitConfigOf(
    2,
    'node.id=2',
    'listeners=PLAINTEXT://:9092,CONTROLLER://:9192',
    'advertised.listeners=PLAINTEXT://public.example:19092',
    'controller.quorum.voters=1@kafka1.example:9192,2@kafka2.example:9192,3@kafka3.example:9192',
  );
  assert.deepEqual([config.nodeId, config.instance, config.voters], [1002, 2, []]);
  assert.deepEqual(config.listeners[0]?.advertised, { host: 'public.example', port: 19102 });
  assert.deepEqual(config.controllerListener.advertised, { host: 'kafka2.example', port: 9202 });
  const autoJoin = 'controller.quorum.auto.join.enable';
  assert.deepEqual(
    [1, 2].map((instance) => unitConfigOf(instance, `${autoJoin}=true`).view.boolean(autoJoin)),
    [true, false],
  );
});

test("a joining unit's additional brokers have the fallback hosts of the first", () => {
  const config = unitConfigOf(
    2,
    'listeners=PLAINTEXT://:9092,CONTROLLER://:9192',
    'advertised.listeners=PLAINTEXT://kafka4.example:9092',
    'controller.quorum.bootstrap.servers=kafka1.example:9192',
  );
  assert.deepEqual([config.fallbackHosts, config.controllerListener.advertised?.port], [['kafka4.example'], 9202]);
});
