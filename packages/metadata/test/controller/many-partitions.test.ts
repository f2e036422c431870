/** Tests that changes to many partitions, and requests for many topics, are committed in batches. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  ApiKey,
  ErrorCode,
  type CreateTopicsResponse,
  type DeleteTopicsResponse,
  type ElectLeadersResponse,
} from '@jackdaw/protocol';
import { decodeRecordBatch, type MetadataRecord } from '../../src/index.ts';
import { maxChangesAtOnce } from '../../src/controller/many-partitions.ts';
import { creatableTopic, TestController, testUuid } from '../fixtures.ts';

const many = 2 * maxChangesAtOnce + 10;

/** Returns a cluster with many partitions, all replicated on brokers 1 and 2 and led by 1. */
function withManyPartitions(): TestController {
  const cluster = TestController.withBrokers([1, 2]);
  cluster.createTopic(
    't',
    Array.from({ length: many }, () => [1, 2]),
  );
  return cluster;
}

function leadersOf(cluster: TestController): number[] {
  const partitions = [...(cluster.committed.topicByName('t')?.partitions.values() ?? [])];
  return [...new Set(partitions.map(({ leader }) => leader))];
}

function typesOf(entries: readonly Uint8Array[]): MetadataRecord['type'][][] {
  return entries.map((entry) => [...new Set(decodeRecordBatch(entry).map(({ type }) => type))]);
}

test('a timed-out broker loses its partitions in batches, and the last batch fences it', () => {
  const cluster = withManyPartitions();
  cluster.nowMs = 8_000;
  cluster.heartbeat(2);
  cluster.nowMs = 10_000;
  const { entries } = cluster.tick();
  assert.deepEqual(typesOf(entries), [['partitionChange'], ['partitionChange'], ['partitionChange', 'brokerRegistrationChange']]);
  assert.deepEqual(leadersOf(cluster), [2]);
  assert.equal(cluster.committed.isActiveBroker(1), false);
});

test('brokers that time out together take turns, so that neither waits for all partitions of the other', () => {
  const cluster = TestController.withBrokers([1, 2, 3]);
  cluster.createTopic(
    't',
    Array.from({ length: 2 * many }, (_, partition) => [partition < many ? 1 : 2, 3]),
  );
  cluster.nowMs = 8_000;
  cluster.heartbeat(3);
  cluster.nowMs = 10_000;
  const formerLeaders = cluster.tick().entries.map((entry) => {
    const [first] = decodeRecordBatch(entry);
    return first?.type === 'partitionChange' && (first.partitionId < many ? 1 : 2);
  });
  assert.deepEqual(formerLeaders, [1, 2, 1, 2, 1, 2]);
  assert.deepEqual(leadersOf(cluster), [3]);
  assert.deepEqual([cluster.committed.isActiveBroker(1), cluster.committed.isActiveBroker(2)], [false, false]);
});

test('a controlled shutdown marks the broker first and moves its partitions in batches', () => {
  const cluster = withManyPartitions();
  const { entries } = cluster.heartbeat(1, { wantShutDown: true });
  assert.deepEqual(typesOf(entries), [['brokerRegistrationChange', 'partitionChange'], ['partitionChange'], ['partitionChange']]);
  assert.deepEqual(leadersOf(cluster), [2]);
  const followed = { currentMetadataOffset: cluster.nextIndex - 2 };
  cluster.heartbeat(2, followed);
  assert.equal(stopsNow(cluster), false, 'the other broker has not seen the last part');
  cluster.heartbeat(2, { currentMetadataOffset: cluster.nextIndex - 1 });
  assert.equal(stopsNow(cluster), true);
});

function stopsNow(cluster: TestController): boolean {
  return (cluster.heartbeat(1, { wantShutDown: true }).response as { shouldShutDown: boolean }).shouldShutDown;
}

test('a broker that re-registers while its old incarnation is being fenced stays unfenced', () => {
  const cluster = withManyPartitions();
  cluster.nowMs = 8_000;
  cluster.heartbeat(2);
  cluster.nowMs = 10_000;
  cluster.isCommitting = false;
  const first = cluster.controller.tick({ nowMs: cluster.nowMs, nextIndex: cluster.nextIndex });
  assert.equal(first.isPart, true);
  cluster.append(first);
  cluster.startBroker(1, { incarnationId: testUuid('I', 99) });
  cluster.tick();
  cluster.commitAll();
  assert.equal(cluster.committed.isActiveBroker(1), true);
  assert.deepEqual(leadersOf(cluster), [2]);
});

test('A15: an ISR change between batches is not overwritten by the next batch', () => {
  const cluster = TestController.withBrokers([1, 2, 3]);
  const replicas = Array.from({ length: many }, () => [2, 1, 3]);
  cluster.createTopic('t', replicas);
  cluster.nowMs = 8_000;
  for (const id of [2, 3]) cluster.heartbeat(id);
  cluster.nowMs = 10_000;
  cluster.append(cluster.controller.tick({ nowMs: cluster.nowMs, nextIndex: cluster.nextIndex }));
  const next = [...(cluster.image.topicByName('t')?.partitions ?? [])].find(([, { isr }]) => isr.includes(1))?.[0] ?? -1;
  assert.equal(next, maxChangesAtOnce);
  cluster.alterIsr('t', [2, 1], { partitionIndex: next, partitionEpoch: 0 });
  cluster.tick();
  assert.deepEqual(cluster.committed.topicByName('t')?.partitions.get(next)?.isr, [2]);
});

