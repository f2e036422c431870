/** Tests the gRPC port's per-peer limits on streams, headers and messages, using a raw HTTP/2 client. */
import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { connect, constants, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import { test, type TestContext } from 'node:test';
import { maxMessageBytes } from '../../../src/runtime/rpc/channel-options.ts';
import { createGrpcNetwork } from '../../../src/runtime/rpc/grpc-network.ts';
import { noStreamEvents, type RpcHandlers } from '../../../src/runtime/rpc/rpc-network.ts';
import { rpcMethods } from '../../../src/runtime/rpc/services.ts';

const network = createGrpcNetwork();
const handlers: RpcHandlers = {
  raftLink: () => noStreamEvents,
  controllerLink: () => noStreamEvents,
  controllerPing: ({ clusterId }) => ({ clusterId, nodeId: 7, incarnationId: 'incarnation' }),
};

interface Served {
  readonly session: ClientHttp2Session;
  /** Checks that another peer is still served. */
  readonly answersOthers: () => Promise<boolean>;
}

async function serve(context: TestContext): Promise<Served> {
  const server = await network.serve('127.0.0.1', 0, handlers);
  const session = connect(`http://127.0.0.1:${server.port}`, { maxSendHeaderBlockLength: 1_000_000 });
  session.on('error', () => undefined);
  await once(session, 'remoteSettings');
  context.after(async () => {
    session.destroy();
    await server.close();
  });
  const answersOthers = async (): Promise<boolean> => {
    const channel = network.channel(`127.0.0.1:${server.port}`, 'control');
    const response = await channel.call(rpcMethods.controllerPing, { clusterId: 'c' }, 10_000);
    channel.close();
    return typeof response === 'object' && response.nodeId === 7;
  };
  return { session, answersOthers };
}

const testOptions = { timeout: 10_000 };

function openStream(session: ClientHttp2Session, more: Record<string, string> = {}): ClientHttp2Stream {
  const path = rpcMethods.raftLink.path;
  const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers', ...more };
  const stream = session.request(headers);
  stream.on('error', () => undefined);
  return stream;
}

/** Waits for a stream to end and returns its gRPC status or reset code. */
async function endOf(stream: ClientHttp2Stream): Promise<string> {
  let status: string | undefined;
  for (const event of ['response', 'trailers'] as const)
    stream.on(event, (headers: Record<string, string | undefined>) => (status ??= headers['grpc-status']));
  const isOver = new Promise<void>((resolve) => {
    // The server may have finished and be waiting for the client to close its side.
    for (const event of ['end', 'close'] as const) stream.once(event, () => setImmediate(resolve));
  });
  stream.resume();
  await isOver;
  stream.close();
  return status === undefined ? `reset ${stream.rstCode}` : `status ${status}`;
}

test('a peer has at most 1,000 streams at a time', testOptions, async (context) => {
  const { session, answersOthers } = await serve(context);
  assert.equal(session.remoteSettings.maxConcurrentStreams, 1_000);
  assert.ok(await answersOthers());
});

test('a peer that sends oversized headers is disconnected, and others are served', testOptions, async (context) => {
  const { session, answersOthers } = await serve(context);
  // This takes nine CONTINUATION frames, which HTTP/2 itself does not limit (CVE-2024-27983).
  const long = Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`x-${i}`, 'y'.repeat(10_000)]));
  const closed = new Promise<void>((resolve) => void session.once('close', () => resolve()));
  assert.match(await endOf(openStream(session, long)), /^reset/);
  await closed;
  assert.ok(await answersOthers());
});

test('a message that declares more than 128 MiB is rejected before it arrives', testOptions, async (context) => {
  const { session, answersOthers } = await serve(context);
  const stream = openStream(session);
  const head = Buffer.alloc(5 + 100);
  head.writeUInt32BE(maxMessageBytes + 1, 1);
  stream.write(head);
  assert.equal(await endOf(stream), 'status 8');
  assert.ok(await answersOthers());
});

test('a peer that rapidly resets streams is disconnected, and others are served', testOptions, async (context) => {
  const { session, answersOthers } = await serve(context);
  const closed = new Promise<void>((resolve) => void session.once('close', () => resolve()));
  let opened = 0;
  // The HTTP/2 library allows a burst of 1,000 resets, then 33 per second (CVE-2023-44487).
  for (; opened < 5_000 && !session.closed && !session.destroyed; opened++) {
    openStream(session).close(constants.NGHTTP2_CANCEL);
    if (opened % 50 === 0) await new Promise((resolve) => setImmediate(resolve));
  }
  await closed;
  assert.ok(opened < 5_000, 'it was never stopped');
  assert.ok(await answersOthers());
});
