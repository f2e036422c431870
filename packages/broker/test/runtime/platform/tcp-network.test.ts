/** Tests the wrapper around node:net, including the file descriptors that it reserves for files. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { lookup } from 'node:dns/promises';
import { connect } from 'node:net';
import { test } from 'node:test';
import { createTcpNetwork } from '../../../src/runtime/platform/tcp-network.ts';
import { idleSegmentLimit, reservedForFiles } from '../../../src/runtime/platform/descriptors.ts';
import type { BoundServer, ClientSocket } from '../../../src/runtime/platform/socket-network.ts';

async function outcomeOf(maxDescriptors: number): Promise<string[]> {
  const outcomes: string[] = [];
  const onSocket = (socket: ClientSocket): void => {
    outcomes.push('accepted');
    socket.destroy();
  };
  const onAcceptError = (error: Error): void => void outcomes.push(error.message);
  const network = createTcpNetwork(maxDescriptors);
  const server = await network.listen({ host: '127.0.0.1', port: 0, backlog: 5, onSocket, onAcceptError });
  const socket = connect(server.port, '127.0.0.1');
  socket.on('error', () => undefined);
  await once(socket, 'close');
  await server.close();
  return outcomes;
}

test('F11: connections that would use reserved file descriptors are rejected with a reason', async () => {
  assert.deepEqual(await outcomeOf(10), [
    'more than 8 files and sockets are open, and the remaining descriptors are reserved for files (ulimit -n)',
  ]);
  assert.deepEqual(await outcomeOf(100_000), ['accepted']);
  assert.deepEqual(await outcomeOf(Number.POSITIVE_INFINITY), ['accepted']);
});

test('F11: idle open segments leave file descriptors for active segments at any limit', () => {
  for (const maxDescriptors of [256, 700, 1024, 20_000, 1_048_576, Number.POSITIVE_INFINITY]) {
    const reserved = reservedForFiles(maxDescriptors);
    assert.ok(idleSegmentLimit(maxDescriptors) <= reserved / 2, `${maxDescriptors}`);
    assert.ok(idleSegmentLimit(maxDescriptors) >= 1 && reserved <= 1024);
  }
  assert.equal(idleSegmentLimit(700), 70);
  assert.equal(idleSegmentLimit(Number.POSITIVE_INFINITY), 512);
});

/** Returns the one or two addresses that `localhost` resolves to. */
async function addressesOfLocalhost(): Promise<string[]> {
  return [...new Set((await lookup('localhost', { all: true })).map(({ address }) => address))];
}

function listenOn(host: string, port: number): Promise<BoundServer> {
  const onSocket = (socket: ClientSocket): void => void socket.destroy();
  return createTcpNetwork(100_000).listen({ host, port, backlog: 5, onSocket, onAcceptError: () => undefined });
}

test('a listener on a host name accepts connections on all its addresses', async () => {
  const server = await listenOn('localhost', 0);
  for (const address of await addressesOfLocalhost()) {
    const socket = connect(server.port, address);
    await once(socket, 'connect');
    socket.destroy();
  }
  await server.close();
});

test('binding a host name fails and rolls back if one of its addresses is in use', async (context) => {
  const last = (await addressesOfLocalhost()).at(-1) ?? '127.0.0.1';
  const other = await listenOn(last, 0);
  context.after(() => other.close());
  await assert.rejects(listenOn('localhost', other.port), { code: 'EADDRINUSE' });
  await other.close();
  await (await listenOn('localhost', other.port)).close();
});
