/** Tests sending to an event stream that has ended. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { openEventStream } from '../src/event-stream.ts';
import { newScopes, userNamed } from './scopes.ts';

test('an event sent after the end is dropped', async () => {
  const faults: unknown[] = [];
  const server = createServer((request, response) => {
    response.on('error', (error) => faults.push(error));
    void newScopes().run({ request, response }, userNamed('anna'), (scope) => {
      const stream = openEventStream(scope);
      assert.equal(stream.send('overview', 1), true);
      stream.end();
      assert.equal(stream.send('overview', 2), false);
      return Promise.resolve();
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const result = await fetch(`http://127.0.0.1:${port}/`);
  assert.match(await result.text(), /event: overview\ndata: 1\n\n$/);
  await new Promise((resolve) => server.close(resolve));
  assert.deepEqual(faults, []);
});
