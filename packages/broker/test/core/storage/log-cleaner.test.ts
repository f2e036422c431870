/** Tests what a running broker reports about its log cleaner, in its metrics and its health report. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { nodeCodecs } from '@jackdaw/codecs';
import { alterConfigs, apis, createAcls } from '@jackdaw/client';
import { bytesPerKey } from '@jackdaw/log';
import { CorruptCompressedError, codecGzip, encodeBatch, ErrorCode } from '@jackdaw/protocol';
import { startCluster } from '@jackdaw/testing';
import { LogCleaner } from '../../../src/core/storage/log-cleaner.ts';

const segmentBytes = 1 << 20;
const configs = { 'cleanup.policy': 'compact', 'segment.bytes': String(segmentBytes) };

async function start(context: TestContext, config: Record<string, string> = {}) {
  const runRound = context.mock.method(LogCleaner.prototype, 'runRound');
  const cluster = await startCluster({ brokers: 1, config: { 'admin.port': 0, 'log.cleaner.backoff.ms': 20, ...config } });
  context.after(() => cluster.stop());
  await cluster.waitFor('a round', () => Promise.resolve(runRound.mock.callCount() > 0));
  const cleaner = runRound.mock.calls[0]?.this as LogCleaner;
  /** Writes records of one key, each of which fills most of a segment. */
  const fillSegments = async (topic: string, count: number): Promise<void> => {
    for (let i = 0; i < count; i++) await cluster.produce(topic, [{ key: 'k', value: 'v'.repeat(0.75 * segmentBytes) }]);
  };
  const metric = async (suffix: string): Promise<number> => {
    await cleaner.measureBacklog();
    const page = await (await fetch(`http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/metrics`)).text();
    const line = page.split('\n').find((one) => /^\w+/.exec(one)?.[0].endsWith(suffix) === true);
    return Number((line ?? assert.fail(`no metric ends in ${suffix}`)).split(' ').at(-1));
  };
  return { cluster, cleaner, fillSegments, metric };
}

test('the metrics describe the last round', async (context) => {
  const { cluster, cleaner, fillSegments, metric } = await start(context, { 'log.cleaner.dedupe.buffer.size': '128' });
  await cluster.createTopic('state', { partitions: 1, configs: { ...configs, 'min.compaction.lag.ms': '3600000' } });
  await fillSegments('state', 5);
  assert.deepEqual([await metric('max_dirty_percent'), await metric('cleaner_backlog_bytes')], [0, 0]);
  const change = { key: 'min.compaction.lag.ms', value: '0', operation: 'set' } as const;
  await alterConfigs(await cluster.client(), { type: 'topic', name: 'state' }, [change]);
  await cluster.waitFor('the compaction', () => Promise.resolve(cleaner.lastRound.bytesBefore > 0));
  // The page from before the compaction is cached for a second.
  await cluster.waitFor('a new page', async () => (await metric('recopy_percent')) > 0);
  assert.deepEqual([await metric('recopy_percent'), await metric('max_buffer_utilization_percent')], [25, 25]);
  assert.ok((await metric('max_clean_time_secs')) > 0);
  assert.deepEqual([await metric('max_dirty_percent'), await metric('uncleanable_partitions_count')], [0, 0]);
});

test('a broker with 256 MiB compacts with a key map of 16 MiB', async (context) => {
  const { cluster, cleaner, fillSegments } = await start(context, { 'jackdaw.memory.bytes': String(256 << 20) });
  await cluster.createTopic('state', { partitions: 1, configs });
  await fillSegments('state', 2);
  await cluster.waitFor('the compaction', () => Promise.resolve(cleaner.lastRound.bytesBefore > 0));
  assert.equal(bytesPerKey / cleaner.lastRound.maxBufferUtilization, 16 << 20);
});

