/** Tests that Raft heartbeats stay compatible with 0.3.0, whose messages have a `round` field that is now reserved. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { frameOf, messageOf } from '../../../src/runtime/rpc/raft-codec.ts';
import { rpcMethods } from '../../../src/runtime/rpc/services.ts';

const { requestDeserialize, requestSerialize } = rpcMethods.raftLink;
const reply = { kind: 'heartbeatReply', from: 1, to: 2, term: 3, directoryId: 'd' } as const;

test('a heartbeat and its reply from 0.3.0 are decoded, ignoring their round number', () => {
  // From node 1 to node 2 in term 3, with round 9.
  const heartbeatBytes = Buffer.from('080210041803820106080410091802', 'hex');
  const replyBytes = Buffer.from('0802100418032201648a01020809', 'hex');
  const heartbeat = { kind: 'heartbeat', from: 1, to: 2, term: 3, commitIndex: 4, commitTerm: 2 };
  assert.deepEqual(messageOf(requestDeserialize(heartbeatBytes)), heartbeat);
  assert.deepEqual(messageOf(requestDeserialize(replyBytes)), reply);
});

test('a heartbeat reply, which has no fields of its own, survives encoding and decoding', () => {
  assert.deepEqual(messageOf(requestDeserialize(requestSerialize(frameOf(reply)))), reply);
});
