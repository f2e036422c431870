/** Tests the vote of a node whose disk may have lost acknowledged entries. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftMessage, RaftOptions } from '../src/index.ts';
import { ackOf, appendOf, entryOf, logOf, NodeUnderTest, only, preVoteOf, voteOf } from './harness.ts';

const short = { term: 1, index: 2 };
const long = { term: 1, index: 4 };

function unverified(options: Partial<RaftOptions> = {}): NodeUnderTest {
  return new NodeUnderTest({ entries: logOf([1, 1]), isLogUnverified: true, ...options });
}

function isGranted(voter: NodeUnderTest, request: RaftMessage): boolean {
  const replies = voter.step(request);
  return [...only(replies, 'preVoteReply'), ...only(replies, 'voteReply')].some((reply) => reply.isGranted);
}

test('an unverified voter supports only the best log, once both other voters have reported', () => {
  const voter = unverified();
  assert.equal(isGranted(voter, preVoteOf(2, 2, short)), false);
  assert.equal(isGranted(voter, voteOf(2, 2, short)), false);
  assert.equal(isGranted(voter, preVoteOf(3, 3, long)), true);
  assert.equal(isGranted(voter, preVoteOf(2, 3, short)), false);
  assert.equal(isGranted(voter, voteOf(2, 3, short)), false);
  assert.equal(isGranted(voter, voteOf(3, 3, long)), true);
});

test('with five voters, reports from three are enough', () => {
  const voter = unverified({ voters: [1, 2, 3, 4, 5] });
  assert.deepEqual(
    [2, 3, 4].map((from) => isGranted(voter, preVoteOf(from, 2, short))),
    [false, false, true],
  );
});

test('an unverified voter is elected only if no reported log is ahead of its own', () => {
  for (const [reports, role] of [
    [[short], 'follower'],
    [[short, long], 'follower'],
    [[short, short], 'leader'],
  ] as const) {
    const voter = unverified();
    voter.step(...reports.map((end, i) => preVoteOf(i + 2, 2, end)));
    voter.becomeLeader();
    assert.equal(voter.node.status().role, role);
    if (role === 'leader') voter.step(ackOf(2, 2, voter.node.status().lastIndex));
    assert.equal(voter.node.isLogUnverified, role !== 'leader');
  }
});

test('a sole voter elects itself', () => {
  const voter = unverified({ voters: [1] });
  voter.becomeLeader([]);
  assert.deepEqual([voter.node.status().role, voter.node.isLogUnverified], ['leader', false]);
});

test("a log is verified once the leader's commit index is durable here and is from the leader's term", () => {
  const voter = unverified();
  voter.step(appendOf({ term: 2, prev: short, commitIndex: 2 }));
  assert.equal(voter.node.isLogUnverified, true);
  voter.step(appendOf({ term: 2, prev: short, entries: [entryOf(2, 3)], commitIndex: 4 }));
  assert.equal(voter.node.isLogUnverified, true);
  voter.node.step(appendOf({ term: 2, prev: { term: 2, index: 3 }, entries: [entryOf(2, 4)], commitIndex: 4 }));
  assert.equal(voter.node.isLogUnverified, true);
  voter.drain();
  assert.equal(voter.node.isLogUnverified, false);
});