for (const [key, mistake, remedy] of [
  ['log.cleaner.backoff.ms', '86400000', '20'],
  ['log.cleaner.io.max.bytes.per.second', '0', '1000000000'],
] as const) {
  test(`compaction resumes as soon as ${key}=${mistake} is corrected`, async (context) => {
    const { cluster, cleaner, fillSegments } = await start(context);
    const client = await cluster.client();
    const set = (value: string) => alterConfigs(client, { type: 'broker', name: '' }, [{ key, value, operation: 'set' }]);
    assert.equal((await set(mistake)).error, undefined);
    const isStopped = () => Promise.resolve(cleaner.msSinceLastRun > 500);
    if (key === 'log.cleaner.backoff.ms') await cluster.waitFor('the long backoff', isStopped);
    await cluster.createTopic('state', { partitions: 1, configs });
    await fillSegments('state', 3);
    await cluster.waitFor('the cleaner to stop', isStopped);
    assert.equal(cleaner.lastRound.bytesBefore, 0);
    await set(remedy);
    await cluster.waitFor('the compaction', () => Promise.resolve(cleaner.lastRound.bytesBefore > 0));
  });
}

test('an unreadable log counts as uncleanable, and not as backlog', async (context) => {
  const { cluster, fillSegments, metric } = await start(context);
  await cluster.createTopic('state', { partitions: 1, configs });
  const records = encodeBatch({ records: [{ key: Buffer.from('k'), value: null, timestamp: 1 }], codec: codecGzip }, nodeCodecs);
  const client = await cluster.client();
  const { topicId } = await client.topic('state');
  const topicData = [{ name: 'state', topicId, partitionData: [{ index: 0, records }] }];
  const { responses } = await client.callNode(1, apis.produce, { acks: -1, timeoutMs: 30_000, topicData });
  assert.equal(responses[0]?.partitionResponses[0]?.errorCode, ErrorCode.NONE);
  context.mock.method(nodeCodecs, 'decompress', () => {
    throw new CorruptCompressedError(codecGzip, 'no header');
  });
  await fillSegments('state', 2);
  await cluster.waitFor('the failure', async () => (await metric('uncleanable_partitions_count')) === 1);
  assert.ok((await metric('uncleanable_bytes')) > 0.75 * segmentBytes);
  assert.equal(await metric('cleaner_backlog_bytes'), 0);
});

test('a cleaner that falls behind is reported, with only the topics that the user may describe', async (context) => {
  const { cluster, cleaner, fillSegments, metric } = await start(context, {
    'log.cleaner.io.max.bytes.per.second': '1',
    'authorizer.class.name': 'StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  });
  const client = await cluster.client();
  const symptoms = async () => (await client.callNode(1, apis.describeHealth, { wantsAddressCheck: false })).symptoms;
  const reportedTopics = async () => (await symptoms()).find(({ operation }) => operation === 'compaction')?.topics;
  for (const topic of ['idle', 'open', 'secret']) await cluster.createTopic(topic, { partitions: 1, configs });
  await fillSegments('open', 2);
  let minutes = 0;
  const record = cleaner.backlog.record.bind(cleaner.backlog);
  context.mock.method(cleaner.backlog, 'record', (bytes: number) => record(bytes, minutes * 60_000, 0));
  for (; minutes <= 14; minutes += 2) {
    if (minutes < 10) assert.equal(await reportedTopics(), undefined);
    await fillSegments('secret', 3);
    await cleaner.measureBacklog();
  }
  assert.deepEqual(await reportedTopics(), ['secret', 'open']);
  assert.equal(await metric('max_dirty_percent'), 100);
  const page = await (await fetch(`http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/metrics`)).text();
  assert.match(page, /^jackdaw_health_finding\{kind="compaction_behind",impact="warning",broker_id="1"/m);
  const settled = await fetch(`http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/health/settled`);
  assert.equal(settled.status, 200);
  assert.match(await settled.text(), /compaction on broker 1 has been falling behind since [^(]*; its backlog/);

  const resource = { resourceType: 'TOPIC', resourceName: 'secret', patternType: 'LITERAL' } as const;
  await createAcls(client, [{ ...resource, principal: 'User:*', host: '*', operation: 'DESCRIBE', permission: 'DENY' }]);
  await cluster.waitFor('the ACL', async () => (await reportedTopics())?.join() === 'open');
});
