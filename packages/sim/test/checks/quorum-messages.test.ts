/**
 * Tests that the quorum checks detect stale pre-votes, votes that violate a leader lease, and stray entries in the database.
 */
import { test } from 'node:test';
import { QuorumMessages } from '../../src/checks/quorum-messages.ts';
import { QuorumStore } from '../../src/checks/quorum-store.ts';
import type { LiveNode } from '../../src/checks/watch.ts';
import type { SimCluster } from '../../src/cluster/sim-cluster.ts';
import type { QuorumFrame, QuorumTap } from '../../src/world/quorum-tap.ts';
import { assertCheckFails, normalEntry } from './fakes.ts';
import { MemoryStorage } from '@jackdaw/raft';

const electionMs = 1_000;

/** Fakes node 1 of a three-voter quorum, with the check attached. */
function voter(): {
  readonly receive: (frame: Partial<QuorumFrame>) => void;
  readonly send: (frame: Partial<QuorumFrame>) => void;
  readonly state: { role: string; term: number; leaderId: number | null };
  readonly campaign: (term: number) => void;
  readonly wait: (ms: number) => void;
  readonly pause: (ms: number) => void;
  readonly runCheck: () => void;
} {
  const state = { role: 'follower', term: 1, leaderId: 3 as number | null };
  const loop = { nowMs: 10_000 };
  let softState: object = {};
  const process = { clock: { monotonicMs: () => loop.nowMs }, pausedUntilMs: 0 };
  const quorum = {
    status: state,
    get softState() {
      return softState;
    },
  };
  const node = { id: 1, process, services: { quorum } };
  const world = { loop, quorumTap: null as QuorumTap | null };
  const plan = { voters: [1, 2, 3], settings: { 'controller.quorum.election.timeout.ms': String(electionMs) } };
  const cluster = { plan, world, nodes: [node] };
  const check = new QuorumMessages(cluster as unknown as SimCluster);
  const live = { node, process, services: node.services, label: 'node 1', cluster } as unknown as LiveNode;
  type Process = Parameters<QuorumTap['onSent']>[0];
  return {
    receive: (frame) => world.quorumTap?.onDelivered(process as unknown as Process, { from: 2, to: 1, ...frame }),
    send: (frame) => world.quorumTap?.onSent(process as unknown as Process, { from: 1, to: 2, ...frame }),
    state,
    campaign: (term) => (softState = { role: 'candidate', term, leaderId: null }),
    wait: (ms) => (loop.nowMs += ms),
    pause: (ms) => {
      loop.nowMs += ms;
      process.pausedUntilMs = loop.nowMs;
    },
    runCheck: () => check.onEvent(live),
  };
}

test('a candidate that counts pre-votes from another term is detected (PreVotesOfThisTerm, E5, E10)', () => {
  const { receive, campaign, runCheck } = voter();
  receive({ term: 2, preVoteReply: { isGranted: true } });
  campaign(2);
  runCheck();
  receive({ term: 2, preVoteReply: { isGranted: true } });
  campaign(3);
  assertCheckFails('PreVotesOfThisTerm', runCheck);
});

test('a candidate that received TimeoutNow needs no pre-votes', () => {
  const { receive, campaign, runCheck } = voter();
  receive({ term: 1, timeoutNow: {} });
  campaign(2);
  runCheck();
});

test("a pre-vote or vote granted during the leader's lease is detected (LeaseIsKept, E5)", () => {
  for (const [request, response] of [
    [{ preVote: {} }, { preVoteReply: { isGranted: true } }],
    [{ vote: { isTransfer: false } }, { voteReply: { isGranted: true } }],
  ] as const) {
    const { receive, send, runCheck, wait } = voter();
    receive({ from: 3, term: 1, heartbeat: {} });
    wait(electionMs / 2);
    receive({ term: 2, ...request });
    send({ term: 2, ...response });
    assertCheckFails('LeaseIsKept', runCheck);
  }
});

test('a pre-vote may be granted after the lease expires, and a leadership transfer vote immediately', () => {
  const { receive, send, runCheck, wait } = voter();
  receive({ from: 3, term: 1, heartbeat: {} });
  receive({ term: 2, vote: { isTransfer: true } });
  send({ term: 2, voteReply: { isGranted: true } });
  runCheck();
  wait(electionMs);
  receive({ term: 3, preVote: {} });
  send({ term: 3, preVoteReply: { isGranted: true } });
  runCheck();
});

test('the lease is shorter only if the heartbeat waited for a paused process', () => {
  const grantAfter = (delay: 'wait' | 'pause', share: number) => {
    const node = voter();
    node[delay](electionMs);
    node.receive({ from: 3, term: 1, heartbeat: {} });
    node.wait(share * electionMs);
    node.receive({ term: 2, preVote: {} });
    node.send({ term: 2, preVoteReply: { isGranted: true } });
    node.runCheck();
  };
  grantAfter('pause', 0.6);
  assertCheckFails('LeaseIsKept', () => grantAfter('pause', 0.5));
  assertCheckFails('LeaseIsKept', () => grantAfter('wait', 0.6));
});

test('a database with entries past the log end, or with missing entries, is detected (StoreIsLog, E7)', () => {
  for (const stored of [3, 1]) {
    const storage = new MemoryStorage();
    storage.append([normalEntry(1, 1), normalEntry(2, 1)]);
    const keys = new Set(Array.from({ length: stored }, (_, at) => `e${String(at + 1).padStart(16, '0')}`));
    const node = { database: { written: { keys, changes: 1 } } };
    const live = { node, services: { quorum: { storage } }, label: 'node 1' } as unknown as LiveNode;
    assertCheckFails('StoreIsLog', () => new QuorumStore().onEvent(live));
  }
});
