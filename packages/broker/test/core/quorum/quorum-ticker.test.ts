/** Tests that a Raft node that sleeps through idle ticks still acts on time and is rarely woken. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { MemoryStorage, RaftNode, type RaftMessage } from '@jackdaw/raft';
import { QuorumTicker } from '../../../src/core/quorum/quorum-ticker.ts';
import { ManualTimers } from '../../runtime/time/manual-timers.ts';

const tickMs = 50;
const limits = { maxMessageBytes: 1e4, maxInflightMessages: 8, maxUncommittedBytes: 1e5, maxEntryBytes: 1e4 };

/** Starts three voters with a message latency of one millisecond. */
function startQuorum(seed: number) {
  const timers = new ManualTimers();
  const cutOff = new Set<number>();
  const deliver = (message: RaftMessage): void => {
    const to = members[message.to - 1];
    if (to === undefined || cutOff.has(message.from) || cutOff.has(message.to)) return;
    to.ticker.catchUp();
    to.node.step(message);
    to.run();
  };
  const members = [1, 2, 3].map((id) => {
    const storage = new MemoryStorage();
    const own = { id, directoryId: `d${id}`, prng: new Prng(seed * 10 + id), storage };
    const node = new RaftNode({ ...own, ...limits, voters: [1, 2, 3], electionTicks: 20, heartbeatTicks: 3 });
    const run = (): void => {
      ticker.plan();
      while (node.hasReady()) {
        const ready = node.ready();
        storage.append(ready.entries);
        if (ready.hardState !== null) storage.setHardState(ready.hardState);
        node.advance(ready);
        for (const message of [...ready.messages, ...ready.messagesAfterPersist]) timers.setTimer(1, () => deliver(message));
      }
    };
    const onTicks = (): void => {
      member.wakeUps++;
      run();
    };
    const ticker = new QuorumTicker({ node, tickMs, clock: timers.clock, timers, onTicks });
    const member = { id, node, ticker, run, wakeUps: 0 };
    ticker.start();
    return member;
  });
  timers.pass(20_000);
  const leader = members.find(({ node }) => node.status().role === 'leader');
  assert.ok(leader !== undefined);
  return { timers, cutOff, leader, followers: members.filter((member) => member !== leader) };
}

test('an idle leader is woken for its heartbeats, and no timer wakes its followers', () => {
  const { timers, leader, followers } = startQuorum(1);
  for (const member of [leader, ...followers]) member.wakeUps = 0;
  timers.pass(15_000);
  assert.deepEqual([leader.wakeUps, ...followers.map(({ wakeUps }) => wakeUps)], [100, 0, 0]);
  assert.equal(leader.node.status().role, 'leader');
});

test('E5: an isolated leader steps down within an election timeout, and no follower campaigns earlier', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const { timers, cutOff, leader, followers } = startQuorum(seed);
    timers.pass(seed * 7);
    cutOff.add(leader.id);
    timers.pass(16 * tickMs - 2);
    assert.ok(followers.every(({ node }) => node.status().leaderId === leader.id));
    timers.pass(4 * tickMs + 3);
    assert.notEqual(leader.node.status().role, 'leader');
    timers.pass(5_000);
    assert.equal(followers.filter(({ node }) => node.status().role === 'leader').length, 1);
  }
});

test('a quorum that was stalled for a minute keeps its leader', () => {
  const { timers, leader } = startQuorum(1);
  const { term } = leader.node.status();
  timers.clock.advance(60_000);
  timers.pass(5_000);
  assert.deepEqual([leader.node.status().role, leader.node.status().term], ['leader', term]);
});
