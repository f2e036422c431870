/** Tests reassignment planning and validation. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TopicMetadata } from '@jackdaw/client';
import { CommandError, UsageError } from '../../src/failure.ts';
import { parsePlan, planText } from '../../src/moves/plan-file.ts';
import { checkLogDirs } from '../../src/moves/planned-log-dirs.ts';
import {
  checkMoves,
  moveTo,
  parseBrokers,
  parseSelection,
  replaceBrokers,
  select,
  type ClusterState,
} from '../../src/moves/plan.ts';

function topic(name: string, replicas: readonly (readonly number[])[]): TopicMetadata {
  const rest = { leaderEpoch: 0, offlineReplicas: [], elr: null, lastKnownElr: null };
  const partitions = replicas.map((ids, partition) => ({ ...rest, partition, leaderId: ids[0] ?? -1, replicas: ids, isr: ids }));
  return { name, topicId: name, isInternal: false, errorCode: 0, partitions };
}

/** Six brokers, of which the last is down. payments-0 is being moved from broker 1 to broker 4. */
const situation: ClusterState = {
  topics: new Map([
    [
      'orders',
      topic('orders', [
        [1, 2, 3],
        [2, 3, 1],
        [3, 1, 2],
      ]),
    ],
    ['payments', topic('payments', [[4, 2, 1]])],
  ]),
  brokers: [1, 2, 3, 4, 5, 6].map((nodeId) => ({
    nodeId,
    host: 'h',
    port: 1,
    rack: null,
    machine: null,
    instance: 1,
    isFenced: nodeId === 6,
  })),
  ongoing: [{ topic: 'payments', partition: 0, replicas: [4, 2, 1], adding: [4], removing: [1] }],
  minIsr: new Map([['orders', 2]]),
};

function planned(words: readonly string[], to: readonly number[]): string[] {
  const chosen = select(words.map(parseSelection), situation);
  return moveTo(chosen, to).map((move) => `${move.topic}-${move.partition}: ${move.from.join()} → ${move.to.join()}`);
}

function errorOf(work: () => unknown): string {
  try {
    work();
  } catch (error) {
    if (error instanceof CommandError) return `${error.code}: ${error.message}; ${error.hint ?? ''}`;
    if (error instanceof UsageError) return `USAGE: ${error.message}; ${error.hint ?? ''}`;
    throw error;
  }
  return 'nothing is rejected';
}

test('a single partition keeps the given broker order, and several partitions rotate it', () => {
  assert.deepEqual(planned(['orders:1'], [4, 5, 1]), ['orders-1: 2,3,1 → 4,5,1']);
  assert.deepEqual(planned(['orders'], [4, 5]), ['orders-0: 1,2,3 → 4,5', 'orders-1: 2,3,1 → 5,4', 'orders-2: 3,1,2 → 4,5']);
  assert.deepEqual(planned(['payments'], [5]), ['payments-0: 2,1 → 5'], 'what is only arriving is not where it comes from');
});

test('--from replaces replicas in place, alternating between targets, and keeps the other replicas', () => {
  const chosen = select([parseSelection('orders')], situation);
  assert.deepEqual(
    replaceBrokers(chosen, { from: [2], to: [4, 5] }).map(({ to }) => to),
    [
      [1, 4, 3],
      [5, 3, 1],
      [3, 1, 4],
    ],
  );
  assert.deepEqual(replaceBrokers(chosen, { from: [5], to: [4] }), []);
  assert.match(
    errorOf(() => replaceBrokers(chosen, { from: [1], to: [3] })),
    /^INVALID_REPLICA_ASSIGNMENT: orders-0 is on 1, 2, 3, so broker 3 already has a replica; choose another broker/,
  );
});

test('a broker that is marked for draining receives no replicas', () => {
  const moves = moveTo(select([parseSelection('orders:0')], situation), [4, 5]);
  const error = errorOf(() => checkMoves(moves, { ...situation, draining: [5] }, { mayReplace: false }));
  assert.match(error, /^BROKER_DRAINING: broker 5 is marked for draining/);
});

