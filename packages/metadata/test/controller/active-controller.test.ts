/** Tests the active controller: speculative and committed state, registration, fencing and entry size limits. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InvariantError } from '@jackdaw/base';
import { ApiKey, ErrorCode, type AlterPartitionResponse, type CreateTopicsResponse } from '@jackdaw/protocol';
import { decodeRecordBatch } from '../../src/index.ts';
import { contentsOf, creatableTopic, TestController, testUuid } from '../fixtures.ts';

test('a new cluster starts with feature levels, its id and the controller’s min ISR, once', () => {
  const cluster = new TestController({ staticConfig: new Map([['min.insync.replicas', '2']]) });
  assert.equal(cluster.bootstrap().entries.length, 1);
  assert.equal(cluster.bootstrap().entries.length, 0);
  assert.equal(cluster.committed.clusterId, 'cluster');
  assert.deepEqual(
    [...cluster.committed.features],
    [
      ['metadata.version', 33],
      ['transaction.version', 2],
      ['group.version', 1],
      ['share.version', 2],
      ['streams.version', 1],
      ['eligible.leader.replicas.version', 1],
      ['kraft.version', 1],
      ['jackdaw.version', 8],
    ],
  );
  assert.equal(cluster.committed.overridesOf(4, '').get('jackdaw.static.min.insync.replicas'), '2');
});

test('requests see the effects of earlier uncommitted requests', () => {
  const cluster = TestController.withBrokers([1, 2]);
  cluster.isCommitting = false;
  cluster.createTopic('t', [[1, 2]]);
  const again = cluster.handle(ApiKey.CreateTopics, { topics: [creatableTopic('t')], timeoutMs: 0, validateOnly: false });
  assert.equal((again.response as CreateTopicsResponse).topics[0]?.errorCode, ErrorCode.TOPIC_ALREADY_EXISTS);
  assert.equal(cluster.committed.topicByName('t'), null);
});

test('topic names that differ only in case collide only on a case-insensitive file system', () => {
  for (const ignoresCase of [false, true]) {
    const cluster = TestController.withBrokers([1], { ignoresCase });
    cluster.createTopic('orders', [[1]]);
    const topics = [creatableTopic('Orders'), creatableTopic('news'), creatableTopic('NEWS')];
    const { response } = cluster.handle(ApiKey.CreateTopics, { topics, timeoutMs: 0, validateOnly: false });
    const errors = (response as CreateTopicsResponse).topics.map(({ errorMessage }) => errorMessage);
    const collides = (one: string, other: string): string | null =>
      ignoresCase ? `Topic '${one}' collides with existing topic: ${other}, because the file system is case-insensitive` : null;
    assert.deepEqual(errors, [collides('Orders', 'orders'), null, collides('NEWS', 'news')]);
  }
});

test('E11: a controller that loses leadership leaves the committed image as it was', () => {
  const cluster = TestController.withBrokers([1, 2, 3]);
  cluster.createTopic('kept', [[1, 2, 3]]);
  const before = cluster.committed.toRecords();
  cluster.isCommitting = false;
  cluster.createTopic('lost', [[1, 2, 3]]);
  cluster.heartbeat(1, { wantFence: true });
  cluster.alterIsr('kept', [2]);
  cluster.handle(ApiKey.AllocateProducerIds, { brokerId: 2, brokerEpoch: cluster.epochOf(2) });
  assert.notDeepEqual(cluster.image.toRecords(), before);
  cluster.failOver();
  assert.deepEqual(cluster.committed.toRecords(), before);
  assert.deepEqual(cluster.image.toRecords(), before);
  cluster.isCommitting = true;
  cluster.createTopic('lost', [[1, 2, 3]]);
  assert.ok(cluster.committed.topicByName('lost'));
});

test('C4: a block of producer ids is reissued only if it was never committed', () => {
  const cluster = TestController.withBrokers([1]);
  const allocate = (): unknown =>
    cluster.handle(ApiKey.AllocateProducerIds, { brokerId: 1, brokerEpoch: cluster.epochOf(1) }).response;
  const block = (producerIdStart: number): unknown => ({ throttleTimeMs: 0, errorCode: 0, producerIdStart, producerIdLen: 1000 });
  assert.deepEqual(allocate(), block(0));
  cluster.isCommitting = false;
  assert.deepEqual(allocate(), block(1000));
  assert.deepEqual(allocate(), block(2000));
  cluster.failOver();
  assert.deepEqual(allocate(), block(1000));
});

test('E12: an atomic change too large for one entry is rejected and has no effect', () => {
  const cluster = TestController.withBrokers([1], { maxEntryBytes: 2_000 });
  const before = cluster.image.toRecords();
  const large = creatableTopic('large', { numPartitions: 100 });
  const reply = cluster.handle(ApiKey.CreateTopics, { topics: [large], timeoutMs: 0, validateOnly: false });
  const [result] = (reply.response as CreateTopicsResponse).topics;
  assert.deepEqual(
    [result?.errorCode, result?.errorMessage],
    [ErrorCode.POLICY_VIOLATION, 'Unable to perform excessively large batch operation.'],
  );
  assert.deepEqual(reply.entries, []);
  assert.deepEqual(cluster.image.toRecords(), before);
});

test('fencing a broker with many partitions spans several entries, with the registration change last', () => {
  const cluster = TestController.withBrokers([1, 2], { maxEntryBytes: 2_000 });
  for (let i = 0; i < 10; i++)
    cluster.createTopic(`t${i}`, [
      [1, 2],
      [1, 2],
      [1, 2],
      [1, 2],
      [1, 2],
    ]);
  const reply = cluster.heartbeat(1, { wantFence: true });
  assert.ok(reply.entries.length > 1);
  for (const payload of reply.entries) assert.ok(payload.length <= 2_000);
  assert.equal(decodeRecordBatch(reply.entries.at(-1) ?? new Uint8Array()).at(-1)?.type, 'brokerRegistrationChange');
  assert.deepEqual(contentsOf(cluster.committed), contentsOf(cluster.image));
});

test('reusing a Raft index fails an assertion', () => {
  const cluster = TestController.withBrokers([1]);
  const body = { brokerId: 1, brokerEpoch: cluster.epochOf(1) };
  const request = { apiKey: ApiKey.AllocateProducerIds, apiVersion: 0, body, nowMs: 0, nextIndex: cluster.nextIndex - 1 };
  assert.throws(() => cluster.controller.handle(request), InvariantError);
});

test('the next deadline is just after the earliest session expiry', () => {
  const cluster = TestController.withBrokers([1, 2]);
  cluster.nowMs = 3_000;
  cluster.tick();
  cluster.heartbeat(1);
  assert.equal(cluster.controller.nextDeadlineMs(), 5_000);
  cluster.nowMs = 5_000;
  cluster.tick();
  assert.equal(cluster.controller.nextDeadlineMs(), 9_001);
});

test('E13: a registration is rejected while another incarnation is alive, and gets a higher epoch after fencing', () => {
  const cluster = TestController.withBrokers([1]);
  const first = cluster.epochOf(1);
  const second = { incarnationId: testUuid('I', 99) };
  cluster.nowMs = 9_000;
  assert.deepEqual(cluster.register(1, second).response, {
    throttleTimeMs: 0,
    errorCode: ErrorCode.DUPLICATE_BROKER_REGISTRATION,
    brokerEpoch: -1,
  });
  cluster.nowMs = 9_001;
  cluster.tick();
  cluster.register(1, second);
  assert.ok(cluster.epochOf(1) > first);
});

test('E13: after a combined node restarts, its old broker incarnation is fenced immediately', () => {
  const cluster = TestController.withBrokers([1, 100]);
  cluster.createTopic('t', [[100, 1]]);
  cluster.localIncarnationId = testUuid('I', 99);
  cluster.failOver();
  const { events } = cluster.tick();
  assert.deepEqual(
    events.filter(({ type }) => type === 'broker-fenced').map((event) => 'brokerId' in event && event.brokerId),
    [100],
  );
  assert.equal(cluster.committed.topicByName('t')?.partitions.get(0)?.leader, 1);
  cluster.startBroker(100, { incarnationId: testUuid('I', 99) });
  assert.equal(cluster.committed.isActiveBroker(100), true);
});

test('A18: a clean shutdown is recognized only from version 3 and with the correct previous epoch', () => {
  for (const { previousBrokerEpoch, version, eligible } of [
    { previousBrokerEpoch: 2, version: 4, eligible: true },
    { previousBrokerEpoch: 1, version: 4, eligible: false },
    { previousBrokerEpoch: -1, version: 4, eligible: false },
    { previousBrokerEpoch: 2, version: 2, eligible: false },
  ]) {
    const cluster = TestController.withBrokers([1]);
    cluster.createTopic('t', [[1]]);
    cluster.heartbeat(1, { wantFence: true });
    cluster.nowMs = 9_001;
    const body = { ...registration(cluster), previousBrokerEpoch };
    cluster.handle(ApiKey.BrokerRegistration, body, version);
    assert.deepEqual(cluster.committed.topicByName('t')?.partitions.get(0)?.elr, eligible ? [1] : []);
  }
});

test('A18: a broker killed before its registration response proves intact logs by incarnation id (seed 2097)', () => {
  for (const { named, eligible } of [
    { named: [testUuid('I', 1)], eligible: [] },
    { named: [testUuid('I', 1), testUuid('I', 50)], eligible: [1] },
    { named: [], eligible: [] },
  ]) {
    const cluster = TestController.withBrokers([1]);
    cluster.createTopic('t', [[1]]);
    cluster.heartbeat(1, { wantFence: true });
    cluster.nowMs = 9_001;
    cluster.register(1, { incarnationId: testUuid('I', 50), previousBrokerEpoch: cluster.epochOf(1) });
    cluster.register(1, { incarnationId: testUuid('I', 51), wholeSinceIncarnationIds: named });
    assert.deepEqual(cluster.committed.topicByName('t')?.partitions.get(0)?.elr, eligible);
  }
});

test('F12: a late heartbeat does not unfence a broker that has shut down', () => {
  const cluster = TestController.withBrokers([1, 2]);
  cluster.createTopic('t', [[1, 2]]);
  cluster.heartbeat(1, { wantShutDown: true });
  cluster.heartbeat(1, { wantShutDown: true });
  cluster.heartbeat(1);
  assert.equal(cluster.committed.brokers.get(1)?.fenced, true);
  cluster.nowMs = 9_001;
  cluster.startBroker(1, { incarnationId: testUuid('I', 50) });
  assert.equal(cluster.committed.isActiveBroker(1), true);
});

test('A15: two changes to one partition in one request are validated in sequence', () => {
  const cluster = TestController.withBrokers([1, 2, 3]);
  const topicId = cluster.createTopic('t', [[1, 2, 3]]);
  const change = {
    partitionIndex: 0,
    leaderEpoch: 0,
    newIsr: [1, 2],
    newIsrWithEpochs: [],
    leaderRecoveryState: 0,
    partitionEpoch: 0,
  };
  const topics = [{ topicId, partitions: [change, { ...change, newIsr: [1, 3] }] }];
  const reply = cluster.handle(ApiKey.AlterPartition, { brokerId: 1, brokerEpoch: cluster.epochOf(1), topics }, 2);
  const [first, second] = (reply.response as AlterPartitionResponse).topics[0]?.partitions ?? [];
  assert.deepEqual([first?.errorCode, second?.errorCode], [ErrorCode.NONE, ErrorCode.INVALID_UPDATE_VERSION]);
  assert.deepEqual(cluster.committed.partition(topicId, 0)?.isr, [1, 2]);
});

test("one failed log directory is removed from the broker's registration", () => {
  const cluster = new TestController();
  cluster.bootstrap();
  const dirs = [testUuid('D', 1), testUuid('D', 11)];
  cluster.startBroker(1, { logDirs: dirs });
  cluster.startBroker(2);
  cluster.createTopic('t', [[1, 2]]);
  assert.deepEqual(cluster.committed.brokers.get(1)?.logDirs, dirs);
  cluster.heartbeat(1, { offlineLogDirs: [dirs[1] as string] });
  assert.deepEqual(cluster.committed.brokers.get(1)?.logDirs, [dirs[0]]);
  assert.equal(cluster.heartbeat(1, { offlineLogDirs: [dirs[1] as string] }).entries.length, 0);
});

test('a cordoned broker gets no new replicas', () => {
  const cluster = TestController.withBrokers([1, 2]);
  cluster.heartbeat(1, { cordonedLogDirs: [testUuid('D', 1)] });
  cluster.handle(ApiKey.CreateTopics, { topics: [creatableTopic('t', { numPartitions: 4 })], timeoutMs: 0, validateOnly: false });
  for (const { replicas } of cluster.committed.topicByName('t')?.partitions.values() ?? []) assert.deepEqual(replicas, [2]);
  const topics = [
    creatableTopic('u', { numPartitions: -1, replicationFactor: -1, assignments: [{ partitionIndex: 0, brokerIds: [1, 2] }] }),
  ];
  const { response } = cluster.handle(ApiKey.CreateTopics, { topics, timeoutMs: 0, validateOnly: false });
  assert.equal((response as CreateTopicsResponse).topics[0]?.errorCode, ErrorCode.INVALID_REPLICA_ASSIGNMENT);
});

test('AlterConfigs removes the overrides that it omits', () => {
  const cluster = TestController.withBrokers([1]);
  cluster.createTopic(
    't',
    [[1]],
    [
      ['retention.ms', '5'],
      ['segment.ms', '6'],
    ],
  );
  const configs = [{ name: 'segment.ms', value: '7' }];
  const request = { resources: [{ resourceType: 2, resourceName: 't', configs }], validateOnly: true };
  cluster.handle(ApiKey.AlterConfigs, request);
  assert.equal(cluster.committed.overridesOf(2, 't').get('retention.ms'), '5');
  cluster.handle(ApiKey.AlterConfigs, { ...request, validateOnly: false });
  assert.deepEqual([...cluster.committed.overridesOf(2, 't')], [['segment.ms', '7']]);
});

test('disabled topic deletion returns the error appropriate to the API version', () => {
  const cluster = TestController.withBrokers([1], { staticConfig: new Map([['delete.topic.enable', 'false']]) });
  cluster.createTopic('t', [[1]]);
  const request = { topics: [], topicNames: ['t'], timeoutMs: 0 };
  const codes = [2, 5].map((version) => {
    const { response } = cluster.handle(ApiKey.DeleteTopics, request, version);
    return (response as { responses: { errorCode: number }[] }).responses[0]?.errorCode;
  });
  assert.deepEqual(codes, [ErrorCode.INVALID_REQUEST, ErrorCode.TOPIC_DELETION_DISABLED]);
  assert.ok(cluster.committed.topicByName('t'));
});

function registration(cluster: TestController): Record<string, unknown> {
  const broker = cluster.image.brokers.get(1);
  return {
    brokerId: 1,
    clusterId: 'cluster',
    incarnationId: testUuid('I', 50),
    listeners: broker?.endPoints ?? [],
    features: broker?.features ?? [],
    rack: null,
    isMigratingZkBroker: false,
    logDirs: broker?.logDirs ?? [],
    logDirPaths: [],
    wholeSinceIncarnationIds: [],
    fallbackHosts: [],
  };
}
