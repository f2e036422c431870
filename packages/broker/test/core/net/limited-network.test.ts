/** Tests connection count and rate limits, using a fake network and clock. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ledger, ManualClock } from '@jackdaw/base';
import { perAddressLimits } from '@jackdaw/metadata';
import { limitedNetwork, type ConnectionQuotas, type ListenerQuotas } from '../../../src/core/net/limited-network.ts';
import type { ClientSocket, ListenOptions } from '../../../src/runtime/platform/socket-network.ts';

class FakeSocket {
  readonly remoteAddress: string;
  isDestroyed = false;
  readonly #closeListeners: (() => void)[] = [];

  constructor(remoteAddress: string) {
    this.remoteAddress = remoteAddress;
  }

  on(event: string, listener: () => void): void {
    if (event === 'close') this.#closeListeners.push(listener);
  }

  destroy(): void {
    if (this.isDestroyed) return;
    this.isDestroyed = true;
    for (const listener of this.#closeListeners) listener();
  }
}

/** Creates three listeners. Only listener 2 has its own limits. */
async function networkWith(
  changes: Partial<ConnectionQuotas>,
  own: ListenerQuotas = { maxConnections: () => 1_000, perSecond: () => 1_000 },
) {
  const clock = new ManualClock();
  clock.advance(100_000);
  const timers = new Set<{ readonly dueMs: number; readonly callback: () => void }>();
  const listeners: ListenOptions[] = [];
  const rejections: string[] = [];
  const served: unknown[] = [];
  const network = limitedNetwork(
    { listen: (listener) => Promise.resolve({ port: listeners.push(listener), close: () => Promise.resolve() }) },
    {
      clock,
      timers: {
        setTimer: (delayMs, callback) => {
          const timer = { dueMs: clock.monotonicMs() + delayMs, callback };
          timers.add(timer);
          return { cancel: () => void timers.delete(timer) };
        },
      },
      onRejected: (address, reason, isFull) => rejections.push(`${address}: ${reason}${isFull === true ? ' (full)' : ''}`),
      quotas: {
        connections: new Ledger(1_000),
        maxConnectionsOf: () => 1_000,
        perSecond: () => 1_000,
        hasDynamicLimit: () => false,
        perSecondOf: () => null,
        windows: { count: 11, lengthMs: 1_000 },
        ...changes,
      },
    },
  );
  const options = { host: '', port: 0, backlog: 1, onAcceptError: () => undefined };
  const listen = () => network.listen({ ...options, onSocket: (socket) => served.push(socket) });
  const servers = [await listen(), await listen()];
  const onSocket = (socket: ClientSocket): unknown => served.push(socket);
  servers.push(await network.withListenerQuotas(own).listen({ ...options, onSocket }));
  const connect = (address = '10.0.0.1', listener = 0): FakeSocket => {
    const socket = new FakeSocket(address);
    listeners[listener]?.onSocket(socket as unknown as ClientSocket);
    return socket;
  };
  const pass = (ms: number): void => {
    clock.advance(ms);
    for (const timer of [...timers]) if (timer.dueMs <= clock.monotonicMs() && timers.delete(timer)) timer.callback();
  };
  return { connect, pass, rejections, served, servers, timers };
}

test('limits apply across all listeners, and closing a connection frees a slot', async () => {
  const { connect, rejections, served } = await networkWith({
    connections: new Ledger(3),
    maxConnectionsOf: (ip) => (ip === '10.0.0.1' ? 2 : 1),
  });
  const first = connect('10.0.0.1', 0);
  // The same address over an IPv6 socket.
  connect('::ffff:10.0.0.1', 1);
  assert.ok(connect('10.0.0.1', 1).isDestroyed);
  connect('10.0.0.2');
  assert.ok(connect('10.0.0.3').isDestroyed);
  assert.deepEqual(rejections, ['10.0.0.1: max.connections.per.ip=2 reached', '10.0.0.3: max.connections=3 reached (full)']);
  first.destroy();
  assert.equal(connect('10.0.0.3').isDestroyed, false);
  assert.equal(served.length, 4);
});

