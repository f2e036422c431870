/** Tests drain planning: which replicas move, and which drains are rejected up front. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { partitionKey } from '@jackdaw/client';
import * as fc from 'fast-check';
import { planDrain } from '../../src/balance/drain-plan.ts';
import type { BalanceState } from '../../src/balance/balance-state.ts';
import { CommandError } from '../../src/failure.ts';
import { movesAsOf } from '../../src/moves/moving-topics.ts';
import { brokerWith, balanceStateWith, topicWith } from './situations.ts';

function drainError(situation: BalanceState, ids: readonly number[], minIsr = 1): string {
  try {
    planDrain(situation, ids, { minIsr: new Map(situation.topics.map(({ name }) => [name, minIsr])) });
  } catch (error) {
    if (error instanceof CommandError) return `${error.code}: ${error.message}; ${error.hint ?? ''}`;
    throw error;
  }
  return 'nothing is rejected';
}

test('a drain either moves every replica off the drained brokers or is rejected', async () => {
  const ids = [1, 2, 3, 4, 5];
  const someReplicas = fc.shuffledSubarray(ids, { minLength: 1, maxLength: 4 });
  await fc.assert(
    fc.property(
      fc.array(someReplicas, { minLength: 1, maxLength: 8 }),
      fc.subarray(ids, { minLength: 1 }),
      (replicas, drained) => {
        const situation = balanceStateWith({ brokers: ids.map((id) => brokerWith(id)), topics: [topicWith('orders', replicas)] });
        const hasPlace = replicas.every(
          (one) => !one.some((id) => drained.includes(id)) || one.length <= ids.length - drained.length,
        );
        if (!hasPlace) return assert.match(drainError(situation, drained), /^NOT_ENOUGH_BROKERS: /);
        const after = new Map(replicas.map((one, partition) => [partition, one]));
        for (const { partition, to } of planDrain(situation, drained, { minIsr: new Map() }).moves) after.set(partition, [...to]);
        for (const [partition, one] of after) {
          assert.ok(!one.some((id) => drained.includes(id)));
          assert.equal(new Set(one).size, replicas[partition]?.length);
        }
      },
    ),
  );
});

test('a drain that could not finish is rejected with the partition, the constraint and a remedy', () => {
  const brokers = [
    brokerWith(1),
    brokerWith(2),
    brokerWith(3),
    brokerWith(4, { isFenced: true }),
    brokerWith(5, { isCordoned: true }),
  ];
  const topics = [topicWith('orders', [[1, 2, 3]])];
  const cluster = balanceStateWith({ brokers, topics });
  assert.equal(
    drainError(cluster, [7]),
    'BROKER_ID_NOT_REGISTERED: broker 7 does not exist; the brokers are 1, 2, 3, 4, 5; see `jackdaw broker list`',
  );
  assert.equal(
    drainError(cluster, [3]),
    'NOT_ENOUGH_BROKERS: orders-0 has 3 replica(s), one on broker 3, and only 2 other broker(s) accept replicas: 1, 2; ' +
      'restart broker 4, or add a broker with `jackdaw server start --join HOST:PORT`, or ' +
      'lower its replication factor with `jackdaw partition move orders --to 1,2`',
  );
  assert.match(
    drainError(cluster, [2, 3], 2),
    /only 1 other broker\(s\) accept replicas: 1; .*--to 1`, after lowering min\.insync\.replicas, which is 2$/,
  );
  assert.match(
    drainError(cluster, [1, 2, 3]),
    /and no other broker accepts replicas; restart broker 4, or add a broker with `jackdaw server start/,
  );
  assert.match(drainError({ ...cluster, drain: new Set([1]) }, [2]), /only 1 other broker\(s\) accept replicas: 3/);
});

test('a broker can be drained during a reassignment to it, without counting both old and new replicas', () => {
  const brokers = [1, 2, 3, 4].map((id) => brokerWith(id));
  const topics = [topicWith('orders', [[1, 2, 4, 3]])];
  const move = { topic: 'orders', partition: 0, replicas: [1, 2, 4, 3], adding: [4], removing: [3] };
  const moving = balanceStateWith({ brokers, topics, ongoing: movesAsOf(topics, [move]) });
  assert.deepEqual(planDrain(moving, [4], { minIsr: new Map() }).moves, [
    { topic: 'orders', partition: 0, from: [1, 2, 4], to: [1, 2, 3] },
  ]);
});

test('a drain is rejected if the target disk is full or a partition has no leader', () => {
  const disk = { totalBytes: 1000, freeBytes: 200 };
  const brokers = [brokerWith(1), brokerWith(2, { disk })];
  const full = balanceStateWith({
    brokers,
    topics: [topicWith('orders', [[1]])],
    sizes: new Map([[partitionKey('orders', 0), 500]]),
  });
  assert.match(drainError(full, [1]), /^NO_ROOM: no other broker has enough disk space for orders-0 \(500 B\); /);
  const [topic] = full.topics;
  const partitions = topic?.partitions.map((one) => ({ ...one, leaderId: -1 })) ?? [];
  const leaderless = { ...full, topics: [{ ...topicWith('orders', []), partitions }] };
  assert.match(
    drainError(leaderless, [1]),
    /^LEADER_NOT_AVAILABLE: orders-0 has no leader, so its replica on broker 1 cannot be moved; start the brokers/,
  );
});

test('the last broker of a rack can be drained, and the lost rack is reported', () => {
  const brokers = [brokerWith(1, { rack: 'a' }), brokerWith(2, { rack: 'a' }), brokerWith(3, { rack: 'b' })];
  const cluster = balanceStateWith({ brokers, topics: [topicWith('orders', [[1, 3]])] });
  assert.deepEqual(planDrain(cluster, [3], { minIsr: new Map() }), {
    moves: [{ topic: 'orders', partition: 0, from: [1, 3], to: [1, 2] }],
    lostRacks: ['b'],
    onFewerMachines: [],
  });
  assert.deepEqual(planDrain(cluster, [1], { minIsr: new Map() }).lostRacks, []);
});

test('a drain keeps replicas on different machines, and reports the partitions for which it cannot', () => {
  const brokers = ['a', 'a', 'b', 'b', 'c'].map((machine, index) => brokerWith(index + 1, { machine }));
  const cluster = balanceStateWith({ brokers, topics: [topicWith('orders', [[1, 3, 5]])] });
  const spread = planDrain(cluster, [3], { minIsr: new Map() });
  assert.deepEqual([spread.moves[0]?.to, spread.onFewerMachines], [[1, 4, 5], []]);
  assert.deepEqual(planDrain(cluster, [5], { minIsr: new Map() }).onFewerMachines, ['orders-0']);
});
