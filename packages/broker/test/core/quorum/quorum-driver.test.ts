/** Tests the quorum driver on one node: its first election, its snapshots and its commit latency metric. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { ManualClock, Prng } from '@jackdaw/base';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';
import { openLevelDatabase } from '../../../src/runtime/database/level-database.ts';
import { QuorumDriver, type QuorumOptions } from '../../../src/core/quorum/quorum-driver.ts';
import { RaftStore } from '../../../src/core/quorum/raft-store.ts';
import type { RaftTransport } from '../../../src/core/quorum/raft-transport.ts';

/** These tests have no peers. */
const noTransport = { send: () => undefined } as unknown as RaftTransport;

interface TestQuorum {
  readonly driver: QuorumDriver;
  readonly clock: ManualClock;
  readonly durations: number[];
  readonly leading: Promise<void>;
  snapshots: number;
  nextSnapshot: Promise<void>;
}

type Settings = Pick<QuorumOptions, 'snapshotBytes' | 'snapshotIntervalMs'> & Partial<QuorumOptions>;

async function startQuorum(context: TestContext, settings: Settings): Promise<TestQuorum> {
  const quorum = await openQuorum(context, settings);
  quorum.driver.start(noTransport);
  await quorum.leading;
  return quorum;
}

async function openQuorum(context: TestContext, settings: Settings): Promise<TestQuorum> {
  const directory = mkdtempSync(join(tmpdir(), 'quorum-driver-'));
  const store = await RaftStore.open(await openLevelDatabase(directory), new Prng(1));
  const clock = new ManualClock();
  let onSnapshot = (): void => undefined;
  const nextSnapshot = (): Promise<void> => new Promise((resolve) => (onSnapshot = resolve));
  const durations: number[] = [];
  let onLeading = (): void => undefined;
  const leading = new Promise<void>((resolve) => (onLeading = resolve));
  const driver = new QuorumDriver({
    scheduler: systemPlatform.scheduler,
    nodeId: 1,
    directoryId: store.directoryId,
    voters: [1],
    store,
    clock,
    prng: new Prng(1),
    electionTimeoutMs: 100,
    application: {
      apply: () => 1,
      skip: () => 1,
      restore: () => 1,
      *snapshot() {
        yield;
        quorum.snapshots++;
        onSnapshot();
        quorum.nextSnapshot = nextSnapshot();
        return new Uint8Array(1);
      },
    },
    onSoftState: ({ role }) => role === 'leader' && onLeading(),
    onVoters: () => undefined,
    onDiverged: () => assert.fail('the histories diverged'),
    onApplied: () => undefined,
    onCommitted: (durationMs) => durations.push(durationMs),
    onFatal: (error) => assert.fail(error),
    ...settings,
  });
  const quorum: TestQuorum = { driver, clock, durations, leading, snapshots: 0, nextSnapshot: nextSnapshot() };
  context.after(async () => {
    await driver.close();
    rmSync(directory, { recursive: true });
  });
  return quorum;
}

/** Starts one of three voters with an empty log. `sent` records its messages as `kind to node`. */
async function oneOfThree(context: TestContext, nodeId: number): Promise<{ driver: QuorumDriver; sent: string[] }> {
  const { driver } = await openQuorum(context, { nodeId, voters: [1, 2, 3], snapshotBytes: 1_000_000, snapshotIntervalMs: 0 });
  const sent: string[] = [];
  const send: RaftTransport['send'] = ({ kind, to }) => sent.push(`${kind} to ${to}`);
  driver.start({ send } as unknown as RaftTransport);
  return { driver, sent };
}

test('at startup, the lowest voter of a reachable majority campaigns without waiting', async (context) => {
  const { driver, sent } = await oneOfThree(context, 1);
  driver.onPeerReached(2);
  assert.deepEqual(sent, ['preVote to 2', 'preVote to 3']);
  driver.onPeerReached(3);
  assert.equal(sent.length, 4, 'the third may have missed the question, and is the one that a new cluster waits for');
});

test('at startup, a voter that reaches a lower voter does not campaign', async (context) => {
  const { driver, sent } = await oneOfThree(context, 2);
  driver.onPeerReached(1);
  driver.onPeerReached(3);
  assert.deepEqual(sent, []);
});

test('at startup, a voter does not disrupt an election in progress', async (context) => {
  const { driver, sent } = await oneOfThree(context, 1);
  const lastOfNothing = { lastIndex: 0, lastTerm: 0 };
  driver.step({ kind: 'vote', from: 2, to: 1, term: 1, directoryId: 'b', ...lastOfNothing, isTransfer: false });
  driver.onPeerReached(3);
  assert.ok(!sent.some((message) => message.startsWith('preVote')));
});

test('new entries are snapshotted after metadata.log.max.snapshot.interval.ms', async (context) => {
  const quorum = await startQuorum(context, { snapshotBytes: 1_000_000, snapshotIntervalMs: 60_000 });
  quorum.clock.advance(200_000);
  await quorum.driver.propose(new Uint8Array(10)).committed;
  // The interval has already elapsed, so the first entry triggers a snapshot.
  await quorum.nextSnapshot;
  await quorum.driver.propose(new Uint8Array(10)).committed;
  quorum.clock.advance(59_000);
  await quorum.driver.propose(new Uint8Array(10)).committed;
  assert.equal(quorum.snapshots, 1, 'the interval is not over');
  const { nextSnapshot } = quorum;
  quorum.clock.advance(1_000);
  await nextSnapshot;
  assert.equal(quorum.snapshots, 2);
});

test('B17: no entry is applied while a snapshot is written in time slices', async (context) => {
  let applied = 0;
  let proposal: Promise<unknown> | null = null;
  const appliedDuringSnapshot: number[] = [];
  const quorum = await startQuorum(context, {
    snapshotBytes: 100,
    snapshotIntervalMs: 0,
    application: {
      apply: () => ++applied,
      skip: () => 1,
      restore: () => 1,
      *snapshot() {
        const before = applied;
        proposal ??= Promise.resolve().then(() => quorum.driver.propose(new Uint8Array(1)).committed);
        // Each step uses up a slice. The real time lets the store write the proposal, if the driver hands it over.
        for (const endMs = performance.now() + 200; performance.now() < endMs && applied === before;) {
          quorum.clock.advance(10);
          yield;
        }
        appliedDuringSnapshot.push(applied - before);
        return new Uint8Array(1);
      },
    },
  });
  await quorum.driver.propose(new Uint8Array(100)).committed;
  await quorum.driver.propose(new Uint8Array(1)).committed;
  await Promise.resolve(proposal);
  assert.deepEqual(appliedDuringSnapshot, [0]);
});

test('without an interval, only the byte threshold triggers a snapshot', async (context) => {
  const quorum = await startQuorum(context, { snapshotBytes: 100, snapshotIntervalMs: 0 });
  quorum.clock.advance(1_000_000);
  const { nextSnapshot } = quorum;
  await quorum.driver.propose(new Uint8Array(99)).committed;
  assert.equal(quorum.snapshots, 0);
  await quorum.driver.propose(new Uint8Array(1)).committed;
  await nextSnapshot;
  assert.equal(quorum.snapshots, 1);
});

test('the commit latency of a proposal is reported', async (context) => {
  const quorum = await startQuorum(context, { snapshotBytes: 1_000_000, snapshotIntervalMs: 0 });
  await quorum.driver.propose(new Uint8Array(10)).committed;
  assert.deepEqual(quorum.durations, [0], 'the clock of the test stands still');
});
