/** Tests which hosts a broker offers for replication, and which of them the controller registers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MetadataImage } from '@jackdaw/metadata';
import type { BrokerRegistrationRequest } from '@jackdaw/protocol';
import { withReachableHost } from '../../../src/core/quorum/reachable-host.ts';
import { loadConfig } from '../../../src/load-config.ts';

function fallbackHostsOf(...sets: string[]): readonly string[] {
  const loaded = loadConfig({ env: {}, hostname: 'image', sets: ['node.id=4', 'listeners=PLAINTEXT://:9092', ...sets] });
  assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join('\n'));
  return loaded.config.fallbackHosts;
}

const joining = 'controller.quorum.bootstrap.servers=host-1:9192';
const advertised = 'advertised.listeners=PLAINTEXT://host-4:9092';

test("a broker offers its clients' hosts only if its config names no host for replication", () => {
  assert.deepEqual(fallbackHostsOf(joining, advertised), ['host-4']);
  assert.deepEqual(fallbackHostsOf('process.roles=broker', 'controller.quorum.voters=1@host-1:9192', advertised), ['host-4']);
  assert.deepEqual(fallbackHostsOf(joining), []);
  assert.deepEqual(fallbackHostsOf(joining, `${advertised},CONTROLLER://image:9192`), []);
  assert.deepEqual(fallbackHostsOf(joining, advertised, 'listeners=PLAINTEXT://:9092,CONTROLLER://10.0.0.4:9192'), []);
  assert.deepEqual(fallbackHostsOf('controller.quorum.voters=4@image:9192', advertised), []);
});

test('a broker offers localhost only to a quorum on localhost', () => {
  const local = 'advertised.listeners=PLAINTEXT://localhost:9092';
  assert.deepEqual(fallbackHostsOf(local), []);
  assert.deepEqual(fallbackHostsOf(local, joining), []);
  assert.deepEqual(fallbackHostsOf(local, 'controller.quorum.bootstrap.servers=localhost:9193'), ['localhost']);
});

interface Situation {
  /** The incarnation id of the process that responds at each host. The registering one is `new`. */
  readonly processes: Readonly<Record<string, string>>;
  readonly existing?: { readonly incarnationId: string; readonly host: string };
  readonly controllerMachine?: string;
}

/** Returns the registered host, and the hosts that were pinged. */
async function register({
  processes,
  existing,
  controllerMachine = 'other',
}: Situation): Promise<[string | undefined, string[]]> {
  const listeners = [{ name: 'CONTROLLER', host: 'image', port: 9192 }];
  const request = { brokerId: 4, incarnationId: 'new', machine: 'own', listeners, fallbackHosts: ['proxy', 'host-4'] };
  const registration = existing && { ...existing, endPoints: [{ name: 'CONTROLLER', host: existing.host }] };
  const pinged: string[] = [];
  const chosen = await withReachableHost(request as BrokerRegistrationRequest, {
    image: { brokers: new Map([[4, registration]]) } as unknown as MetadataImage,
    listenerName: 'CONTROLLER',
    machine: controllerMachine,
    ping: (address) => {
      const host = address.replace(':9192', '');
      const incarnationId = processes[host];
      pinged.push(host);
      return Promise.resolve(incarnationId === undefined ? 'failed' : { clusterId: 'c', nodeId: 4, incarnationId });
    },
  });
  return [chosen.listeners[0]?.host, pinged];
}

const both = { image: 'new', 'host-4': 'new' };
const all = ['image', 'proxy', 'host-4'];

test('a working host name is kept, and no other host is contacted', async () => {
  assert.deepEqual(await register({ processes: both }), ['image', ['image']]);
  assert.deepEqual(await register({ processes: both, existing: { incarnationId: 'old', host: 'host-4' } }), ['image', ['image']]);
});

test('a failing host name is replaced only by a host at which the same process responds', async () => {
  assert.deepEqual(await register({ processes: { proxy: 'another', 'host-4': 'new' } }), ['host-4', all]);
  assert.deepEqual(await register({ processes: { proxy: 'another' } }), ['image', all]);
});

test("an earlier choice stays if no host responds, or if the controller is on the broker's machine", async () => {
  const existing = { incarnationId: 'old', host: 'host-4' };
  assert.deepEqual(await register({ processes: {}, existing }), ['host-4', all]);
  assert.deepEqual(await register({ processes: both, existing, controllerMachine: 'own' }), ['host-4', ['host-4']]);
});

test('a repeated registration does not wait for pings again', async () => {
  assert.deepEqual(await register({ processes: {}, existing: { incarnationId: 'new', host: 'host-4' } }), ['host-4', []]);
});
