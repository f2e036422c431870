/** Tests connecting to another broker: timeouts, proxy settings, and when a peer is considered down. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { test, type TestContext } from 'node:test';
import { connectLimits } from '../../../src/runtime/rpc/channel-options.ts';
import { createGrpcNetwork } from '../../../src/runtime/rpc/grpc-network.ts';
import { noStreamEvents, type RpcEnd } from '../../../src/runtime/rpc/rpc-network.ts';
import { rpcMethods } from '../../../src/runtime/rpc/services.ts';

const network = createGrpcNetwork();
const question = { clusterId: '' };

/** Starts a server that accepts and records connections but never responds. */
async function silentServer(context: TestContext): Promise<{ port: number; connections: Socket[]; server: Server }> {
  const connections: Socket[] = [];
  const server = createServer((socket) => void connections.push(socket.on('error', () => undefined).resume()));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  context.after(() => {
    for (const socket of connections) socket.destroy();
    server.close();
  });
  return { port: (server.address() as AddressInfo).port, connections, server };
}

test('a connection to a peer that never responds times out', async (context) => {
  const { port } = await silentServer(context);
  const channel = network.channel(`127.0.0.1:${port}`, 'control');
  context.after(() => channel.close());
  const began = performance.now();
  const end = await new Promise<RpcEnd>((resolve) => {
    channel.open(rpcMethods.raftLink, {}, { onMessage: () => undefined, onEnd: resolve });
  });
  assert.match(end.reason, /sent nothing/);
  assert.equal(end.isRefused, false);
  assert.ok(performance.now() - began >= connectLimits.firstByteMs - 100);
});

test('inter-broker links ignore the http_proxy variable', async (context) => {
  const proxy = await silentServer(context);
  const before = process.env['http_proxy'];
  process.env['http_proxy'] = `http://127.0.0.1:${proxy.port}`;
  context.after(() => {
    if (before === undefined) delete process.env['http_proxy'];
    else process.env['http_proxy'] = before;
  });
  const handlers = { raftLink: () => noStreamEvents, controllerLink: () => noStreamEvents };
  const controllerPing = (): { clusterId: string; nodeId: number; incarnationId: string } => ({
    clusterId: '',
    nodeId: 7,
    incarnationId: '',
  });
  const server = await network.serve('127.0.0.1', 0, { ...handlers, controllerPing });
  context.after(() => server.close());
  const channel = network.channel(`127.0.0.1:${server.port}`, 'control');
  context.after(() => channel.close());
  const response = await channel.call(rpcMethods.controllerPing, question, 5_000);
  assert.equal(typeof response === 'object' && response.nodeId, 7);
  assert.equal(proxy.connections.length, 0);
});

test('only a refused connection means that a peer is down, not a DNS failure or a reset', async (context) => {
  const ask = async (address: string): Promise<unknown> => {
    const channel = network.channel(address, 'control');
    const response = await channel.call(rpcMethods.controllerPing, question, 5_000);
    channel.close();
    return response;
  };
  const gone = await silentServer(context);
  gone.server.close();
  await once(gone.server, 'close');
  assert.equal(await ask(`127.0.0.1:${gone.port}`), 'refused');
  // DNS labels have at most 63 characters, so this name fails without a query.
  assert.equal(await ask(`${'x'.repeat(64)}:${gone.port}`), 'failed');
  const breaking = createServer((socket) => void socket.destroy()).listen(0, '127.0.0.1');
  await once(breaking, 'listening');
  context.after(() => breaking.close());
  assert.equal(await ask(`127.0.0.1:${(breaking.address() as AddressInfo).port}`), 'failed');
});
