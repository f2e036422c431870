/** Tests the explanations and remedies shown for blocked reassignments and drains. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BrokerStorage } from '@jackdaw/client';
import { obstaclesIn } from '../../src/balance/obstacles.ts';
import { overviewOf, overviewSheet } from '../../src/balance/overview.ts';
import type { BalanceState } from '../../src/balance/balance-state.ts';
import { obstacleLines } from '../../src/moves/obstacles.ts';
import { paintNothing } from '../../src/output/style.ts';
import { brokerWith, balanceStateWith, topicWith } from '../balance/situations.ts';

const live = [1, 2, 3, 4].map((id) => brokerWith(id));

function linesOf(situation: Partial<BalanceState>): string[] {
  return obstacleLines(obstaclesIn(balanceStateWith({ brokers: live, ...situation })), paintNothing);
}

/** Builds storage reports in which the `silent` brokers are down or unresponsive. */
function storageReports(
  silent: readonly number[],
  held: readonly (readonly [number, number])[] = [],
): BalanceState['storageReports'] {
  const storage = held.map(
    ([id, heldBytesPerSecond]) => [id, { directories: [], heldBytesPerSecond }] as [number, BrokerStorage],
  );
  return { silent: new Set(silent), storage: new Map(storage) };
}

test('a target broker that is down is reported once for all partitions that it blocks', () => {
  const topics = [
    topicWith(
      'orders',
      Array.from({ length: 5 }, () => [1, 4, 2]),
    ),
  ];
  const ongoing = [0, 1, 2, 3, 4].map((partition) => {
    return { topic: 'orders', partition, replicas: [1, 4, 2], adding: [4], removing: [2] };
  });
  assert.deepEqual(linesOf({ topics, ongoing, storageReports: storageReports([4]) }), [
    'waiting: orders-0, orders-1, orders-2 and 2 more, for broker 4, which is down; ' +
      'start it again, or cancel the reassignments with `jackdaw partition list --cancel`',
  ]);
  assert.deepEqual(linesOf({ topics, ongoing }), [], 'what is copied waits for nothing');
});

test('reassignments blocked by an out-of-sync retained replica or a missing leader are reported', () => {
  const move = { topic: 'orders', partition: 0, replicas: [1, 4, 2, 3], adding: [4], removing: [3] };
  const [topic] = [topicWith('orders', [[1, 4, 2, 3]])];
  const withPartition = (changes: object): BalanceState['topics'] => [
    { ...topicWith('orders', []), partitions: (topic?.partitions ?? []).map((one) => ({ ...one, ...changes })) },
  ];
  const ongoing = [move];
  assert.deepEqual(linesOf({ topics: withPartition({ isr: [1, 4, 3] }), ongoing }), [
    'waiting: orders-0, until broker 2 is in sync, too; it is catching up',
  ]);
  assert.deepEqual(linesOf({ topics: withPartition({ isr: [1, 4, 3] }), ongoing, storageReports: storageReports([2]) }), [
    'waiting: orders-0, until broker 2 is in sync, too; start broker 2 again',
  ]);
  assert.deepEqual(linesOf({ topics: withPartition({ leaderId: -1 }), ongoing, storageReports: storageReports([1, 3]) }), [
    'waiting: orders-0, for a leader to copy from; start brokers 1, 3 again',
  ]);
});

test('a drain blocked by a broker that is down names it, and the cluster is reported as uneven', () => {
  const brokers = [brokerWith(1), brokerWith(2), brokerWith(3, { isFenced: true }), brokerWith(4)];
  const topics = [
    topicWith(
      'orders',
      Array.from({ length: 28 }, (_, i) => (i % 2 === 0 ? [1, 2, 4] : [2, 1, 4])),
    ),
  ];
  const stuck = balanceStateWith({ brokers, topics, drain: new Set([4]) });
  const text = overviewSheet(overviewOf(stuck), String).lines(paintNothing, false).join('\n');
  assert.match(text, /^Even: +no: broker 4 still has 28 replica\(s\)$/m);
  assert.match(
    text,
    /^waiting: orders-0 has 3 replica\(s\), one on broker 4, and only 2 .*, and 27 more with .*; restart broker 3, or /m,
  );
  assert.match(
    linesOf({ ...stuck, brokers: live, isPaused: true }).join(),
    /because balancing is paused; resume with `jackdaw cluster balance --resume`/,
  );
});

test('reassignments slowed down to protect producers are reported', () => {
  const topics = [topicWith('orders', [[4], [4]])];
  const drain = new Set([4]);
  const lines = linesOf({ topics, drain, pace: 1 / 8 });
  assert.deepEqual(lines, [
    'waiting: 2 partition(s) of broker 4, which are queued to protect produce latency; ' +
      'more will run in parallel when the produce load drops',
  ]);
  assert.deepEqual(linesOf({ topics, drain, pace: 1 }), []);
  const ongoing = [{ topic: 'orders', partition: 0, replicas: [2, 4], adding: [2], removing: [4] }];
  assert.deepEqual(
    linesOf({ topics: [topicWith('orders', [[2, 4]])], ongoing, storageReports: storageReports([], [[4, 2 * 1024 ** 2]]) }),
    ['waiting: for producers, who would notice more: broker 4 sends 2.0 MiB/s; it gets faster when they write less'],
  );
});

test('a drain that waits for a stopped broker on the same machine names it', () => {
  const machines = ['a', 'a', 'b', 'b'];
  const brokers = live.map((broker, index) => ({ ...broker, machine: machines[index] ?? null, isFenced: broker.nodeId === 3 }));
  assert.deepEqual(linesOf({ brokers, topics: [topicWith('orders', [[1, 4]])], drain: new Set([4]) }), [
    'waiting: orders-0 would get two replicas in one rack or machine while broker 3 cannot be used; ' +
      'restart broker 3, or include in the drain any that will not return',
  ]);
});
