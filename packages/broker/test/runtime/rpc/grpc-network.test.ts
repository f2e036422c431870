/** Tests the RpcNetwork contract against the real gRPC implementation on loopback. */
import assert from 'node:assert/strict';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { once } from 'node:events';
import { test } from 'node:test';
import { freePorts } from '@jackdaw/testing';
import type { RaftFrame } from '../../../src/runtime/rpc/raft-codec.ts';
import type { PartitionPush } from '../../../src/runtime/rpc/push-codec.ts';
import { createGrpcNetwork } from '../../../src/runtime/rpc/grpc-network.ts';
import {
  noStreamEvents,
  type RpcChannel,
  type RpcEnd,
  type RpcHandlers,
  type RpcServer,
  type RpcStream,
  type RpcStreamEvents,
} from '../../../src/runtime/rpc/rpc-network.ts';
import { rpcMethods } from '../../../src/runtime/rpc/services.ts';

const network = createGrpcNetwork();
const frame: RaftFrame = { from: 1, to: 2 };

const handlers: RpcHandlers = {
  raftLink: (stream) => ({ onMessage: (message) => stream.write(message), onEnd: () => undefined }),
  controllerLink: () => noStreamEvents,
  controllerPing: ({ clusterId }) => ({ clusterId, nodeId: 7, incarnationId: 'incarnation' }),
};

/** Records a stream's events and lets the test wait for them. */
class Events implements RpcStreamEvents<RaftFrame> {
  readonly all: string[] = [];
  end: RpcEnd | null = null;
  #onEvent: () => void = () => undefined;

  onOpen(): void {
    this.#note('open');
  }

  onMessage(): void {
    this.#note('message');
  }

  onEnd(end: RpcEnd): void {
    this.end = end;
    this.#note('end');
  }

