/** Topic configs at their extremes, and more partitions than file descriptors, against a broker with a low `ulimit -n`. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { apis, encodeBatch, ErrorCode } from '@jackdaw/protocol';
import { expectServing } from '../hardening/broker-probe.ts';
import { BrokerProcess } from '../hardening/broker-process.ts';
import { CappedBroker, skipUnlessLinux } from './capped-broker.ts';

const options = { skip: skipUnlessLinux };

async function start(t: TestContext): Promise<CappedBroker> {
  const broker = await CappedBroker.start({ maxDescriptors: 512 });
  t.after(() => broker.stop());
  return broker;
}

/** Sends one request with a batch for each of `partitions`. Each timestamp is a second after the previous one. */
async function produce(broker: CappedBroker, name: string, partitions: readonly number[]): Promise<void> {
  const firstMs = Date.now() - 1_000 * partitions.length;
  const partitionData = partitions.map((index, i) => ({
    index,
    records: encodeBatch({ records: [{ key: Buffer.from('k'), value: null, timestamp: firstMs + 1_000 * i }] }),
  }));
  const body = { acks: 1, timeoutMs: 60_000, topicData: [{ name, partitionData }] };
  const { responses } = await (await broker.open()).request({ ...apis.produce, version: 9, body, timeoutMs: 120_000 });
  assert.deepEqual(new Set(responses[0]?.partitionResponses.map(({ errorCode }) => errorCode)), new Set([ErrorCode.NONE]));
}

async function expectRecovery(broker: CappedBroker): Promise<void> {
  await broker.expectServing();
  await broker.process.kill();
  const restarted = await BrokerProcess.start(broker.process.options);
  try {
    await expectServing(restarted.port, 'steady');
  } finally {
    await restarted.kill();
  }
}

const rollingConfigs: readonly Record<string, string>[] = [
  { 'segment.index.bytes': '4', 'index.interval.bytes': '0' },
  { 'segment.ms': '1' },
  { 'cleanup.policy': 'compact', 'max.compaction.lag.ms': '1' },
];
for (const configs of rollingConfigs) {
  test(
    `a request with 60,000 batches neither stalls nor stops the broker with ${JSON.stringify(configs)}`,
    options,
    async (t) => {
      const broker = await start(t);
      await broker.createTopic('rolling', { configs });
      const stallMs = await broker.longestStallMs(() =>
        produce(
          broker,
          'rolling',
          Array.from({ length: 60_000 }, () => 0),
        ),
      );
      assert.ok(stallMs < 2_000, `another client waited for ${stallMs} ms`);
      await expectRecovery(broker);
    },
  );
}

test('a broker serves and recovers more partitions than it has file descriptors', options, async (t) => {
  const broker = await start(t);
  await broker.createTopic('wide', { partitions: 700 });
  await produce(
    broker,
    'wide',
    Array.from({ length: 700 }, (_, index) => index),
  );
  await expectRecovery(broker);
});

test('a topic with a very large index.interval.bytes is not scanned from its start by each search', options, async (t) => {
  const broker = await start(t);
  await broker.createTopic('sparse', { configs: { 'index.interval.bytes': '2147483647' } });
  await produce(
    broker,
    'sparse',
    Array.from({ length: 60_000 }, () => 0),
  );
  const topics = [{ name: 'sparse', partitions: [{ partitionIndex: 0, timestamp: Date.now() - 600_000 }] }];
  const connection = await broker.open();
  const before = broker.readBytes;
  const response = await connection.request({ ...apis.listOffsets, version: 6, body: { replicaId: -1, topics } });
  assert.ok((response.topics[0]?.partitions[0]?.offset ?? 0) > 59_000);
  assert.ok(broker.readBytes - before < 2_000_000, `${broker.readBytes - before} bytes were read`);
});

test('CreateTopics with 150,000 topics gets an error for each', options, async (t) => {
  const broker = await start(t);
  const topics = Array.from({ length: 150_000 }, (_, i) => ({
    name: `t${i}`,
    numPartitions: 1,
    replicationFactor: 1,
    assignments: [],
    configs: [],
  }));
  const body = { topics, timeoutMs: 60_000, validateOnly: true };
  const response = await (await broker.open()).request({ ...apis.createTopics, version: 5, body, timeoutMs: 120_000 });
  assert.equal(response.topics.filter(({ errorCode }) => errorCode === ErrorCode.POLICY_VIOLATION).length, 150_000);
});

const costlyNames = {
  distinct: (i: number) => `t${i}`,
  'differ only in case': (i: number) => i.toString(2).padStart(12, '0').replaceAll('0', 'a').replaceAll('1', 'A'),
};
for (const [kind, nameOf] of Object.entries(costlyNames)) {
  test(`validating 1,500 retry topics does not stall other clients (names: ${kind})`, options, async (t) => {
    const broker = await start(t);
    const configs = [
      { name: 'jackdaw.retry.to', value: 'steady' },
      { name: 'jackdaw.retry.delays', value: Array.from({ length: 100 }, () => '1 day 1 hour 1 min 1 s').join(',') },
    ];
    const shape = { numPartitions: 1, replicationFactor: 1, assignments: [], configs };
    const topics = Array.from({ length: 1_500 }, (_, i) => ({ name: nameOf(i), ...shape }));
    const body = { topics, timeoutMs: 120_000, validateOnly: true };
    const connection = await broker.open();
    const stallMs = await broker.longestStallMs(async () => {
      const response = await connection.request({ ...apis.createTopics, version: 5, body, timeoutMs: 120_000 });
      assert.deepEqual(new Set(response.topics.map(({ errorCode }) => errorCode)), new Set([ErrorCode.NONE]));
    });
    assert.ok(stallMs < 2_000, `another client waited for ${stallMs} ms`);
  });
}
