/**
 * Tests voters with wiped disks: which votes and acknowledgements count, and when a voter is readmitted (invariant E9,
 * explained in admission.ts).
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Entry, Identities, RaftMessage } from '../src/index.ts';
import { VoterHistory } from '../src/voter-history.ts';
import { ackOf, appendOf, entryOf, logOf, NodeUnderTest, only, preVoteOf, voteOf } from './harness.ts';

const known: Identities = new Map([
  [1, 'd1'],
  [2, 'd2'],
  [3, 'd3'],
]);

function identitiesAt(index: number, identities: Identities, term = 1): Entry {
  return { kind: 'identities', term, index, identities };
}

/** Creates a node whose log ends with a committed entry, at index 3, that records the directory IDs of all three voters. */
function settledNode(): NodeUnderTest {
  const entries = [...logOf([1, 1]), identitiesAt(3, known)];
  return new NodeUnderTest({ entries, hardState: { term: 1, commitIndex: 3 } });
}

test('E9: votes and vote requests from an unrecorded directory ID are not counted', () => {
  const voter = settledNode();
  const request = voteOf(2, 2, { term: 9, index: 9 });
  const reply = only(voter.step({ ...request, directoryId: 'other' }), 'voteReply')[0];
  assert.deepEqual([reply?.isGranted, reply?.isUnknownIdentity], [false, true]);
  assert.equal(voter.node.status().term, 1, 'and does not move the term');

  const candidate = settledNode();
  candidate.node.campaign();
  candidate.drain();
  const grant: RaftMessage = {
    kind: 'preVoteReply',
    from: 2,
    to: 1,
    term: 2,
    directoryId: 'other',
    isGranted: true,
    isUnknownIdentity: false,
  };
  candidate.step(grant);
  assert.equal(candidate.node.status().role, 'preCandidate');
  assert.equal(candidate.node.status().voters[1]?.mismatchedDirectoryId, 'other');
  candidate.step({ ...grant, directoryId: 'd2' });
  assert.equal(candidate.node.status().role, 'candidate');
  candidate.step({ ...grant, kind: 'voteReply', directoryId: 'other' });
  assert.equal(candidate.node.status().role, 'candidate');
});

test("E9: a wiped voter's acknowledgements commit nothing, and its previous progress is discarded", () => {
  const leader = settledNode();
  leader.becomeLeader();
  leader.step(ackOf(2, 2, 3));
  assert.equal(leader.node.status().peers[0]?.matchIndex, 3);
  leader.node.reportGone(2);
  leader.step({ ...ackOf(2, 2, 4), directoryId: 'new' });
  assert.equal(leader.node.status().commitIndex, 3, 'the leader and a wiped disk hold 4: one of three');
  leader.node.reportGone(2);
  leader.step({ kind: 'heartbeatReply', from: 2, to: 1, term: 2, directoryId: 'newer' });
  assert.equal(leader.node.status().peers[0]?.matchIndex, 0);
});

test('E9: wiped voters are readmitted one at a time, after catching up, by a majority of the recorded voters', () => {
  const entries = [...logOf([1, 1]), identitiesAt(3, new Map([...known, [4, 'd4'], [5, 'd5']]))];
  const leader = new NodeUnderTest({ voters: [1, 2, 3, 4, 5], entries, hardState: { term: 1, commitIndex: 3 } });
  leader.becomeLeader();
  leader.node.reportGone(4);
  leader.node.reportGone(5);
  leader.step({ ...ackOf(4, 2, 3), directoryId: 'x4' }, { ...ackOf(5, 2, 3), directoryId: 'x5' });
  leader.step(ackOf(2, 2, 4));
  assert.equal(leader.node.status().lastIndex, 4, 'no commit in the own term yet');
  leader.step(ackOf(3, 2, 4));
  assert.equal(leader.node.status().commitIndex, 4);
  assert.equal(leader.node.status().lastIndex, 4, 'neither holds entry 4');
  leader.step({ ...ackOf(4, 2, 4), directoryId: 'x4' }, { ...ackOf(5, 2, 4), directoryId: 'x5' });
  assert.equal(leader.node.status().lastIndex, 5, 'one re-admission');
  leader.step({ ...ackOf(4, 2, 5), directoryId: 'x4' }, { ...ackOf(5, 2, 5), directoryId: 'x5' }, ackOf(2, 2, 5));
  assert.equal(leader.node.status().commitIndex, 4, '2 and the leader are two of the five known');
  leader.step(ackOf(3, 2, 5));
  const { commitIndex, lastIndex, voters } = leader.node.status();
  assert.deepEqual([commitIndex, lastIndex], [5, 6], 'committed by the known ones, and the next proposed');
  assert.deepEqual([voters[3]?.directoryId, voters[4]?.directoryId], ['x4', 'd5']);
  // Node 4 counts again, so the leader, 2 and 4 form a majority.
  leader.step(ackOf(2, 2, 6), { ...ackOf(4, 2, 6), directoryId: 'x4' });
  assert.equal(leader.node.status().commitIndex, 6);
});

test('E9: a change of identities takes effect once it is committed or followed by another change', () => {
  const book = new VoterHistory({ index: 0, term: 0, identities: new Map(), voters: null }, [1]);
  book.append(identitiesAt(2, new Map([[1, 'd1']])));
  assert.deepEqual([...book.inForce(0).identities], [[1, 'd1']], 'a first record narrows at once');
  book.append(identitiesAt(5, new Map([[1, 'x1']])));
  assert.deepEqual([...book.inForce(2).identities], [[1, 'd1']]);
  assert.deepEqual([...book.inForce(0).identities], [[1, 'd1']], 'its successor shows that the first is committed');
  assert.deepEqual([...book.inForce(5).identities], [[1, 'x1']]);
  book.truncateFrom(4);
  assert.equal(book.latestIndex(), 2);
  book.append(identitiesAt(6, new Map([[1, 'y1']])));
  book.compact(6);
  assert.deepEqual([...book.at(7).identities], [[1, 'y1']]);
});

