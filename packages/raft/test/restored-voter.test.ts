/**
 * Tests the defenses against a voter that was restored from an old copy: the first election after a restart waits for all
 * voters, and a node leaves the quorum if the leader lacks committed entries.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PreVoteReply, RaftMessage } from '../src/index.ts';
import { appendOf, entryOf, logOf, noIdentities, NodeUnderTest, only, preVoteOf, voteOf } from './harness.ts';

const fromLeader = { from: 2, to: 1, term: 3 };
const contradictions: Record<string, RaftMessage> = {
  'an entry of another term': appendOf({ term: 3, prev: { term: 1, index: 2 }, entries: [entryOf(3, 3)] }),
  'an entry with other content': appendOf({ term: 2, prev: { term: 1, index: 2 }, entries: [entryOf(2, 3, 'other')] }),
  'a preceding entry of another term': appendOf({ term: 3, prev: { term: 3, index: 4 } }),
  'a later entry of an earlier term': appendOf({ term: 3, prev: { term: 1, index: 9 } }),
  'a heartbeat': { kind: 'heartbeat', ...fromLeader, commitIndex: 3, commitTerm: 3 },
  'a snapshot': {
    kind: 'snapshot',
    ...fromLeader,
    snapshot: { metadata: { index: 3, term: 3, identities: noIdentities, voters: null }, data: new Uint8Array(0) },
  },
};

for (const [name, message] of Object.entries(contradictions)) {
  test(`a node keeps its log and leaves the quorum if the leader contradicts a committed entry with ${name}`, () => {
    const entries = logOf([1, 1, 2, 2]);
    const voter = new NodeUnderTest({ entries, hardState: { commitIndex: 4 } });
    assert.deepEqual(voter.step(message), []);
    assert.deepEqual(voter.node.divergence, { leaderId: 2, commitIndex: 4 });
    voter.node.campaign();
    assert.deepEqual([...voter.step(voteOf(3, 9, { term: 8, index: 9 })), ...voter.tick(100)], []);
    assert.deepEqual(voter.storage.entries(1, 5, Infinity), entries);
    assert.deepEqual(voter.storage.initialState(), { term: 2, vote: null, commitIndex: 4 });
  });
}

test('resent committed entries and a conflict above the commit index are not a divergence', () => {
  const voter = new NodeUnderTest({ entries: logOf([1, 1, 2, 2]), hardState: { commitIndex: 3 } });
  voter.step(appendOf({ term: 3, prev: { term: 0, index: 0 }, entries: logOf([1, 1, 2, 3]) }));
  voter.step(appendOf({ term: 3, prev: { term: 2, index: 3 }, entries: [entryOf(3, 4)] }));
  assert.deepEqual([voter.node.divergence, voter.storage.term(4)], [null, 3]);
});

function grantOf(from: number): PreVoteReply {
  return { kind: 'preVoteReply', from, to: 1, term: 2, directoryId: `d${from}`, isGranted: true, isUnknownIdentity: false };
}

function restartedWithMajority(): NodeUnderTest {
  const voter = new NodeUnderTest({ entries: logOf([1, 1]), restartGraceTicks: 20 });
  voter.node.campaign();
  assert.deepEqual(only(voter.step(grantOf(3)), 'vote'), []);
  return voter;
}

test('the first election after a restart starts as soon as every voter has granted the pre-vote', () => {
  assert.equal(only(restartedWithMajority().step(grantOf(2)), 'vote').length, 2);
});

test('the first election after a restart settles for a majority after the grace period', () => {
  const voter = restartedWithMajority();
  voter.step({ ...grantOf(2), term: 1, isGranted: false });
  voter.tick(19);
  assert.deepEqual(only(voter.step(grantOf(3)), 'vote'), []);
  voter.tick(1);
  assert.equal(only(voter.step(grantOf(3)), 'vote').length, 2);
});

test('a restarted voter campaigns at once if a candidate has a shorter log', () => {
  const voter = new NodeUnderTest({ entries: logOf([1, 1]), restartGraceTicks: 20 });
  assert.equal(only(voter.step(preVoteOf(2, 2, { term: 1, index: 1 })), 'preVote').length, 2);
});