for (const isLost of [false, true]) {
  const who = isLost ? 'the controller after it' : 'the same controller';
  test(`a returning broker leads some partitions immediately, and ${who} elects the rest`, () => {
    const cluster = TestController.withBrokers([1]);
    cluster.createTopic(
      't',
      Array.from({ length: many }, () => [1]),
    );
    cluster.heartbeat(1, { wantFence: true });
    assert.deepEqual(leadersOf(cluster), [-1]);
    cluster.heartbeat(1);
    assert.deepEqual(leadersOf(cluster), [1, -1]);
    if (isLost) cluster.failOver();
    cluster.tick();
    assert.deepEqual(leadersOf(cluster), [1]);
  });
}

test('many topics are created and deleted in batches, each atomically, and duplicates are rejected', () => {
  const cluster = TestController.withBrokers([1, 2]);
  const names = Array.from({ length: 250 }, (_none, i) => `t${i}`);
  const topics = [...names, 't7'].map((name) => creatableTopic(name, { numPartitions: 2 }));
  const created = cluster.handle(ApiKey.CreateTopics, { topics, timeoutMs: 0, validateOnly: false });
  const results = (created.response as CreateTopicsResponse).topics;
  assert.ok(created.entries.length > 2);
  for (const entry of created.entries)
    assert.deepEqual([decodeRecordBatch(entry)[0]?.type, decodeRecordBatch(entry).length % 3], ['topic', 0]);
  assert.deepEqual(
    results.filter(({ errorCode }) => errorCode !== 0).map(({ name, errorCode }) => [name, errorCode]),
    [['t7', ErrorCode.INVALID_REQUEST]],
  );
  assert.equal(cluster.committed.topicsById.size, 249);
  const doomed = names.map((name) => ({ name, topicId: 'AAAAAAAAAAAAAAAAAAAAAA' }));
  const deleted = cluster.handle(ApiKey.DeleteTopics, { topics: doomed, topicNames: [], timeoutMs: 0 }, 6);
  assert.ok(deleted.entries.length > 2);
  const failed = (deleted.response as DeleteTopicsResponse).responses.filter(({ errorCode }) => errorCode !== 0);
  assert.deepEqual(
    failed.map(({ name, errorCode }) => [name, errorCode]),
    [['t7', ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]],
  );
  assert.equal(cluster.committed.topicsById.size, 0);
});

test('preferred leaders are elected in batches, and the response lists every partition that needed an election', () => {
  const cluster = withManyPartitions();
  cluster.heartbeat(1, { wantFence: true });
  cluster.heartbeat(1);
  for (const partitionIndex of cluster.image.topicByName('t')?.partitions.keys() ?? []) {
    if (partitionIndex > 0) cluster.alterIsr('t', [1, 2], { partitionIndex });
  }
  const { entries, response } = cluster.handle(ApiKey.ElectLeaders, { electionType: 0, topicPartitions: null, timeoutMs: 0 });
  assert.ok(entries.length > 2);
  assert.deepEqual(leadersOf(cluster), [2, 1]);
  const results = (response as ElectLeadersResponse).replicaElectionResults.flatMap(({ partitionResult }) => partitionResult);
  assert.deepEqual(
    results.filter(({ errorCode }) => errorCode !== 0).map(({ partitionId, errorCode }) => [partitionId, errorCode]),
    [[0, ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE]],
  );
  assert.equal(results.length, many);
});

for (const replicas of [[1], [1, 2]]) {
  test(`a last known leader that may have lost records leads all its partitions again, with replicas ${replicas.join()}`, () => {
    const cluster = TestController.withBrokers([1, 2]);
    cluster.createTopic(
      't',
      Array.from({ length: many }, () => replicas),
    );
    cluster.heartbeat(2, { wantFence: true });
    cluster.heartbeat(1, { wantFence: true });
    cluster.nowMs = 60_000;
    cluster.register(1, { incarnationId: testUuid('I', 99) });
    assert.deepEqual(cluster.image.topicByName('t')?.partitions.get(many - 1)?.elr, []);
    const events = [...cluster.heartbeat(1).events, ...cluster.tick().events, ...cluster.reportLogs(1).events];
    assert.deepEqual(leadersOf(cluster), [1]);
    const elections = events.filter((event) => event.type === 'leader-elected');
    assert.equal(elections.length, many);
    assert.ok(elections.every(({ unclean, onlyReplica = false }) => unclean && onlyReplica === (replicas.length === 1)));
  });
}

test('a broker that returns out of sync leads all partitions that allow unclean elections', () => {
  const cluster = TestController.withBrokers([1, 2]);
  cluster.createTopic(
    't',
    Array.from({ length: many }, () => [1, 2]),
    [['unclean.leader.election.enable', 'true']],
  );
  cluster.heartbeat(2, { wantFence: true });
  cluster.heartbeat(1, { wantFence: true });
  cluster.nowMs = 60_000;
  cluster.heartbeat(2);
  cluster.tick();
  cluster.reportLogs(2);
  assert.deepEqual(leadersOf(cluster), [2]);
});
