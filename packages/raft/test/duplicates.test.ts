/**
 * Tests how the leader handles two processes that use the same node ID (see duplicates.ts).
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Entry, Observe, RaftMessage, Voter, Voters } from '../src/index.ts';
import { ackOf, logOf, NodeUnderTest, only, preVoteOf } from './harness.ts';

const electionTicks = 10;
const voters: Voters = new Map([1, 2, 3].map((id): [number, Voter] => [id, voterIn(`d${id}`)]));

function voterIn(directoryId: string): Voter {
  return { directoryId, data: new Uint8Array(0), isVacant: false };
}

/** Creates a leader whose log records the voters and their directory IDs. */
function newLeader(): NodeUnderTest {
  const entries: Entry[] = [...logOf([1, 1]), { kind: 'voters', term: 1, index: 3, voters }];
  const leader = new NodeUnderTest({ entries, hardState: { term: 1, commitIndex: 3 } });
  leader.becomeLeader();
  leader.step(ackOf(2, 2, 4), ackOf(3, 2, 4));
  return leader;
}

function observeOf(from: number, directoryId: string): Observe {
  return { kind: 'observe', from, to: 1, directoryId, lastIndex: 0, lastTerm: 0 };
}

function ackFrom(from: number, directoryId: string, matchIndex: number): RaftMessage {
  return { ...ackOf(from, 2, matchIndex), directoryId };
}

/** Advances the leader by `ticks`, with the given processes acknowledging after each tick. */
function pass(leader: NodeUnderTest, ticks: number, responders: readonly (readonly [from: number, directoryId: string])[]): void {
  for (let tick = 0; tick < ticks; tick++) {
    leader.tick(1);
    const { lastIndex } = leader.node.status();
    leader.step(...responders.map(([from, directoryId]) => ackFrom(from, directoryId, lastIndex)));
  }
}

test('E9: an active voter is not replaced by another directory with the same node ID', () => {
  const leader = newLeader();
  const replies = leader.step(observeOf(2, 'copy'));
  assert.deepEqual(
    only(replies, 'append').map(({ to, toDirectoryId }) => [to, toDirectoryId]),
    [[2, 'copy']],
    'the other process follows, by a way of its own',
  );
  pass(leader, 8 * electionTicks, [
    [2, 'd2'],
    [2, 'copy'],
    [3, 'd3'],
  ]);
  assert.deepEqual(leader.node.voters, voters);
  const peer = leader.node.status().peers.find(({ id }) => id === 2);
  assert.deepEqual([peer?.directoryId, peer?.isCounted], ['d2', true]);
});

test("E9: a duplicate's acknowledgements do not count for the voter", () => {
  const leader = newLeader();
  leader.step(observeOf(2, 'copy'), observeOf(3, 'copy of 3'));
  leader.node.propose(new Uint8Array(1));
  leader.drain();
  leader.step(ackFrom(2, 'copy', 5), ackFrom(3, 'copy of 3', 5));
  assert.equal(leader.node.status().commitIndex, 4);
  leader.step(ackFrom(2, 'd2', 5));
  assert.equal(leader.node.status().commitIndex, 5);
});

test('E9: a new leader waits for the recorded voter even if a duplicate contacts it first', () => {
  const leader = new NodeUnderTest({
    entries: [...logOf([1, 1]), { kind: 'voters', term: 1, index: 3, voters }],
    hardState: { term: 1, commitIndex: 3 },
  });
  leader.becomeLeader();
  leader.step(observeOf(2, 'copy'), ackOf(3, 2, 4));
  pass(leader, electionTicks, [
    [2, 'copy'],
    [3, 'd3'],
  ]);
  assert.deepEqual(leader.node.voters, voters);
  leader.step(ackFrom(2, 'd2', 4));
  assert.equal(leader.node.status().peers.find(({ id }) => id === 2)?.directoryId, 'd2');
});

test('E9: a duplicate replaces the voter after a long silence, or immediately if the voter is reported gone', () => {
  for (const isGone of [false, true]) {
    const leader = newLeader();
    leader.step(observeOf(2, 'new disk'));
    const responders = [
      [2, 'new disk'],
      [3, 'd3'],
    ] as const;
    if (isGone) leader.node.reportGone(2);
    else pass(leader, 3 * electionTicks, responders);
    assert.equal(leader.node.voters?.get(2)?.directoryId, 'd2');
    pass(leader, isGone ? 2 : 2 * electionTicks, responders);
    assert.deepEqual(leader.node.voters?.get(2), voterIn('new disk'), `is gone: ${isGone}`);
    // The original process was only paused and now resumes, but it has lost the node ID.
    leader.step(observeOf(2, 'd2'));
    pass(leader, 8 * electionTicks, [...responders, [2, 'd2']]);
    assert.deepEqual(leader.node.voters?.get(2), voterIn('new disk'), `is gone: ${isGone}`);
  }
});

test('an active observer keeps its node ID, and the duplicate still receives heartbeats', () => {
  const leader = newLeader();
  leader.step(observeOf(4, 'd4'), observeOf(4, 'other'));
  const heard = [
    [2, 'd2'],
    [3, 'd3'],
    [4, 'other'],
  ] as const;
  const directoryOf4 = (): string | null | undefined => leader.node.status().observers.find(({ id }) => id === 4)?.directoryId;
  pass(leader, 8 * electionTicks, [...heard, [4, 'd4']]);
  assert.equal(directoryOf4(), 'd4');
  const heartbeats = only(leader.tick(2), 'heartbeat').filter(({ to }) => to === 4);
  assert.deepEqual(new Set(heartbeats.map(({ toDirectoryId }) => toDirectoryId)), new Set(['d4', 'other']));
  pass(leader, 5 * electionTicks, heard);
  assert.equal(directoryOf4(), 'other');
});

test('a reply is addressed to the directory ID of the requester', () => {
  const leader = newLeader();
  const rejection = only(leader.step({ ...preVoteOf(2, 3, { term: 2, index: 4 }), directoryId: 'copy' }), 'preVoteReply')[0];
  assert.deepEqual([rejection?.toDirectoryId, rejection?.isUnknownIdentity], ['copy', true]);
});
