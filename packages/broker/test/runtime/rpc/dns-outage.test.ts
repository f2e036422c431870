/** Tests inter-broker connections while DNS fails or hangs, and while addresses change. */
import assert from 'node:assert/strict';
import { describe, test, type TestContext } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { createServer as createTlsServer } from 'node:tls';
import { until } from '@jackdaw/harness';
import { pingNode } from '../../../src/core/quorum/ping-node.ts';
import { createGrpcNetwork } from '../../../src/runtime/rpc/grpc-network.ts';
import { HostLookup } from '../../../src/runtime/rpc/host-lookup.ts';
import type { LinkSecurity } from '../../../src/runtime/rpc/link-security.ts';
import type { PingResponseMessage } from '../../../src/runtime/rpc/messages.ts';
import { PeerDialer } from '../../../src/runtime/rpc/peer-dialer.ts';
import { noStreamEvents, type RpcEnd, type RpcNetwork } from '../../../src/runtime/rpc/rpc-network.ts';
import { rpcMethods } from '../../../src/runtime/rpc/services.ts';
import { authority, certificateOf } from '../../core/security/secured-brokers.ts';

type Lookup = () => Promise<{ address: string }[]>;

const name = 'broker-2.test';
const node2: PingResponseMessage = { clusterId: 'ours', nodeId: 2, incarnationId: 'first' };
const linuxOnly = { skip: process.platform !== 'linux' && 'needs a second loopback address' };

const outages = {
  fails: () => Promise.reject(new Error('getaddrinfo ENOTFOUND')),
  hangs: () => new Promise<never>(() => undefined),
};

function resolvesTo(...ips: string[]): Lookup {
  return () => Promise.resolve(ips.map((address) => ({ address })));
}

function fakeDns() {
  const dns = {
    result: resolvesTo('127.0.0.1'),
    lookups: 0,
    lines: [] as string[],
    threadPoolSize: 6,
    lookup: () => {
      dns.lookups++;
      return dns.result();
    },
    log: {
      info: (_fields: object, message: string): void => void dns.lines.push(message),
      warn: (_fields: object, message: string): void => void dns.lines.push(message),
    },
  };
  return dns;
}

function tlsFor(host: string): LinkSecurity {
  const { key, certificate } = certificateOf('broker', [host]);
  const identity = { key, cert: certificate, ca: authority.certificate };
  const server = { ...identity, requestCert: true, ALPNProtocols: ['h2'] };
  return {
    acceptor: { accept: (socket, { onSecure }) => void createTlsServer(server, onSecure).emit('connection', socket) },
    client: () => identity,
    areNamesChecked: true,
    isOptional: false,
    onRejected: () => undefined,
  };
}

async function startNode(context: TestContext, { ip = '127.0.0.1', port = 0, identity = node2, tlsName = '' } = {}) {
  const security = tlsName === '' ? null : tlsFor(tlsName);
  const node = { identity, identifyingPings: 0 };
  const server = await createGrpcNetwork({ security, isReplicationLean: true }).serve(ip, port, {
    raftLink: () => noStreamEvents,
    controllerLink: () => noStreamEvents,
    fetch: () => noStreamEvents,
    controllerPing: ({ clusterId }) => {
      if (clusterId === '') node.identifyingPings++;
      return node.identity;
    },
  });
  context.after(() => server.close());
  return Object.assign(node, server);
}

/** Returns a network that has reached a node by its name once. */
async function acquainted(context: TestContext, tlsName = '') {
  const dns = fakeDns();
  const node = await startNode(context, { tlsName });
  const network = createGrpcNetwork({ security: tlsName === '' ? null : tlsFor(tlsName), isReplicationLean: true, dns });
  const address = `${name}:${node.port}`;
  const ping = () => pingNode(network, address, { clusterId: 'ours', timeoutMs: 5_000 });
  assert.equal(incarnationOf(await ping()), 'first');
  await until('the node to be identified', () => node.identifyingPings > 0);
  // The identifying ping is ahead of this one.
  await ping();
  return { dns, node, network, address, ping };
}