test('invalid reassignments are rejected with the value, the limit and a remedy', () => {
  const check = (word: string, to: readonly number[]): string =>
    errorOf(() => checkMoves(moveTo(select([parseSelection(word)], situation), to), situation, { mayReplace: false }));
  assert.equal(check('orders', [4, 5]), 'nothing is rejected');
  assert.equal(
    check('orders:0', [9]),
    'BROKER_ID_NOT_REGISTERED: broker 9 is not registered; the brokers are 1, 2, 3, 4, 5, 6; see `jackdaw broker list`',
  );
  assert.equal(
    check('orders:0', [5, 6]),
    'BROKER_NOT_AVAILABLE: broker 6 is down and cannot receive replicas; start it first, or choose from 1, 2, 3, 4, 5',
  );
  assert.match(
    check('orders:0', [4]),
    /^NOT_ENOUGH_REPLICAS: orders-0 would have 1 replica\(s\), but min\.insync\.replicas is 2; /,
  );
  assert.match(
    check('payments', [5, 2]),
    /^REASSIGNMENT_IN_PROGRESS: payments-0 is already being reassigned to 4,2; .*--replace.*--cancel/,
  );
  assert.match(check('nothing', [4]), /^UNKNOWN_TOPIC_OR_PARTITION: topic nothing does not exist/);
  assert.match(
    check('orders:7', [4]),
    /^UNKNOWN_TOPIC_OR_PARTITION: orders has no partition 7: it has 3 partition\(s\), numbered from 0/,
  );
  assert.match(
    errorOf(() => parseSelection('orders:one')),
    /^USAGE: "orders:one" is not a valid topic or partition/,
  );
  assert.match(
    errorOf(() => parseBrokers('1,1', '--to')),
    /^USAGE: --to: broker 1 is listed twice/,
  );
});

test('a partition that already has the target replicas is not moved', () => {
  const chosen = select([parseSelection('orders:0')], situation);
  assert.deepEqual(checkMoves(moveTo(chosen, [1, 2, 3]), situation, { mayReplace: false }), []);
});

test('kafka-reassign-partitions plans are parsed, and errors identify the invalid entry', () => {
  const plan = [{ topic: 'orders', partition: 0, replicas: [4, 5] }];
  assert.deepEqual(parsePlan(planText(plan)), plan);
  assert.deepEqual(parsePlan('{"partitions":[{"topic":"orders","partition":0,"replicas":[4,5]}]}'), plan);
  for (const [text, expected] of [
    ['{', /^USAGE: the plan is not valid JSON/],
    ['[]', /not a JSON object/],
    ['{"version":2,"partitions":[]}', /version 2/],
    ['{"partitions":[]}', /no partitions/],
    [
      '{"partitions":[{"topic":"a","partition":0,"replicas":[1]},{"topic":"a","partition":"1"}]}',
      /partitions\[1\] .* must be a non-negative integer/,
    ],
    ['{"partitions":[{"topic":"a","partition":0,"replicas":[1,1]}]}', /contains a duplicate broker id/],
    ['{"partitions":[{"topic":"a","partition":0,"replicas":[1],"log_dirs":["/a","/b"]}]}', /one entry for each replica/],
    ['{"partitions":[{"topic":"a","partition":0,"replicas":[1]},{"topic":"a","partition":0,"replicas":[2]}]}', /a-0 twice/],
  ] as const) {
    assert.match(
      errorOf(() => parsePlan(text)),
      expected,
    );
  }
});

test("a plan may name a replica's current log directory, as Kafka's rollback plan does, but not another", async () => {
  const directoryOf = (path: string, ...topics: string[]) => ({
    path,
    error: undefined,
    totalBytes: 0,
    usableBytes: 0,
    isCordoned: false,
    partitions: topics.map((topic) => ({ topic, partition: 0, sizeBytes: 0, offsetLag: 0, isFuture: false })),
  });
  const brokers = [[directoryOf('/a', 'orders'), directoryOf('/b')], [directoryOf('/a')], [directoryOf('/a'), directoryOf('/b')]];
  const check = (...logDirs: string[]): Promise<string[]> => {
    const plan = JSON.stringify({ partitions: [{ topic: 'orders', partition: 0, replicas: [0, 1, 2], log_dirs: logDirs }] });
    return checkLogDirs(parsePlan(plan), (id) => Promise.resolve(brokers[id] ?? []));
  };
  assert.deepEqual(await check('/a/', '/a', 'any'), []);
  assert.deepEqual(await check('/a', '/a', '/b'), ['orders-0 on broker 2']);
  await assert.rejects(check('/b', 'any', 'any'), /moves orders-0 on broker 0 from \/a to \/b/);
  await assert.rejects(check('any', '/b', 'any'), /not a log directory/);
});
