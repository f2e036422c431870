/** Tests that opening a connection does not leak listeners on its abort signal. */
import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { resolveOptions } from '../src/options.ts';
import { openSocket } from '../src/socket.ts';

test('the abort listener is removed after connecting succeeds or fails, and aborting cancels the attempt', async () => {
  const server = createServer((socket) => socket.on('error', () => undefined)).listen(0, '127.0.0.1');
  await new Promise((resolve) => server.once('listening', resolve));
  const { port } = server.address() as AddressInfo;
  const options = resolveOptions({ bootstrapServers: `127.0.0.1:${port}` });
  const { signal } = new AbortController();
  (await openSocket({ host: '127.0.0.1', port }, options, signal)).destroy();
  assert.equal(getEventListeners(signal, 'abort').length, 0);
  const late = new AbortController();
  const opening = openSocket({ host: '127.0.0.1', port }, options, late.signal);
  late.abort();
  await assert.rejects(opening, /cancelled/);
  await new Promise((resolve) => server.close(resolve));
  await assert.rejects(openSocket({ host: '127.0.0.1', port }, options, signal), /refused/);
  assert.equal(getEventListeners(signal, 'abort').length, 0);
});
