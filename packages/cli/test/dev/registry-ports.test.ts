/** Tests the allocation of schema registry ports in a development cluster. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { test } from 'node:test';
import { withRegistryPorts } from '../../src/dev/ports.ts';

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
