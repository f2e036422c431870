/**
 * Tests Cluster against fake brokers: bootstrapping, failover between addresses, and retries with a deadline.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey, apis, ErrorCode } from '@jackdaw/protocol';
import { Cluster } from '../src/cluster.ts';
import { KafkaError } from '../src/errors.ts';
import { findPartition } from '../src/metadata.ts';
import { startFakeBroker, type FakeRequest } from './fake-broker.ts';

const quick = { deadlineMs: 400, retryBackoffMs: 5, connectTimeoutMs: 1000 };

test('the next bootstrap server is tried if one is down, and the error lists them if all are', async () => {
  const gone = await startFakeBroker(() => false);
  await gone.close();
  const broker = await startFakeBroker(() => false);
  const cluster = await Cluster.connect({ bootstrapServers: [gone.address, broker.address], ...quick });
  assert.equal(cluster.clusterId, 'fake');
  assert.deepEqual([...cluster.brokers.keys()], [1]);
  await cluster.close();
  await broker.close();
  await assert.rejects(Cluster.connect({ bootstrapServers: [gone.address], ...quick }), (error: Error) =>
    error.message.includes(gone.address),
  );
});

test('a retriable error is retried until the deadline, and the timeout reports the last error', async () => {
  const broker = await startFakeBroker(() => false);
  const cluster = await Cluster.connect({ bootstrapServers: broker.address, ...quick });
  let attempts = 0;
  const result = await cluster.retrying(
    async () => {
      if (++attempts < 4) throw new KafkaError(ErrorCode.NOT_CONTROLLER);
      return 'done';
    },
    { what: 'try' },
  );
  assert.deepEqual([result, attempts], ['done', 4]);
  const failing = cluster.retrying(() => Promise.reject(new KafkaError(ErrorCode.NOT_CONTROLLER)), { what: 'try for ever' });
  await assert.rejects(
    failing,
    /try for ever: timed out after 400 ms; last error: NOT_CONTROLLER: the broker is not the controller/,
  );
  await cluster.close();
  await broker.close();
});

test('F10: an unresponsive broker is tried last until it responds again', async () => {
  let isPaused = false;
  const both = (): object => ({
    brokers: [paused, other].map(({ port }, i) => ({ nodeId: i + 1, host: '127.0.0.1', port })),
    clusterId: 'fake',
    controllerId: 1,
    topics: [],
  });
  const handler = ({ header, respond }: FakeRequest): boolean => {
    if (header.apiKey === ApiKey.Metadata) respond(both());
    return header.apiKey === ApiKey.Metadata;
  };
  // While paused, the broker accepts connections and requests but never responds, like a stopped process.
  const paused = await startFakeBroker((request) => isPaused || handler(request));
  const other = await startFakeBroker(handler);
  const cluster = await Cluster.connect({ bootstrapServers: [paused.address, other.address], ...quick, requestTimeoutMs: 100 });
  await cluster.fetchMetadata([]);
  isPaused = true;
  await cluster.fetchMetadata([]).catch(() => undefined);
  const asked = paused.seen.length;
  await cluster.fetchMetadata([]);
  assert.equal(paused.seen.length, asked, 'the silent broker was asked again, though another one answers');
  await cluster.close();
  await Promise.all([paused.close(), other.close()]);
});

test('A26: metadata requests rotate among brokers, so that a client does not stay with an isolated one', async () => {
  const all = (): object => ({
    brokers: brokers.map(({ port }, i) => ({ nodeId: i + 1, host: '127.0.0.1', port })),
    clusterId: 'fake',
    controllerId: 1,
    topics: [],
  });
  const handler = ({ header, respond }: FakeRequest): boolean => {
    if (header.apiKey === ApiKey.Metadata) respond(all());
    return header.apiKey === ApiKey.Metadata;
  };
  const brokers = [await startFakeBroker(handler), await startFakeBroker(handler), await startFakeBroker(handler)];
  const cluster = await Cluster.connect({ bootstrapServers: brokers[0]?.address ?? '', ...quick });
  for (let i = 0; i < 5; i++) await cluster.fetchMetadata([]);
  const requestCounts = brokers.map(({ seen }) => seen.filter((apiKey) => apiKey === ApiKey.Metadata).length);
  assert.deepEqual(requestCounts, [2, 2, 2]);
  await cluster.close();
  await Promise.all(brokers.map((broker) => broker.close()));
});

test('A26: metadata with a stale leader epoch is ignored, unless the topic ID has changed', async () => {
  const responses = [
    { topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', leaderId: 2, leaderEpoch: 7 },
    { topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', leaderId: 1, leaderEpoch: 6 },
    { topicId: 'AAAAAAAAAAAAAAAAAAAAAg', leaderId: 1, leaderEpoch: 0 },
  ];
  const broker = await startFakeBroker(({ header, respond }) => {
    if (header.apiKey !== ApiKey.Metadata) return false;
    const {
      topicId = '',
      leaderId,
      leaderEpoch,
    } = responses[broker.seen.filter((key) => key === ApiKey.Metadata).length - 2] ?? {};
    const partition = { partitionIndex: 0, leaderId, leaderEpoch, replicaNodes: [1, 2], isrNodes: [1, 2], offlineReplicas: [] };
    const topics = topicId === '' ? [] : [{ name: 't', topicId, errorCode: 0, partitions: [partition] }];
    const brokers = [1, 2].map((nodeId) => ({ nodeId, host: '127.0.0.1', port: broker.port }));
    respond({ brokers, clusterId: 'fake', controllerId: 1, topics });
    return true;
  });
  const cluster = await Cluster.connect({ bootstrapServers: broker.address, ...quick });
  const leaders: number[] = [];
  for (let i = 0; i < responses.length; i++) {
    cluster.forgetTopic('t');
    leaders.push(await cluster.leaderOf('t', 0));
  }
  assert.deepEqual(leaders, [2, 2, 1]);
  await cluster.close();
  await broker.close();
});

test('a non-retriable error is not retried', async () => {
  const broker = await startFakeBroker(() => false);
  const cluster = await Cluster.connect({ bootstrapServers: broker.address, ...quick });
  let attempts = 0;
  const attempt = (): Promise<never> => {
    attempts++;
    return Promise.reject(new KafkaError(ErrorCode.TOPIC_ALREADY_EXISTS));
  };
  await assert.rejects(cluster.retrying(attempt, { what: 'once' }), { codeName: 'TOPIC_ALREADY_EXISTS' });
  assert.equal(attempts, 1);
  await cluster.close();
  await broker.close();
});

test('a coordinator is cached until it is invalidated', async () => {
  const broker = await startFakeBroker(({ header, respond }) => {
    if (header.apiKey !== ApiKey.FindCoordinator) return false;
    respond({ coordinators: [{ key: 'g', nodeId: 1, host: '127.0.0.1', port: 1, errorCode: 0, errorMessage: null }] });
    return true;
  });
  const cluster = await Cluster.connect({ bootstrapServers: broker.address, ...quick });
  assert.equal(await cluster.coordinatorOf('group', 'g'), 1);
  assert.equal(await cluster.coordinatorOf('group', 'g'), 1);
  assert.equal(broker.seen.filter((key) => key === ApiKey.FindCoordinator).length, 1);
  cluster.forgetCoordinator('group', 'g');
  await cluster.coordinatorOf('group', 'g');
  assert.equal(broker.seen.filter((key) => key === ApiKey.FindCoordinator).length, 2);
  await cluster.close();
  await broker.close();
});

test('an unknown topic causes a KafkaError that names it', async () => {
  const broker = await startFakeBroker(({ header, respond, socket }) => {
    if (header.apiKey !== ApiKey.Metadata) return false;
    const topics = [{ errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, name: 'nope', partitions: [] }];
    respond({
      brokers: [{ nodeId: 1, host: '127.0.0.1', port: socket.localPort ?? 0 }],
      clusterId: 'c',
      controllerId: 1,
      topics,
    });
    return true;
  });
  const cluster = await Cluster.connect({ bootstrapServers: broker.address, ...quick });
  await assert.rejects(cluster.topic('nope'), /topic "nope": the topic or partition does not exist/);
  await cluster.close();
  await broker.close();
});

test('a partition is found by its index even if an earlier one is missing', () => {
  const partitionOf = (partition: number) => ({
    partition,
    leaderId: partition + 10,
    leaderEpoch: 0,
    replicas: [],
    isr: [],
    offlineReplicas: [],
    elr: null,
    lastKnownElr: null,
  });
  const topic = { name: 't', topicId: '', isInternal: false, errorCode: 0, partitions: [0, 1, 3].map(partitionOf) };
  assert.deepEqual(
    [0, 1, 2, 3, 4].map((partition) => findPartition(topic, partition)?.leaderId),
    [10, 11, undefined, 13, undefined],
  );
});

test('the admin broker gets all admin requests, and is asked about a topic that a lagging broker lacks', async (t) => {
  const start = (errorCode: number) =>
    startFakeBroker(({ header, respond }) => {
      const brokers = ports.map((port, i) => ({ nodeId: i + 1, host: '127.0.0.1', port }));
      const topics = [{ name: 'new', errorCode, partitions: [] }];
      if (header.apiKey === ApiKey.Metadata) respond({ brokers, clusterId: 'fake', controllerId: 1, topics });
      if (header.apiKey === ApiKey.DescribeLogDirs) respond({ results: [] });
      return header.apiKey !== ApiKey.ApiVersions;
    });
  const [lagging, admin] = [await start(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION), await start(ErrorCode.NONE)];
  const ports: number[] = [lagging.port, admin.port];
  const cluster = await Cluster.connect({ bootstrapServers: lagging.address, adminBrokerId: 2, ...quick });
  t.after(() => Promise.all([cluster.close(), lagging.close(), admin.close()]));
  for (let round = 0; round < 3; round++) {
    await cluster.callController(apis.describeLogDirs, { topics: null });
    await cluster.callAny(apis.describeLogDirs, { topics: null });
    assert.equal((await cluster.topic('new', { isFresh: true })).name, 'new');
  }
  assert.ok(!lagging.seen.includes(ApiKey.DescribeLogDirs));
});
