/** Tests that a request to another broker ends when that broker is sidelined. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MetadataDelta } from '@jackdaw/metadata';
import { ErrorCode } from '@jackdaw/protocol';
import { peerApis } from '../../../src/core/peers/peer-apis.ts';
import { PeerClient } from '../../../src/core/peers/peer-client.ts';
import type { RpcNetwork } from '../../../src/runtime/rpc/rpc-network.ts';

function nothing(): void {}

test('transaction markers that wait for a broker fail with a retriable error once it is sidelined', async () => {
  const channel = { open: () => ({ write: nothing, cancel: nothing }), close: nothing };
  const peers = new PeerClient({
    rpc: { channel: () => channel } as unknown as RpcNetwork,
    timers: { setTimer: () => ({ cancel: nothing }) },
    nodeId: 1,
    clusterId: () => 'cluster',
    addressOf: () => 'broker-2:9093',
    local: () => assert.fail('the request is for another broker'),
  });
  const call = peers.call(2, peerApis.writeTxnMarkers, { request: { markers: [] }, timeoutMs: 30_000 });
  const changedBrokers = new Map([[2, { brokerId: 2, before: { sideline: null }, after: { sideline: { reason: 'disk' } } }]]);
  peers.onMetadata({ changedBrokers } as unknown as MetadataDelta);
  await assert.rejects(call, { errorCode: ErrorCode.NETWORK_EXCEPTION });
});