  async until(event: string): Promise<void> {
    while (!this.all.includes(event)) await new Promise<void>((resolve) => (this.#onEvent = resolve));
  }

  /** Returns all events received by the time that a later stream has ended. */
  async settled(channel: RpcChannel): Promise<readonly string[]> {
    const later = new Events();
    channel.open(rpcMethods.raftLink, {}, later).end();
    await later.until('end');
    return this.all;
  }

  #note(event: string): void {
    this.all.push(event);
    this.#onEvent();
  }
}

async function withServer(
  over: Partial<RpcHandlers>,
  run: (channel: RpcChannel, server: RpcServer) => Promise<void>,
): Promise<void> {
  const server = await network.serve('127.0.0.1', 0, { ...handlers, ...over });
  const channel = network.channel(`127.0.0.1:${server.port}`, 'control');
  try {
    await run(channel, server);
  } finally {
    channel.close();
    await server.close();
  }
}

test('an accepted stream opens before its first message, and its headers reach the handler', async () => {
  let seen: string | undefined;
  const raftLink: RpcHandlers['raftLink'] = (stream, headers) => {
    seen ??= headers['jackdaw-node-id'];
    return handlers.raftLink(stream, headers);
  };
  await withServer({ raftLink }, async (channel) => {
    const events = new Events();
    const stream = channel.open(rpcMethods.raftLink, { 'jackdaw-node-id': '3' }, events);
    assert.deepEqual(events.all, []);
    stream.write(frame);
    await events.until('message');
    stream.end();
    await events.until('end');
    assert.deepEqual(await events.settled(channel), ['open', 'message', 'end']);
    assert.equal(seen, '3');
    assert.deepEqual(events.end, { reason: 'the peer ended the stream', isRefused: false });
  });
});

test('a stream that its handler rejects ends without opening', async () => {
  const raftLink = (stream: RpcStream<RaftFrame>): RpcStreamEvents<unknown> => {
    stream.end();
    return noStreamEvents;
  };
  await withServer({ raftLink }, async (channel) => {
    const events = new Events();
    channel.open(rpcMethods.raftLink, {}, events).write(frame);
    await events.until('end');
    assert.deepEqual(events.all, ['end']);
  });
});

test('a server-side cancel ends the stream on both sides and passes on the error', async () => {
  const atServer = new Events();
  const raftLink = (stream: RpcStream<RaftFrame>): RpcStreamEvents<RaftFrame> => ({
    onMessage: () => {
      stream.cancel(new Error('you are of another cluster'));
      assert.equal(atServer.end, null);
      assert.equal(stream.write(frame), false);
    },
    onEnd: (end) => atServer.onEnd(end),
  });
  await withServer({ raftLink }, async (channel) => {
    const events = new Events();
    channel.open(rpcMethods.raftLink, {}, events).write(frame);
    await Promise.all([events.until('end'), atServer.until('end')]);
    assert.deepEqual(events.all, ['open', 'end']);
    assert.deepEqual(atServer.all, ['end']);
    assert.match(events.end?.reason ?? '', /you are of another cluster/);
  });
});

test('a client-side cancel ends the stream once on each side, with no further events', async () => {
  const atServer = new Events();
  const raftLink = (stream: RpcStream<RaftFrame>): RpcStreamEvents<RaftFrame> => ({
    onMessage: () => {
      stream.write(frame);
      atServer.onMessage();
    },
    onEnd: (end) => atServer.onEnd(end),
  });
  await withServer({ raftLink }, async (channel) => {
    const events = new Events();
    const stream = channel.open(rpcMethods.raftLink, {}, events);
    stream.write(frame);
    await events.until('message');
    stream.cancel();
    stream.cancel();
    stream.end();
    assert.equal(stream.write(frame), false);
    assert.equal(events.end, null);
    await Promise.all([events.until('end'), atServer.until('end')]);
    assert.deepEqual(events.all, ['open', 'message', 'end']);
    assert.deepEqual(atServer.all, ['message', 'end']);
  });
});

test('closing a server ends its streams, even if the peers keep them open', async () => {
  const events = new Events();
  const server = await network.serve('127.0.0.1', 0, handlers);
  const channel = network.channel(`127.0.0.1:${server.port}`, 'control');
  channel.open(rpcMethods.raftLink, {}, events).write(frame);
  await events.until('message');
  await server.close();
  await events.until('end');
  channel.close();
});

test('streams and calls to a closed port are reported as refused', async () => {
  const channel = network.channel(`127.0.0.1:${(await freePorts(1))[0] as number}`, 'control');
  const events = new Events();
  channel.open(rpcMethods.raftLink, {}, events);
  await events.until('end');
  assert.equal(events.end?.isRefused, true);
  assert.deepEqual(events.all, ['end']);
  assert.equal(await channel.call(rpcMethods.controllerPing, { clusterId: 'c' }, 500), 'refused');
  channel.close();
});

test('a call returns its response, and fails on a handler error or a timeout', async () => {
  await withServer({}, async (channel) => {
    const response = await channel.call(rpcMethods.controllerPing, { clusterId: 'c' }, 5_000);
    assert.ok(typeof response === 'object');
    assert.deepEqual([response.clusterId, response.nodeId, response.incarnationId], ['c', 7, 'incarnation']);
  });
  const failing: RpcHandlers['controllerPing'] = () => {
    throw new Error('broken');
  };
  await withServer({ controllerPing: failing }, async (channel) => {
    assert.equal(await channel.call(rpcMethods.controllerPing, { clusterId: 'c' }, 5_000), 'failed');
  });
  // This server accepts connections but never responds, like a frozen process.
  const sockets: Socket[] = [];
  const silent = createServer((socket) => sockets.push(socket)).listen(0, '127.0.0.1');
  await once(silent, 'listening');
  const channel = network.channel(`127.0.0.1:${(silent.address() as AddressInfo).port}`, 'control');
  assert.equal(await channel.call(rpcMethods.controllerPing, { clusterId: 'c' }, 50), 'failed');
  channel.close();
  for (const socket of sockets) socket.destroy();
  silent.close();
});

test('a node without the broker role rejects replication streams', async () => {
  await withServer({}, async (channel) => {
    const end = await new Promise<RpcEnd>((resolve) => {
      channel.open(rpcMethods.fetch, {}, { onMessage: () => undefined, onEnd: resolve });
    });
    assert.match(end.reason, /fetch/i);
  });
});

test('pushes of any size arrive intact, and so do follower positions', async () => {
  const plain = {
    error: 0,
    highWatermark: 1,
    logStartOffset: 0,
    logEndOffset: 2,
    diverging: null,
    producers: null,
    delivery: null,
    arrivalTimes: null,
  };
  const sizes = [0, 10, 16_384, 3_000_000];
  const pushes = sizes.map((size, handle) => [
    { ...plain, handle, batches: [new Uint8Array(size).fill(handle)] },
    { ...plain, handle: 9, batches: [] },
  ]);
  const positions = [{ handle: 1, fetchOffset: 2, durableOffset: 3, logStartOffset: 4, dueOffset: 1 }];
  const fetch: RpcHandlers['fetch'] = (stream) => ({
    onMessage: (message) => {
      assert.deepEqual(message, { positions });
      for (const push of pushes) stream.write(push);
    },
    onEnd: () => undefined,
  });
  await withServer({ fetch }, async (channel) => {
    const seen: unknown[] = [];
    await new Promise<void>((resolve) => {
      const onMessage = (push: PartitionPush[]): void => {
        seen.push(push.map(({ handle, batches }) => [handle, Buffer.concat(batches)]));
        if (seen.length === pushes.length) resolve();
      };
      channel.open(rpcMethods.fetch, {}, { onMessage, onEnd: () => undefined }).write({ positions });
    });
    const sent = sizes.map((size, handle) => [
      [handle, Buffer.alloc(size, handle)],
      [9, Buffer.alloc(0)],
    ]);
    assert.deepEqual(seen, sent);
  });
});

test('binding a port that is in use fails with EADDRINUSE and the port number', async () => {
  await withServer({}, async (_, { port }) => {
    await assert.rejects(network.serve('127.0.0.1', port, handlers), { code: 'EADDRINUSE', port });
  });
});
