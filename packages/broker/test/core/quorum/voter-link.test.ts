/** Tests connecting to a voter that may be at one of several addresses. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import type { RpcNetwork, RpcStreamEvents } from '../../../src/runtime/rpc/rpc-network.ts';
import type { RaftFrame } from '../../../src/runtime/rpc/raft-codec.ts';
import { VoterLink } from '../../../src/core/quorum/voter-link.ts';

/** Creates a link over a fake network. `nodes` maps addresses to node ids, and streams stay open until they are ended. */
function linkWith(context: TestContext, nodes: Map<string, number>, addresses: readonly string[]) {
  const events: string[] = [];
  const open = new Map<string, RpcStreamEvents<RaftFrame>>();
  const timers: (() => void)[] = [];
  const rpc = {
    channel: (address: string) => ({
      open: (_method: unknown, _headers: unknown, reported: RpcStreamEvents<RaftFrame>) => {
        queueMicrotask(() => {
          if (!nodes.has(address)) return reported.onEnd({ reason: 'ECONNREFUSED', isRefused: true });
          open.set(address, reported);
          reported.onOpen?.();
        });
        return {
          queuedMessages: 0,
          write: () => events.push(`sent to ${address}`) > 0,
          end: () => undefined,
          cancel: () => undefined,
        };
      },
      call: () => Promise.resolve({ clusterId: 'c', nodeId: nodes.get(address), incarnationId: 'i' }),
      close: () => undefined,
    }),
  } as unknown as RpcNetwork;
  const link = new VoterLink(addresses, {
    rpc,
    timers: {
      setTimer(_delayMs, callback) {
        timers.push(callback);
        return { cancel: () => void timers.splice(timers.indexOf(callback), 1) };
      },
    },
    id: 2,
    clusterId: () => 'c',
    headers: () => ({}),
    onFrame: () => undefined,
    onReached: (address) => events.push(`reached at ${address}`),
    onBroken: () => events.push('broken'),
    onNotReached: (address, reason) => events.push(`not at ${address}: ${reason}`),
    onUnreachable: () => events.push('gone'),
  });
  context.after(() => link.close());
  /** Fires all pending timers, for the given number of rounds. */
  const pass = async (rounds: number): Promise<void> => {
    for (let round = 0; round < rounds; round++) {
      for (const callback of timers.splice(0)) callback();
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
  return { link, events, open, pass };
}

test('a moved voter is found at its next address, and reconnected at the last working one', async (context) => {
  const nodes = new Map([['new:1', 2]]);
  const { link, events, open, pass } = linkWith(context, nodes, ['old:1', 'new:1']);
  link.start();
  await pass(3);
  assert.deepEqual(events.splice(0), ['not at old:1: ECONNREFUSED', 'reached at new:1']);
  assert.equal(link.reachedAt, 'new:1');
  link.use(['new:1']);
  open.get('new:1')?.onEnd({ reason: 'reset', isRefused: false });
  await pass(3);
  assert.deepEqual(events.splice(0), ['broken', 'reached at new:1']);
});

test('another node at an old address is not mistaken for the voter', async (context) => {
  const { link, events, pass } = linkWith(context, new Map([['old:1', 1], ['new:1', 2]]), ['old:1', 'new:1']); // prettier-ignore
  link.start();
  await pass(4);
  assert.deepEqual(events, ['not at old:1: that address belongs to node 1', 'reached at new:1']);
});

test('a voter is gone when nothing listens at any of its addresses', async (context) => {
  const nodes = new Map<string, number>();
  const { link, events, pass } = linkWith(context, nodes, ['old:1', 'new:1']);
  link.start();
  await pass(2);
  assert.deepEqual([link.isGone, events.filter((event) => event === 'gone').length], [true, 1]);
  nodes.set('old:1', 2);
  await pass(3);
  assert.deepEqual([link.isGone, link.reachedAt], [false, 'old:1']);
});

test('a voter is redialed when the quorum records a new address for it', async (context) => {
  const nodes = new Map([['old:1', 2], ['new:1', 2]]); // prettier-ignore
  const { link, pass } = linkWith(context, nodes, ['old:1']);
  link.start();
  await pass(1);
  assert.equal(link.reachedAt, 'old:1');
  link.use(['new:1', 'old:1']);
  await pass(2);
  assert.equal(link.reachedAt, 'new:1');
});
