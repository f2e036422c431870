/**
 * Tests a listener over TCP, and with a fake network and timers.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { test } from 'node:test';
import { Limits, ManualClock } from '@jackdaw/base';
import { untilWith } from '@jackdaw/harness';
import { Listener, type ListenerOptions } from '../../../src/core/net/listener.ts';
import { ResponseMemory } from '../../../src/core/net/response-memory.ts';
import type { BoundServer } from '../../../src/runtime/platform/socket-network.ts';
import { createTcpNetwork } from '../../../src/runtime/platform/tcp-network.ts';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';

const until = untilWith({ timeoutMs: 5_000, intervalMs: 0 });

function listenerWith(changes: Partial<ListenerOptions> = {}): { listener: Listener; refusals: string[]; closed: string[] } {
  const refusals: string[] = [];
  const closed: string[] = [];
  const listener = new Listener({
    name: 'PLAINTEXT',
    host: '127.0.0.1',
    port: 0,
    limits: {
      maxFrameBytes: 1_000,
      maxOpenRequests: 64,
      maxQueuedResponseBytes: 1_000_000,
      memory: new ResponseMemory(systemPlatform, 1_000_000),
    },
    guard: null,
    brokerLimits: new Limits({ clock: systemPlatform.clock }),
    maxIdleMs: 60_000,
    backlog: 50,
    network: createTcpNetwork(Number.POSITIVE_INFINITY),
    clock: systemPlatform.clock,
    scheduler: systemPlatform.scheduler,
    handler: {
      isLarge: () => false,
      mayOverlap: () => false,
      onRequest: () => undefined,
      onClosed: (_connection, reason) => closed.push(reason),
    },
    onRejected: (_remoteAddress, reason) => refusals.push(reason),
    ...changes,
  });
  return { listener, refusals, closed };
}

/** Connects a client, which the listener may accept or reject. */
async function connectTo(listener: Listener): Promise<Socket> {
  const socket = connect(listener.port, '127.0.0.1');
  socket.on('error', () => undefined);
  socket.resume();
  await once(socket, 'connect');
  return socket;
}

test('a rejection for lack of descriptors is reported as one that affects every client', async (context) => {
  const rejections: string[] = [];
  const onRejected: ListenerOptions['onRejected'] = (_address, reason, isFull) => rejections.push(`${isFull} ${reason}`);
  const { listener } = listenerWith({ network: createTcpNetwork(10), onRejected });
  context.after(() => listener.close());
  await listener.listen();
  listener.open();
  await once(await connectTo(listener), 'close');
  assert.match(rejections.join(), /^true .*ulimit -n/);
});

test('a listener binds first, rejects connections until opened, and then serves them', async () => {
  const { listener, refusals, closed } = listenerWith();
  await listener.listen();
  assert.ok(listener.port > 0);
  await once(await connectTo(listener), 'close');
  assert.deepEqual(refusals, ['the broker is starting']);
  listener.open();
  const client = await connectTo(listener);
  await until('one connection', () => listener.connectionCount === 1);
  assert.equal(listener.connectionsCreated, 1);
  client.write('abc');
  await until('three bytes', () => listener.bytes.incoming === 3);
  const gone = once(client, 'close');
  await listener.close();
  await gone;
  assert.deepEqual(closed, ['the broker is shutting down']);
});

test('binding a port that is in use fails with EADDRINUSE', async () => {
  const { listener: first } = listenerWith();
  await first.listen();
  const { listener: second } = listenerWith({ port: first.port });
  await assert.rejects(second.listen(), { code: 'EADDRINUSE' });
  await second.close();
  await first.close();
});

test('idle connections are closed by the periodic check', async () => {
  const clock = new ManualClock();
  let checkIdle = (): void => undefined;
  let delayMs = 0;
  let isCancelled = false;
  const scheduler = {
    setTimer: (delay: number, callback: () => void) => {
      delayMs = delay;
      checkIdle = callback;
      return { cancel: () => void (isCancelled = true) };
    },
    defer: (callback: () => void) => queueMicrotask(callback),
  };
  const { listener, closed } = listenerWith({ clock, scheduler });
  await listener.listen();
  listener.open();
  assert.equal(delayMs, 5_000);
  const client = await connectTo(listener);
  await until('one connection', () => listener.connectionCount === 1);
  clock.advance(60_000);
  checkIdle();
  assert.deepEqual(closed, []);
  clock.advance(1);
  checkIdle();
  assert.deepEqual(closed, ['idle for more than connections.max.idle.ms=60000']);
  client.destroy();
  await listener.close();
  assert.ok(isCancelled);
});

test('a listener that is closed while its port is being bound does not keep the port', async () => {
  let bind = (_server: BoundServer): void => undefined;
  let isClosed = false;
  const { listener } = listenerWith({
    network: { listen: () => new Promise((resolve) => (bind = resolve)) },
    scheduler: {
      setTimer: () => assert.fail('nothing is set for a listener that is closed'),
      defer: (callback) => queueMicrotask(callback),
    },
  });
  const listening = listener.listen();
  await listener.close();
  bind({
    port: 1,
    close: () => {
      isClosed = true;
      return Promise.resolve();
    },
  });
  await listening;
  assert.ok(isClosed);
});
