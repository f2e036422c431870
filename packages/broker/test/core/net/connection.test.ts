/**
 * Tests request ordering and memory accounting of a connection, using a real socket and a fake handler.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { test, type TestContext } from 'node:test';
import { untilWith } from '@jackdaw/harness';
import { Connection, type ResponseSlot } from '../../../src/core/net/connection.ts';
import { ResponseMemory } from '../../../src/core/net/response-memory.ts';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';

const until = untilWith({ timeoutMs: 5_000, intervalMs: 0 });
const write = 0;
const large = 1;
const other = 2;

/** Opens a connection whose requests the test completes. A frame's API key selects its kind. */
async function connected(context: TestContext, limits: { maxOpenRequests?: number; maxQueuedResponseBytes?: number } = {}) {
  const memory = new ResponseMemory(systemPlatform, 64 * 1024 * 1024);
  const slots: ResponseSlot[] = [];
  const keys: number[] = [];
  const server = createServer();
  const accepted = once(server, 'connection');
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [socket] = (await accepted) as [Socket];
  client.on('error', () => undefined);
  const connection = new Connection(socket, {
    id: 'test',
    listenerName: 'PLAINTEXT',
    limits: {
      maxFrameBytes: 1_000,
      maxOpenRequests: 64,
      maxQueuedResponseBytes: 1_000_000,
      memory,
      buffers: memory.buffers,
      ...limits,
    },
    clock: { monotonicMs: () => performance.now(), wallMs: () => 0 },
    handler: {
      isLarge: (frame) => frame.readInt16BE(0) === large,
      mayOverlap: (frame) => frame.readInt16BE(0) === write,
      onRequest: (_connection, frame, slot) => {
        keys.push(frame.readInt16BE(0));
        slots.push(slot);
      },
      onClosed: () => undefined,
    },
  });
  context.after(() => {
    client.destroy();
    connection.close('the test is over');
    server.close();
  });
  return { connection, client, socket, slots, keys, memory };
}

/** Builds one request frame for each API key. */
function frames(...keys: number[]): Buffer {
  const all = Buffer.alloc(12 * keys.length);
  for (const [i, key] of keys.entries()) {
    all.writeInt32BE(8, 12 * i);
    all.writeInt16BE(key, 12 * i + 4);
  }
  return all;
}

test('requests run in order, and only writes overlap with earlier requests', async (context) => {
  const { client, slots } = await connected(context);
  client.write(frames(write, write, other, write, large, other));
  await until('request 2', () => slots.length === 2);
  slots[1]?.send([Buffer.from('second')]);
  assert.equal(slots.length, 2, 'the first write is open');
  slots[0]?.send([Buffer.from('first')]);
  for (const started of [3, 4, 5, 6]) {
    assert.equal(slots.length, started, 'one more');
    slots[started - 1]?.skip();
  }
});

test('F8: a response waits for the responses to earlier requests', async (context) => {
  const { client, slots } = await connected(context);
  let received = '';
  client.on('data', (chunk: Buffer) => (received += chunk.toString()));
  client.write(frames(write, write));
  await until('request 2', () => slots.length === 2);
  slots[1]?.send([Buffer.from('second')]);
  slots[0]?.send([Buffer.from('first')]);
  await until('both responses', () => received.includes('first') && received.includes('second'));
  assert.match(received, /first.*second/s);
});

test('requests beyond the in-flight limit wait for a slot', async (context) => {
  const { client, slots } = await connected(context, { maxOpenRequests: 3 });
  client.write(frames(0, 0, 0, 0, 0));
  await until('request 3', () => slots.length === 3);
  slots[0]?.skip();
  assert.equal(slots.length, 4);
});

test('F3: an unread response blocks further requests and is counted until the socket closes', async (context) => {
  const { client, connection, slots, memory } = await connected(context);
  client.pause();
  client.write(frames(0));
  await until('request 1', () => slots.length === 1);
  slots[0]?.send([Buffer.alloc(20_000_000)]);
  assert.equal(memory.usedBytes, 20_000_000);
  const before = connection.lastActivityMs;
  client.write(frames(0, 0));
  await until('activity', () => connection.lastActivityMs > before);
  assert.equal(slots.length, 1);
  connection.close('over');
  await until('the memory is released', () => memory.usedBytes === 0);
});

test('F3: a second large response is not started until the client has read the first', async (context) => {
  const { client, slots } = await connected(context, { maxQueuedResponseBytes: 100_000_000 });
  client.pause();
  client.write(frames(large, large));
  await until('request 1', () => slots.length === 1);
  slots[0]?.send([Buffer.alloc(20_000_000)]);
  assert.equal(slots.length, 1);
  client.resume();
  await until('request 2', () => slots.length === 2);
});

test('reading a response releases its memory and starts the next request', async (context) => {
  const { client, slots, memory } = await connected(context);
  client.resume();
  client.write(frames(0, 0));
  await until('request 2', () => slots.length === 2);
  slots[0]?.send([Buffer.alloc(20_000_000)]);
  client.write(frames(0));
  await until('request 3', () => memory.usedBytes === 0 && slots.length === 3);
});