function incarnationOf(response: PingResponseMessage | string): string {
  return typeof response === 'string' ? response : response.incarnationId;
}

/** Opens a Raft stream on grpc-js and a replication stream on the lean transport. */
async function openStreams(network: RpcNetwork, address: string): Promise<('open' | RpcEnd)[]> {
  const channel = network.channel(address, 'data');
  const outcomes = await Promise.all(
    (['raftLink', 'fetch'] as const).map(
      (method) =>
        new Promise<'open' | RpcEnd>((resolve) => {
          const onOpen = (): void => {
            resolve('open');
            stream.cancel();
          };
          const events = { onOpen, onMessage: () => undefined, onEnd: resolve };
          const stream =
            method === 'fetch' ? channel.open(rpcMethods.fetch, {}, events) : channel.open(rpcMethods.raftLink, {}, events);
        }),
    ),
  );
  channel.close();
  return outcomes;
}

for (const [outage, result] of Object.entries(outages)) {
  describe(`while DNS ${outage}`, () => {
    for (const tlsName of ['', name]) {
      test(`pings and streams reach a known node ${tlsName === '' ? 'in plaintext' : 'with TLS'}`, async (context) => {
        const { dns, network, address, ping } = await acquainted(context, tlsName);
        dns.result = result;
        assert.equal(incarnationOf(await ping()), 'first');
        assert.deepEqual(await openStreams(network, address), ['open', 'open']);
        await until('a warning', () => dns.lines.includes(`DNS lookup of ${name} is failing`));
      });
    }

    test('a node that restarted at its address is reached', async (context) => {
      const { dns, node, ping } = await acquainted(context);
      dns.result = result;
      node.identity = { ...node2, incarnationId: 'second' };
      assert.equal(incarnationOf(await ping()), 'second');
    });

    for (const [what, successor] of [
      ['refuses connections', null],
      ['belongs to another node', { identity: { ...node2, nodeId: 3 } }],
      ['belongs to another cluster', { identity: { ...node2, clusterId: 'theirs' } }],
      ['has a certificate for another name', { tlsName: 'broker-3.test' }],
    ] as const) {
      test(`a remembered address that ${what} is not used, and does not prove that the node is gone`, async (context) => {
        const { dns, node, network, address, ping } = await acquainted(
          context,
          successor !== null && 'tlsName' in successor ? name : '',
        );
        dns.result = result;
        await node.close();
        if (successor !== null) await startNode(context, { port: node.port, ...successor });
        const [response, ends] = await Promise.all([ping(), openStreams(network, address)]);
        assert.equal(response, 'failed');
        for (const end of ends) {
          assert.ok(end !== 'open' && !end.isRefused);
          assert.match(end.reason, /DNS lookup of broker-2\.test failed/);
        }
      });
    }
  });
}

test('the first connection after a change of address uses the new one', linuxOnly, async (context) => {
  const { dns, node, ping } = await acquainted(context);
  await startNode(context, { ip: '127.0.0.2', port: node.port, identity: { ...node2, incarnationId: 'second' } });
  dns.result = resolvesTo('127.0.0.2');
  assert.equal(incarnationOf(await ping()), 'second');
});

for (const [what, identity, tlsName] of [
  ['another node', { ...node2, nodeId: 3 }, ''],
  ['another node with the same certificate', { ...node2, nodeId: 3 }, name],
  ['a node with the same id in another cluster', { ...node2, clusterId: 'theirs' }, ''],
] as const) {
  test(`streams that have reached ${what} end, and their channel looks the name up again`, linuxOnly, async (context) => {
    const { dns, node, network, address } = await acquainted(context, tlsName);
    node.identity = identity;
    await startNode(context, { ip: '127.0.0.2', port: node.port, tlsName, identity: { ...node2, incarnationId: 'second' } });
    const channel = network.channel(address, 'data', node2);
    context.after(() => channel.close());
    const ends: RpcEnd[] = [];
    const events = { onMessage: () => undefined, onEnd: (end: RpcEnd) => void ends.push(end) };
    channel.open(rpcMethods.raftLink, {}, events);
    channel.open(rpcMethods.fetch, {}, events);
    await until('both streams to end', () => ends.length === 2);
    assert.ok(ends.every(({ isRefused }) => !isRefused));

    dns.result = resolvesTo('127.0.0.2');
    const ping = () => channel.call(rpcMethods.controllerPing, { clusterId: 'ours' }, 5_000);
    await until('the channel to reach the right node', async () => incarnationOf(await ping()) === 'second');
  });
}