test('connections above the per-IP rate are closed after a delay, without affecting other IPs', async () => {
  const { connect, pass, rejections, served } = await networkWith({ perSecondOf: (ip) => (ip === '10.0.0.1' ? 2 : null) });
  const sockets = Array.from({ length: 30 }, () => connect());
  const taken = served.length;
  assert.ok(taken >= 20 && taken <= 22, `2 a second for 11 windows: ${taken}`);
  assert.equal(rejections[0], '10.0.0.1: connection_creation_rate=2 exceeded');
  assert.equal(sockets.at(-1)?.isDestroyed, false, 'not at once: it would come back at once');
  connect('10.0.0.2');
  assert.equal(served.length, taken + 1);
  pass(1_000);
  assert.ok(sockets.at(-1)?.isDestroyed);
  assert.equal(served.length, taken + 1, 'those that were closed are not served');
});

test('connections above the broker-wide rate wait, unless they or their listener close', async () => {
  const { connect, pass, served, servers, timers } = await networkWith({ perSecond: () => 1 });
  const sockets = Array.from({ length: 20 }, () => connect());
  const taken = served.length;
  assert.ok(taken < 20 && timers.size === 20 - taken);
  sockets.at(-1)?.destroy();
  assert.equal(timers.size, 19 - taken);
  pass(1_000);
  assert.equal(served.length, 19);
  const late = connect();
  await servers[0]?.close();
  assert.ok(late.isDestroyed);
  pass(1_000);
  assert.equal(served.length, 19);
});

test('a per-listener connection limit does not affect other listeners', async () => {
  const { connect, rejections } = await networkWith({}, { maxConnections: () => 2, perSecond: () => 1_000 });
  const first = connect('10.0.0.1', 2);
  connect('10.0.0.2', 2);
  assert.ok(connect('10.0.0.3', 2).isDestroyed);
  assert.equal(connect('10.0.0.3', 0).isDestroyed, false);
  assert.deepEqual(rejections, ["10.0.0.3: the listener's max.connections=2 reached (full)"]);
  first.destroy();
  assert.equal(connect('10.0.0.3', 2).isDestroyed, false);
});

test('a per-listener connection rate does not delay other listeners', async () => {
  const { connect, pass, served } = await networkWith({}, { maxConnections: () => 1_000, perSecond: () => 1 });
  for (let i = 0; i < 20; i++) connect('10.0.0.1', 2);
  const taken = served.length;
  assert.ok(taken < 20, `${taken} of 20 at once, at one a second`);
  connect('10.0.0.1', 0);
  assert.equal(served.length, taken + 1);
  pass(1_000);
  assert.equal(served.length, 21);
});

test('the inter-broker listener is counted separately from the other listeners', async () => {
  const own = { maxConnections: () => 1_000, perSecond: () => 1_000, isExempt: true };
  const { connect, rejections, served } = await networkWith({ connections: new Ledger(30), perSecond: () => 1 }, own);
  for (let i = 0; i < 31; i++) connect('10.0.0.1', 0);
  assert.deepEqual(rejections, ['10.0.0.1: max.connections=30 reached (full)']);
  const taken = served.length;
  for (let i = 0; i < 30; i++) connect('10.0.0.2', 2);
  assert.equal(served.length, taken + 30, 'at once');
  assert.ok(connect('10.0.0.2', 2).isDestroyed, 'it has a limit all the same');
});

test('per-IP overrides are parsed, and host names are rejected', () => {
  assert.deepEqual(
    [...(perAddressLimits('10.0.0.1:5, [::1]:7,') ?? [])],
    [
      ['10.0.0.1', 5],
      ['0:0:0:0:0:0:0:1', 7],
    ],
  );
  assert.equal(perAddressLimits('localhost:5'), null);
  assert.equal(perAddressLimits('10.0.0.1'), null);
});

test('a dynamic limit admits a few local connections beyond it, for ten seconds', async () => {
  const { connect, pass } = await networkWith({ maxConnectionsOf: () => 0, hasDynamicLimit: () => true });
  assert.ok(connect('10.0.0.1').isDestroyed);
  const [oldest, ...others] = Array.from({ length: 17 }, () => connect('127.0.0.1'));
  assert.ok(oldest?.isDestroyed);
  assert.ok(others.every(({ isDestroyed }) => !isDestroyed));
  pass(10_000);
  assert.ok(others.every(({ isDestroyed }) => isDestroyed));
  const fromFile = await networkWith({ maxConnectionsOf: () => 0 });
  assert.ok(fromFile.connect('127.0.0.1').isDestroyed);
});
