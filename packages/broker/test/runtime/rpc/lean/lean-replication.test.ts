/** Tests the replication stream between every pair of transports, with and without TLS. */
import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { EventEmitter, once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { test, type TestContext } from 'node:test';
import { createServer as createTlsServer } from 'node:tls';
import { createGrpcNetwork } from '../../../../src/runtime/rpc/grpc-network.ts';
import { clientPreface, frameOf, FrameType, openingFrames } from '../../../../src/runtime/rpc/lean/frames.ts';
import { LeanStream } from '../../../../src/runtime/rpc/lean/lean-stream.ts';
import type { LinkSecurity } from '../../../../src/runtime/rpc/link-security.ts';
import type { FollowerMessage } from '../../../../src/runtime/rpc/messages.ts';
import type { PartitionPush } from '../../../../src/runtime/rpc/push-codec.ts';
import { noStreamEvents, type RpcEnd, type RpcHandlers, type RpcHeaders } from '../../../../src/runtime/rpc/rpc-network.ts';
import { rpcMethods } from '../../../../src/runtime/rpc/services.ts';
import { authority, certificateOf, loopback } from '../../../core/security/secured-brokers.ts';

type Fetch = NonNullable<RpcHandlers['fetch']>;

const mib = 1024 * 1024;
const positions = [{ handle: 1, fetchOffset: 2, durableOffset: 3, logStartOffset: 4, dueOffset: 1 }];
const { key, certificate } = certificateOf('broker', loopback);
const identity = { key, cert: certificate, ca: authority.certificate };

const tls: LinkSecurity = {
  acceptor: {
    accept: (socket, { onSecure }) =>
      void createTlsServer({ ...identity, requestCert: true, ALPNProtocols: ['h2'] }, onSecure).emit('connection', socket),
  },
  client: () => identity,
  areNamesChecked: true,
  isOptional: false,
  onRejected: (_client, reason) => assert.fail(reason),
};

function pushOf(...batches: Uint8Array[]): PartitionPush[] {
  const offsets = { highWatermark: 1, logStartOffset: 0, logEndOffset: 2 };
  return [{ handle: 1, error: 0, ...offsets, diverging: null, producers: null, delivery: null, arrivalTimes: null, batches }];
}

async function startLeader(context: TestContext, fetch: Fetch, isReplicationLean = true, security: LinkSecurity | null = null) {
  const server = await createGrpcNetwork({ security, isReplicationLean }).serve('127.0.0.1', 0, {
    raftLink: () => noStreamEvents,
    controllerLink: () => noStreamEvents,
    controllerPing: () => ({ clusterId: '', nodeId: 1, incarnationId: '' }),
    fetch,
  });
  context.after(() => server.close());
  return server;
}

interface FollowerOptions {
  readonly isReplicationLean?: boolean;
  readonly security?: LinkSecurity | null;
  readonly headers?: RpcHeaders;
  readonly onPush?: (batches: Buffer) => void;
}

function follow(context: TestContext, address: string, options: FollowerOptions = {}) {
  const { isReplicationLean = true, security = null, headers = {}, onPush } = options;
  const channel = createGrpcNetwork({ security, isReplicationLean }).channel(address, 'data');
  const events = new EventEmitter();
  const seen: string[] = [];
  const note = (name: string, value?: unknown): void => {
    seen.push(name);
    events.emit(name, value);
  };
  const stream = channel.open(rpcMethods.fetch, headers, {
    onOpen: () => note('open'),
    onMessage: (push) => {
      onPush?.(Buffer.concat(push.flatMap(({ batches }) => batches)));
      note('push');
    },
    onEnd: (end) => note('end', end),
  });
  context.after(() => {
    stream.cancel();
    channel.close();
  });
  return { stream, events, seen, ended: once(events, 'end').then(([end]) => end as RpcEnd) };
}

const nameOf = (isLean: boolean): string => (isLean ? 'lean' : 'grpc-js');

for (const [isFollowerLean, isLeaderLean, security] of [
  [true, true, null],
  [true, false, null],
  [false, true, null],
  [true, true, tls],
  [true, false, tls],
  [false, true, tls],
] as const) {
  const pair = `${nameOf(isFollowerLean)} follower, ${nameOf(isLeaderLean)} leader${security === null ? '' : ', TLS'}`;
  const link = async (context: TestContext, fetch: Fetch, options: FollowerOptions = {}) => {
    const server = await startLeader(context, fetch, isLeaderLean, security);
    return {
      server,
      ...follow(context, `127.0.0.1:${server.port}`, { ...options, isReplicationLean: isFollowerLean, security }),
    };
  };

  test(`${pair}: headers, the certificate and messages of any size arrive intact`, async (context) => {
    const sizes = [[], [10], [2_000, 20_000, 30], [16_384], [3_000_000], [17 * mib], [5]];
    const pushes = sizes.map((list) => list.map((size) => Buffer.alloc(size, `batch of ${size};`)));
    // This exceeds the default window of 65,535 bytes.
    const many = Array.from({ length: 20_000 }, (_, handle) => ({ ...positions[0]!, handle }));
    const atLeader: unknown[] = [];
    const received: Buffer[] = [];
    const fetch: Fetch = (stream, headers, shown) => {
      atLeader.push(stream instanceof LeanStream, headers['jackdaw-note'], shown?.subject.includes('broker') ?? null);
      const onMessage = (message: FollowerMessage): void => {
        if (atLeader.push(message) === 5) for (const batches of pushes) stream.write(pushOf(...batches));
      };
      return { onMessage, onEnd: () => undefined };
    };
    const headers = { 'jackdaw-note': 'n'.repeat(300) };
    const { stream, events, seen, ended } = await link(context, fetch, {
      headers,
      onPush: (batches) => void received.push(batches),
    });
    stream.write({ positions: many });
    stream.write({ positions });
    const failed = ended.then(({ reason }) => reason);
    while (received.length < pushes.length) assert.deepEqual(await Promise.race([once(events, 'push'), failed]), [undefined]);
    const isLean = isFollowerLean && isLeaderLean;
    assert.deepEqual(atLeader, [isLean, 'n'.repeat(300), security === null ? null : true, { positions: many }, { positions }]);
    assert.deepEqual(seen, ['open', ...pushes.map(() => 'push')]);
    pushes.forEach((batches, i) => assert.ok(Buffer.concat(batches).equals(received[i]!), `push ${i}`));
  });

  test(`${pair}: a rejected stream never opens, and the follower gets the leader's reason`, async (context) => {
    const ascii = String.fromCharCode(...Array.from({ length: 95 }, (_, i) => 32 + i));
    // The common letters make the Huffman code shorter than the text, so that grpc-js uses it.
    const reason = `${ascii} größe ${'eat'.repeat(200)}`;
    const { seen, ended } = await link(context, (stream) => {
      stream.cancel(new Error(reason));
      return noStreamEvents;
    });
    assert.deepEqual(await ended, { reason, isRefused: false });
    assert.deepEqual(seen, ['end']);
  });

  for (const how of ['end', 'cancel'] as const) {
    test(`${pair}: a follower's ${how} ends the stream once on each side`, async (context) => {
      const atLeader = new EventEmitter();
      const fetch: Fetch = () => ({ onMessage: () => undefined, onEnd: () => atLeader.emit('end') });
      const { stream, events, seen, ended } = await link(context, fetch);
      await once(events, 'open');
      stream[how]();
      assert.deepEqual(seen, ['open']);
      await Promise.all([ended, once(atLeader, 'end')]);
      assert.deepEqual(seen, ['open', 'end']);
      assert.equal(stream.write({ positions }), false);
    });
  }

  test(`${pair}: closing the leader's server ends the stream`, async (context) => {
    const { server, events, ended } = await link(context, () => noStreamEvents);
    await once(events, 'open');
    await server.close();
    assert.equal((await ended).isRefused, false);
  });
}

test('a stream outlasts its flow control window of 2 GiB, and the leader receives drain events', async (context) => {
  const [batch, count] = [Buffer.alloc(8 * mib), 260];
  let [sent, drains] = [0, 0];
  const { port } = await startLeader(context, (stream) => {
    const fill = (): void => {
      for (let hasRoom = true; hasRoom && sent < count; sent++) hasRoom = stream.write(pushOf(batch));
    };
    return {
      onMessage: fill,
      onDrain: () => {
        drains++;
        fill();
      },
      onEnd: () => undefined,
    };
  });
  const channel = createGrpcNetwork().channel(`127.0.0.1:${port}`, 'data');
  context.after(() => channel.close());
  let received = 0;
  await new Promise<void>((resolve, reject) => {
    const onMessage = (): void => {
      if (++received === count) resolve();
    };
    channel.open(rpcMethods.fetch, {}, { onMessage, onEnd: ({ reason }) => reject(new Error(reason)) }).write({ positions });
  });
  assert.ok(drains > 0);
});

test('a follower with a backlog lets other work run after each read', async (context) => {
  const count = 200;
  const { port } = await startLeader(context, (stream) => {
    for (let i = 0; i < count; i++) stream.write(pushOf(Buffer.alloc(64 * 1024)));
    return noStreamEvents;
  });
  let [received, inTurn, mostInTurn] = [0, 0, 0];
  const onPush = (): void => {
    received++;
    if (inTurn === 0) setImmediate(() => (inTurn = 0));
    mostInTurn = Math.max(mostInTurn, ++inTurn);
  };
  const { events } = follow(context, `127.0.0.1:${port}`, { onPush });
  while (received < count) await once(events, 'push');
  assert.ok(mostInTurn <= 16, `${mostInTurn} pushes of 64 KiB in one turn`);
});

test('a closed port is reported as refused, by address and by name', async (context) => {
  const server = await startLeader(context, () => noStreamEvents);
  await once(follow(context, `localhost:${server.port}`).events, 'open');
  await server.close();
  for (const host of ['127.0.0.1', 'localhost']) assert.ok((await follow(context, `${host}:${server.port}`).ended).isRefused);
});

/** Forwards connections to `port`. `forward` decides what happens to each chunk. */
async function startProxy(context: TestContext, port: number, forward: (chunk: Buffer, to: Socket) => void): Promise<string> {
  const proxy = createServer((inner) => {
    const outer = connect({ port, host: '127.0.0.1', noDelay: true });
    for (const [from, to] of [
      [inner, outer],
      [outer, inner],
    ] as const) {
      from.on('data', (chunk: Buffer) => forward(chunk, to)).on('error', () => undefined);
      context.after(() => from.destroy());
    }
  }).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  context.after(() => proxy.close());
  return `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}

test('a greeting that arrives byte by byte is recognized', async (context) => {
  let isLean = false;
  const { port } = await startLeader(context, (stream) => ((isLean = stream instanceof LeanStream), noStreamEvents));
  let sending = Promise.resolve();
  const address = await startProxy(context, port, (chunk, to) => {
    for (const byte of chunk)
      sending = sending.then(() => new Promise((sent) => to.write(Buffer.of(byte), () => setImmediate(sent))));
  });
  await once(follow(context, address).events, 'open');
  assert.ok(isLean);
});

test('F2: a half-open stream ends on both sides, while an idle one stays open', async (context) => {
  const atLeader = new EventEmitter();
  const { port } = await startLeader(context, () => ({ onMessage: () => undefined, onEnd: (end) => atLeader.emit('end', end) }));
  const stock = await startLeader(context, () => noStreamEvents, false);
  const idle = [follow(context, `127.0.0.1:${port}`), follow(context, `127.0.0.1:${stock.port}`)];
  await Promise.all(idle.map(({ events }) => once(events, 'open')));
  let isFrozen = false;
  const frozen = follow(
    context,
    await startProxy(context, port, (chunk, to) => {
      if (!isFrozen) to.write(chunk);
    }),
  );
  await once(frozen.events, 'open');
  isFrozen = true;
  const [followerEnd, [leaderEnd]] = await Promise.all([frozen.ended, once(atLeader, 'end') as Promise<[RpcEnd]>]);
  for (const { reason } of [followerEnd, leaderEnd]) assert.match(reason, /sent nothing for 4000 ms/);
  for (const { seen } of idle) assert.deepEqual(seen, ['open']);
});

test('a peer that floods the leader with pings is disconnected', async (context) => {
  const { port } = await startLeader(context, () => noStreamEvents);
  const socket = connect(port, '127.0.0.1').on('error', () => undefined);
  const pings = Array.from({ length: 2_000 }, () => frameOf(FrameType.ping, 0, 0, Buffer.alloc(8)));
  socket.write(Buffer.concat([clientPreface, openingFrames, ...pings]));
  const response = Buffer.concat(await socket.toArray());
  assert.match(response.toString('latin1'), /has%20not%20read%201000%20acknowledgements/);
});