test('no stream opens to an IP address while the wrong node is known to be there, and that is logged once', async (context) => {
  const { dns, node, network } = await acquainted(context);
  const address = `127.0.0.1:${node.port}`;
  const expecting = { ...network, channel: () => network.channel(address, 'data', { ...node2, nodeId: 1 }) };
  const channel = expecting.channel();
  context.after(() => channel.close());
  await new Promise((onEnd) => void channel.open(rpcMethods.raftLink, {}, { onMessage: () => undefined, onEnd }));
  for (const end of await openStreams(expecting, address)) assert.match(end === 'open' ? end : end.reason, /belongs to node 2/);
  assert.deepEqual(dns.lines, [`${address} leads to node 2 instead of node 1, retrying`]);
  node.identity = { ...node2, nodeId: 1 };
  assert.deepEqual(await openStreams(expecting, address), ['open', 'open']);
});

test('a connection does not wait for the ping that checks it', async (context) => {
  const { port } = await startNode(context);
  const socket = await new PeerDialer(null, fakeDns(), outages.hangs).connect(`${name}:${port}`, { expected: node2 });
  assert.equal(socket.readyState, 'open');
  socket.destroy();
});

test('a refused connection at an address that DNS returns slowly still proves that the node is gone', async (context) => {
  const { dns, node, ping } = await acquainted(context);
  await node.close();
  dns.result = () => delay(300).then(resolvesTo('127.0.0.1'));
  assert.equal(await ping(), 'refused');
});

test('a name with several addresses is reached at any of them, and refuses only if none accepts', linuxOnly, async (context) => {
  const { dns, node, ping } = await acquainted(context);
  dns.result = resolvesTo('127.0.0.2', '127.0.0.1');
  assert.equal(incarnationOf(await ping()), 'first');
  await node.close();
  assert.equal(await ping(), 'refused');
});

test('a silent old address does not delay a name that resolves again', async (context) => {
  const { port } = await startNode(context);
  const dns = fakeDns();
  let ping = (): Promise<PingResponseMessage> => Promise.resolve(node2);
  const dialer = new PeerDialer(null, dns, () => ping());
  (await dialer.connect(`${name}:${port}`)).destroy();
  dns.result = outages.fails;
  ping = () => {
    dns.result = resolvesTo('127.0.0.1');
    return outages.hangs();
  };
  (await dialer.connect(`${name}:${port}`)).destroy();
  assert.equal(dns.lookups, 3);
});

test('hanging lookups of a name take at most a third of the thread pool, and leave room for other names', async () => {
  const dns = fakeDns();
  const hosts = new HostLookup(dns);
  dns.result = outages.hangs;
  for (const expectedLookups of [1, 2]) {
    await Promise.allSettled(Array.from({ length: 50 }, () => hosts.resolve(name)));
    assert.equal(dns.lookups, expectedLookups);
  }
  const third = hosts.resolve(name);
  dns.result = resolvesTo('127.0.0.1');
  assert.deepEqual(await hosts.resolve('broker-3.test'), ['127.0.0.1']);
  await assert.rejects(third);
});

test('an outage is logged once with the name, and so is its end', async () => {
  const dns = fakeDns();
  const hosts = new HostLookup(dns);
  for (const result of [outages.fails, outages.fails, resolvesTo('127.0.0.1'), resolvesTo('127.0.0.1')]) {
    dns.result = result;
    await Promise.allSettled([hosts.resolve(name)]);
  }
  assert.deepEqual(dns.lines, [`DNS lookup of ${name} is failing`, `DNS resolves ${name} again`]);
});