test('a read buffer is reused only after the socket has written it', async (context) => {
  const { client, slots, memory } = await connected(context, { maxQueuedResponseBytes: 100_000_000 });
  client.pause();
  client.write(frames(0));
  await until('request 1', () => slots.length === 1);
  const bytes = memory.buffers.take(1 << 20);
  // The kernel buffers a few MB before the write blocks.
  slots[0]?.send([Buffer.alloc(30_000_000), bytes]);
  await new Promise((resolve) => setTimeout(resolve, 50));
  assert.notEqual(memory.buffers.take(1 << 20).buffer, bytes.buffer);
  client.resume();
  await until('the memory is released', () => memory.usedBytes === 0);
  assert.equal(memory.buffers.take(1 << 20).buffer, bytes.buffer);
});

test('requests sent before a disconnect still run in order, except those with large responses', async (context) => {
  const { connection, client, slots, keys } = await connected(context);
  client.write(frames(large, other, large, write, write, other));
  await until('request 1', () => slots.length === 1);
  client.end();
  client.destroy();
  await until('the connection is closed', () => connection.isClosed);
  assert.deepEqual(keys, [large], 'the first one is open');
  slots[0]?.skip();
  assert.deepEqual(keys, [large, other]);
  slots[1]?.send([Buffer.from('to nobody')]);
  assert.deepEqual(keys, [large, other, write, write]);
  slots[3]?.skip();
  slots[2]?.skip();
  assert.deepEqual(keys, [large, other, write, write, other]);
});

test('after a disconnect, all queued writes run, but only the first few other requests', async (context) => {
  const { connection, client, slots, keys } = await connected(context);
  client.end(frames(...Array.from({ length: 500 }, () => other), write, other, write));
  await until('the connection is closed', () => connection.isClosed);
  for (const slot of slots) slot.skip();
  assert.deepEqual(keys, [...Array.from({ length: 9 }, () => other), write, write]);
});

test('queued requests are cut from the received bytes only when they are next', async (context) => {
  const { client, socket, slots } = await connected(context);
  const requests = frames(...Array.from({ length: 5_000 }, () => other));
  const subarray = context.mock.method(Buffer.prototype as Buffer, 'subarray');
  client.write(requests);
  await until('the bytes are read', () => socket.bytesRead === requests.length);
  assert.ok(subarray.mock.callCount() < 100, `${subarray.mock.callCount()} buffers`);
  subarray.mock.restore();
  for (const slot of slots) slot.skip();
  assert.equal(slots.length, 5_000);
});

test('a client that trickles small requests is paused long before they reach the byte limit', async (context) => {
  const { client, socket, slots } = await connected(context);
  client.setNoDelay(true);
  let sent = 0;
  while (!socket.isPaused()) {
    assert.ok(++sent < 200, 'paused in time');
    client.write(frames(other));
    await until('the bytes are read', () => socket.bytesRead === 12 * sent);
  }
  for (const slot of slots) slot.skip();
  assert.equal(slots.length, sent);
  assert.equal(socket.isPaused(), false);
});

test('queued requests are dropped when the broker closes the connection', async (context) => {
  const { connection, client, slots, keys } = await connected(context);
  client.write(frames(other, other));
  await until('request 1', () => slots.length === 1);
  connection.close('idle');
  slots[0]?.skip();
  assert.deepEqual(keys, [other]);
});

test('a close listener is called once, even if added after the close', async (context) => {
  const { connection, client } = await connected(context);
  let calls = 0;
  const listener = (): void => {
    calls++;
  };
  connection.addCloseListener(listener);
  client.destroy();
  await until('the connection is closed', () => connection.isClosed);
  assert.equal(calls, 1);
  connection.addCloseListener(listener);
  assert.equal(calls, 2);
});

test('the buffer around a batch counts until the response is written, or the connection has closed', async (context) => {
  const { client, slots, memory, connection } = await connected(context);
  const request = new Uint8Array(1 << 20);
  client.write(frames(write, write, write));
  await until('request 3', () => slots.length === 3);
  slots[1]?.send([new Uint8Array(10), request.subarray(0, 20_000)]);
  assert.equal(memory.usedBytes, request.length + 20_010);
  slots[0]?.skip();
  await until('the memory is released', () => memory.usedBytes === 0);
  client.write(frames(write));
  await until('request 4', () => slots.length === 4);
  slots[3]?.send([new Uint8Array(10), request.subarray(0, 20_000)]);
  connection.close('idle');
  await until('the memory is released', () => memory.usedBytes === 0);
});

test('a request for which there is no memory closes only its connection', async (context) => {
  const { connection, socket } = await connected(context);
  const frame = frames(write);
  socket.emit('data', frame.subarray(0, 6));
  const concat = context.mock.method(Buffer, 'concat', () => {
    throw new RangeError('Array buffer allocation failed');
  });
  socket.emit('data', frame.subarray(6));
  concat.mock.restore();
  assert.ok(connection.isClosed && connection.isEvicted);
});