test('E9: a voter recorded with another directory ID acts as an observer and neither campaigns nor votes', () => {
  const wiped = new NodeUnderTest({
    directoryId: 'new',
    entries: [...logOf([1, 1]), identitiesAt(3, known)],
    hardState: { term: 1, commitIndex: 3 },
  });
  const sent = wiped.tick(60);
  assert.deepEqual([...new Set(sent.map((message) => message.kind))], ['observe']);
  assert.equal(wiped.node.status().noLeaderReason, 'notReadmitted');
  const reply = only(wiped.step(voteOf(2, 2, { term: 9, index: 9 })), 'voteReply')[0];
  assert.equal(reply?.isGranted, false);
});

test('E9: a voter with no record of itself waits for all the others before it settles for a majority', () => {
  const fresh = new NodeUnderTest({ entries: logOf([1]), hardState: { term: 1 } });
  const grant: RaftMessage = {
    kind: 'preVoteReply',
    from: 2,
    to: 1,
    term: 2,
    directoryId: 'd2',
    isGranted: true,
    isUnknownIdentity: false,
  };
  fresh.node.campaign();
  fresh.step(grant);
  assert.equal(fresh.node.status().role, 'preCandidate', '3 might remember a quorum');
  fresh.tick(30);
  fresh.node.campaign();
  fresh.step(grant);
  assert.equal(fresh.node.status().role, 'candidate', 'after three election timeouts a majority is enough');

  const rejected = new NodeUnderTest();
  rejected.node.campaign();
  rejected.step(
    { ...grant, term: 1 },
    { ...grant, term: 1, from: 3, directoryId: 'd3', isGranted: false, isUnknownIdentity: true },
  );
  assert.equal(rejected.node.status().noLeaderReason, 'notReadmitted');
  assert.deepEqual(only(rejected.tick(60), 'preVote'), []);
});

test('E9: a returning voter with an empty log neither campaigns nor votes for another empty log', () => {
  const voter = new NodeUnderTest({ isReturning: true });
  voter.node.campaign();
  // It only asks for the leader, which may no longer count it as a voter.
  assert.deepEqual(new Set(voter.tick(500).map(({ kind }) => kind)), new Set(['observe']));
  const empty = { term: 0, index: 0 };
  assert.equal(only(voter.step(preVoteOf(2, 1, empty)), 'preVoteReply')[0]?.isGranted, false);
  assert.equal(only(voter.step(voteOf(2, 1, empty)), 'voteReply')[0]?.isGranted, false);
  assert.equal(only(voter.step(voteOf(3, 2, { term: 1, index: 1 })), 'voteReply')[0]?.isGranted, true);
});

test('E9: a returning voter campaigns once it has a log', () => {
  assert.notDeepEqual(only(new NodeUnderTest({ isReturning: true, entries: logOf([1]) }).tick(25), 'preVote'), []);
});

test('E9: a voter leaves the quorum if the leader continues its log with another directory than the recorded one', () => {
  const others = new Map([...known, [2, 'x2'], [3, 'x3']]);
  const voter = settledNode();
  voter.step(appendOf({ term: 2, prev: { term: 1, index: 3 }, entries: [entryOf(2, 4), identitiesAt(5, others, 2)] }));
  assert.deepEqual([voter.node.divergence, voter.node.status().lastIndex], [{ leaderId: 2, commitIndex: 3 }, 3]);
});

test('E9: a voter follows a leader that an earlier leader has readmitted', () => {
  const readmitted = new Map([...known, [2, 'x2']]);
  const entries = [identitiesAt(4, readmitted), entryOf(2, 5), identitiesAt(6, new Map([...readmitted, [3, 'x3']]), 2)];
  const voter = settledNode();
  voter.step(appendOf({ term: 2, prev: { term: 1, index: 3 }, entries }));
  assert.deepEqual([voter.node.divergence, voter.node.status().lastIndex], [null, 6]);
});

test('E9: an empty voter forms a cluster only once every voter has granted its pre-vote', () => {
  const empty = new NodeUnderTest();
  const replyOf = (from: number, isGranted: boolean): RaftMessage => {
    const term = isGranted ? 1 : 0;
    return { kind: 'preVoteReply', from, to: 1, term, directoryId: `d${from}`, isGranted, isUnknownIdentity: false };
  };
  const votesAfter = (...replies: RaftMessage[]): number => {
    empty.tick(1_000);
    empty.node.campaign();
    return only(empty.step(...replies), 'vote').length;
  };
  assert.deepEqual(empty.node.awaitedVoters, [2, 3]);
  assert.equal(votesAfter(replyOf(2, true)), 0);
  assert.deepEqual(empty.node.awaitedVoters, [3]);
  // A voter that has partitions but no metadata responds like this.
  assert.equal(votesAfter(replyOf(2, true), replyOf(3, false)), 0);
  assert.deepEqual(empty.node.awaitedVoters, [3]);
  assert.equal(votesAfter(replyOf(2, true), replyOf(3, true)), 2);
  assert.deepEqual(empty.node.awaitedVoters, []);
});
