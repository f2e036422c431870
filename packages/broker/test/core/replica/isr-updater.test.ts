/** Tests that the periodic ISR check visits only partitions whose ISR can change through time alone. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import type { AlterPartitionRequest, AlterPartitionResponse } from '@jackdaw/protocol';
import type { IsrProposal, PartitionLeader } from '@jackdaw/replication';
import type { Partition } from '../../../src/core/replica/partition.ts';
import { IsrUpdater, maxChangesAtOnce } from '../../../src/core/replica/isr-updater.ts';

interface FakeLeader {
  isSettled: boolean;
  proposal: IsrProposal | null;
  looks: number;
}

function partition(fake: FakeLeader, isRecovering = false): Partition {
  const leader = {
    committedIsr: new Set([1, 2]),
    pendingProposal: () => null,
    maybeProposeIsr: () => {
      fake.looks++;
      return fake.proposal;
    },
    maybeSettle: () => fake.isSettled,
    onAlterPartitionResponse: () => void (fake.proposal = null),
  } as unknown as PartitionLeader;
  return { leader, topicId: 'AAAAAAAAAAAAAAAAAAAAAA', partition: 0, desired: { isRecovering } } as unknown as Partition;
}

function newUpdater() {
  const requests: AlterPartitionRequest[] = [];
  const deferred: (() => void)[] = [];
  const updater = new IsrUpdater({
    nodeId: 1,
    clock: new ManualClock(),
    scheduler: { defer: (callback) => void deferred.push(callback), setTimer: () => ({ cancel: () => undefined }) },
    brokerEpoch: () => 1,
    alterPartition: (request) => {
      requests.push(request);
      return Promise.resolve({ throttleTimeMs: 0, errorCode: 42, topics: [] } satisfies AlterPartitionResponse);
    },
    onIsrChanged: () => undefined,
    onFailure: () => undefined,
  });
  const run = async (): Promise<void> => {
    for (const callback of deferred.splice(0)) callback();
    await new Promise((resolve) => setImmediate(resolve));
  };
  return { updater, requests, run };
}

test('a settled partition is checked on events, not periodically', async () => {
  const { updater, run } = newUpdater();
  const quiet: FakeLeader = { isSettled: true, proposal: null, looks: 0 };
  const busy: FakeLeader = { isSettled: false, proposal: null, looks: 0 };
  const replica = partition(quiet);
  updater.check(replica);
  updater.check(partition(busy));
  await run();
  assert.deepEqual([quiet.looks, busy.looks], [1, 1]);
  updater.tick();
  await run();
  assert.deepEqual([quiet.looks, busy.looks], [1, 2]);
  quiet.isSettled = false;
  updater.watch(replica);
  updater.tick();
  await run();
  assert.deepEqual([quiet.looks, busy.looks], [2, 3]);
});

test('an ISR change that the controller rejects is retried on the next tick', async () => {
  const { updater, requests, run } = newUpdater();
  const proposal: IsrProposal = { leaderEpoch: 1, partitionEpoch: 1, isr: [{ brokerId: 1, brokerEpoch: 1 }] };
  const fake: FakeLeader = { isSettled: false, proposal, looks: 0 };
  updater.check(partition(fake));
  await run();
  fake.proposal = proposal;
  updater.tick();
  await run();
  assert.equal(requests.length, 2);
});

test('a recovering leader is checked on every tick, and a former leader is not', async () => {
  const { updater, run } = newUpdater();
  const recovering: FakeLeader = { isSettled: true, proposal: null, looks: 0 };
  const former: FakeLeader = { isSettled: false, proposal: null, looks: 0 };
  const replica = partition(former);
  updater.check(partition(recovering, true));
  updater.check(replica);
  await run();
  Object.assign(replica, { leader: null });
  updater.tick();
  await run();
  updater.tick();
  await run();
  assert.deepEqual([recovering.looks, former.looks], [3, 1]);
});

test('thousands of ISR changes are split across several requests', async () => {
  const { updater, requests, run } = newUpdater();
  const proposal: IsrProposal = { leaderEpoch: 1, partitionEpoch: 1, isr: [{ brokerId: 1, brokerEpoch: 1 }] };
  for (let i = 0; i < 2 * maxChangesAtOnce + 1; i++) updater.check(partition({ isSettled: false, proposal, looks: 0 }));
  await run();
  const sizes = requests.map(({ topics }) => topics.flatMap(({ partitions }) => partitions).length);
  assert.deepEqual(sizes, [maxChangesAtOnce, maxChangesAtOnce, 1]);
});
