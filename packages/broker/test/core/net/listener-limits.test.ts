/** Tests per-listener connection limits from the configuration. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { test, type TestContext } from 'node:test';
import { freePorts } from '@jackdaw/testing';
import { startSecured } from '../security/secured-brokers.ts';

async function connected(context: TestContext, port: number): Promise<Socket> {
  const socket = connect(port, '127.0.0.1').on('error', () => undefined);
  context.after(() => socket.destroy());
  await once(socket, 'connect');
  return socket;
}

test('listener.name.<listener>.max.connections applies only to that listener', async (context) => {
  const [inside = 0, outside = 0] = await freePorts(2);
  const { lines } = await startSecured(context, {
    listeners: `INSIDE://127.0.0.1:${inside},OUTSIDE://127.0.0.1:${outside}`,
    'listener.name.outside.max.connections': '2',
  });
  const first = await connected(context, outside);
  await connected(context, outside);
  const third = await connected(context, outside);
  await once(third.resume(), 'close');
  assert.equal(lines("the listener's max.connections=2 reached").length, 1);
  const others = await Promise.all([1, 2, 3].map(() => connected(context, inside)));
  assert.ok([first, ...others].every((socket) => !socket.destroyed));
});
