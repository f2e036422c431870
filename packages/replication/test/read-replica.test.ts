/** Tests rack-aware replica selection for consumers (KIP-392). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { replicaInRack, type ReadableReplica } from '../src/index.ts';

function replica(nodeId: number, rack: string | null, fields: Partial<ReadableReplica> = {}): ReadableReplica {
  return { nodeId, rack, logEndOffset: 10, lastCaughtUpMs: 0, ...fields };
}

test('a consumer is sent to a follower in its rack, unless the leader is in that rack or no follower is', () => {
  const followers = [replica(2, 'b'), replica(3, 'c'), replica(4, null)];
  assert.equal(replicaInRack('b', { leaderRack: 'a', followers }), 2);
  assert.equal(replicaInRack('a', { leaderRack: 'a', followers: [...followers, replica(5, 'a')] }), null);
  assert.equal(replicaInRack('z', { leaderRack: 'a', followers }), null);
  assert.equal(replicaInRack('', { leaderRack: 'a', followers: [replica(6, '')] }), null);
});

test('within a rack, the highest log end offset wins, then the most recent caught-up time', () => {
  const behind = replica(2, 'b', { logEndOffset: 9, lastCaughtUpMs: 100 });
  const late = replica(3, 'b', { lastCaughtUpMs: 50 });
  const best = replica(4, 'b', { lastCaughtUpMs: 60 });
  for (const followers of [
    [behind, late, best],
    [best, late, behind],
  ]) {
    assert.equal(replicaInRack('b', { leaderRack: 'a', followers }), 4);
  }
});
