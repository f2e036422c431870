/** Tests the allocation of schema registry ports in a development cluster. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { test } from 'node:test';
import { freePorts } from '@jackdaw/testing';
import { renewRegistryPorts, withRegistryPorts } from '../../src/dev/ports.ts';

test('if the first registry port is in use, the next free ones are chosen unless it was specified', async (context) => {
  const other = createServer().listen(0, '127.0.0.1');
  context.after(() => other.close());
  await once(other, 'listening');
  const { port } = other.address() as AddressInfo;
  const chosen = await withRegistryPorts([{}, {}], { taken: new Set(), first: port });
  const [first = 0, second = 0] = chosen.map(({ registryPort }) => registryPort);
  assert.ok(port < first && first < second && second <= port + 100, `${first} and ${second} after ${port}`);
  await assert.rejects(withRegistryPorts([{}], { taken: new Set(), explicit: port }), /\(schema registry\) is already in use/);
});

test('a restarted cluster keeps its registry ports while they are free', async (context) => {
  const saved = await freePorts(2);
  const brokers = saved.map((registryPort, i) => ({ port: 1 + i, grpcPort: 3 + i, adminPort: 5 + i, registryPort }));
  assert.deepEqual(await renewRegistryPorts(brokers, undefined), brokers);

  const other = createServer().listen(saved[0], '127.0.0.1');
  context.after(() => other.close());
  await once(other, 'listening');
  const [moved] = await renewRegistryPorts(brokers, undefined);
  const distance = (moved?.registryPort ?? 0) - (saved[0] ?? 0);
  assert.ok(distance > 0 && distance <= 100, `moved by ${distance}`);
});
