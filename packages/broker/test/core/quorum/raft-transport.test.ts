/** Tests incoming streams, especially those of two processes that claim to be the same voter. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RaftTransport } from '../../../src/core/quorum/raft-transport.ts';
import type { RpcNetwork } from '../../../src/runtime/rpc/rpc-network.ts';

/** Creates node 1's transport, and a function that connects processes of node 2 with the same directory id. */
function transportWith(answering: ReadonlyMap<string, string>) {
  const events: string[] = [];
  const accepted: number[] = [];
  const response = { clusterId: 'c', nodeId: 2, directoryId: 'd' };
  const rpc = {
    channel: (address: string) => ({
      call: () => {
        const incarnationId = answering.get(address);
        return Promise.resolve(incarnationId === undefined ? 'refused' : { ...response, incarnationId });
      },
      close: () => undefined,
    }),
  } as unknown as RpcNetwork;
  const ignore = (): void => undefined;
  const transport = new RaftTransport({
    rpc,
    nodeId: 1,
    timers: { setTimer: () => ({ cancel: ignore }) },
    ownAddress: () => 'one:1',
    incarnationId: 'own',
    clusterId: () => 'c',
    recordedDirectoryOf: () => null,
    registeredAt: () => 'two:1',
    onMessage: ignore,
    onReached: ignore,
    onAccepted: (peer) => accepted.push(peer),
    onBroken: ignore,
    onUnreachable: ignore,
    onNotReached: ignore,
    onIdTaken: ignore,
    onRejected: (_peer, reason) => events.push(`refused ${reason}`),
  });
  const connect = async (address: string, incarnationId: string): Promise<void> => {
    const stream = { queuedMessages: 0, write: () => true, end: ignore, cancel: () => events.push(`${incarnationId} is ended`) };
    const headers = { 'jackdaw-node-id': '2', 'jackdaw-cluster-id': 'c', 'jackdaw-address': address };
    const reported = transport.handleLink(stream, headers);
    reported.onMessage({ from: 2, to: 1, directoryId: 'd', incarnationId });
    await new Promise((resolve) => setImmediate(resolve));
  };
  return { connect, events, accepted };
}

test('a peer that opens a stream is reported, although this node never dials it', async () => {
  const { connect, accepted } = transportWith(new Map([['two:1', 'first']]));
  await connect('two:1', 'first');
  assert.deepEqual(accepted, [2]);
});

test('E9: a voter with a copied directory is rejected, and the log names the holder of its id', async () => {
  const { connect, events } = transportWith(
    new Map([
      ['two:1', 'first'],
      ['copy:1', 'second'],
    ]),
  );
  await connect('two:1', 'first');
  await connect('copy:1', 'second');
  assert.deepEqual(events, ['refused at copy:1: its node.id is taken by the node at two:1', 'second is ended']);
});

test('a voter that returns after a power loss replaces its old stream without a rejection', async () => {
  const { connect, events } = transportWith(new Map([['two:1', 'after']]));
  await connect('two:1', 'before');
  await connect('two:1', 'after');
  assert.deepEqual(events, ['before is ended']);
});
