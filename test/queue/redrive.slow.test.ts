/** Tests redriving the dead letters of share groups, retries and schedules in the client, the CLI and the console API. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import {
  alterScheduledRecords,
  commitOffsets,
  DeadLetterTopic,
  deleteRecords,
  deleteTopics,
  listOffsets,
  listScheduledRecords,
  Producer,
  redrive,
  TimeoutError,
  TransactionalProducer,
} from '@jackdaw/client';
import type { Cluster, ProducerRecord, RedriveOptions, RedriveReport } from '@jackdaw/client';
import type { DeadLetterList, RedriveResult } from '@jackdaw/console';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from '../console-api/api-client.ts';
import { createQueue, fastAssignment, rejectJobs, takesDeadLetters } from './jobs.ts';
import { runJackdaw } from './run-jackdaw.ts';

let cluster: TestCluster;
let client: Cluster;
let producer: Producer;

before(async () => {
  cluster = await startCluster({ config: { 'admin.port': 0, ...fastAssignment } });
  client = await cluster.client();
  producer = new Producer(client);
});
after(async () => {
  await producer.close();
  await cluster.stop();
});

const send = (record: ProducerRecord) => producer.send(record);
const open = (name: string) => DeadLetterTopic.open(client, `dlq.${name}`, { maxBatchBytes: 1 << 22 });
const textOf = (bytes: Uint8Array | null): string => Buffer.from(bytes ?? []).toString();
const headersOf = (texts: Record<string, string | number>) =>
  Object.entries(texts).map(([key, value]) => ({ key, value: String(value) }));

async function redriveAll(name: string, options: Partial<RedriveOptions> = {}): Promise<RedriveReport> {
  return await redrive(await open(name), { selection: null, send, ...options });
}

/** Returns each record as "key value header=value…". */
async function contentsOf(topic: string): Promise<string[]> {
  return (await cluster.messages(topic)).map(({ key, value, headers }) =>
    [textOf(key), textOf(value), ...headers.map((header) => `${header.key}=${textOf(header.value)}`)].join(' ').trim(),
  );
}

/** The headers that 0.3.0 and Kafka write. */
function olderHeaders(topic: string, offset: number) {
  return headersOf({
    '__dlq.errors.topic': topic,
    '__dlq.errors.partition': 0,
    '__dlq.errors.offset': offset,
    '__dlq.errors.group': topic,
  });
}

describe('redrive', { concurrency: true }, () => {
  test('a job returns once with its key, value and headers, even after retention has deleted the original', async () => {
    await createQueue(cluster, 'whole');
    const headers = headersOf({ trace: 'a', 'retry-attempt': 3, '__dlq.errors.topic': 'forged' });
    await cluster.produce('whole', [{ key: 'k', value: 'v', headers }, { value: null }]);
    await rejectJobs(cluster, 'whole', 2);
    await deleteRecords(client, [{ topic: 'whole', partition: 0, beforeOffset: -1 }]);
    assert.equal((await redriveAll('whole', { send: null })).sent, 2);
    assert.deepEqual(await contentsOf('whole'), []);
    assert.equal((await redriveAll('whole')).withoutHeaders, 0);
    assert.equal((await redriveAll('whole')).sent, 0);
    assert.deepEqual(await contentsOf('whole'), ['k v trace=a', '']);
    assert.equal((await open('whole')).count, 0);
  });

  test('a job that dies again during the redrive waits for the next one', async () => {
    await createQueue(cluster, 'again');
    await cluster.produce('again', ['poison']);
    await rejectJobs(cluster, 'again', 1);
    const sendAndReject = async (record: ProducerRecord): Promise<void> => {
      await send(record);
      if (record.topic === 'again') await rejectJobs(cluster, 'again', 1);
    };
    assert.equal((await redriveAll('again', { send: sendAndReject })).sent, 1);
    assert.equal((await open('again')).count, 1);
  });

  test('a rerun after an interruption sends exactly the rest', async () => {
    await createQueue(cluster, 'halted');
    const values = Array.from({ length: 1_200 }, (_unused, i) => `job ${i}`);
    await cluster.produce('halted', values);
    await rejectJobs(cluster, 'halted', values.length);
    const failing = (record: ProducerRecord) =>
      record.value instanceof Uint8Array && textOf(record.value) === 'job 700'
        ? Promise.reject(new TimeoutError('lost'))
        : send(record);
    await assert.rejects(redriveAll('halted', { send: failing }), TimeoutError);
    assert.ok((await open('halted')).count > 1);
    await redriveAll('halted');
    assert.deepEqual((await contentsOf('halted')).slice(values.length).toSorted(), values.toSorted());
  });

  test('a dead letter without a payload is read from its source, unless that is gone or re-created', async () => {
    await createQueue(cluster, 'bare', { copiesRecords: false });
    await cluster.produce('bare', ['deleted', { value: 'kept', headers: headersOf({ trace: 'b' }) }]);
    await rejectJobs(cluster, 'bare', 2);
    await deleteRecords(client, [{ topic: 'bare', partition: 0, beforeOffset: 1 }]);
    assert.deepEqual((await redriveAll('bare')).problems, [
      { partition: 0, offset: 0, kind: 'gone', reason: 'offset 0 of bare-0 was deleted' },
    ]);
    assert.deepEqual(await contentsOf('bare'), ['kept trace=b', 'kept trace=b']);
    await deleteTopics(client, ['bare']);
    await cluster.createTopic('bare');
    await cluster.produce('bare', [{ value: 'unrelated', timestamp: Date.now() - 3_600_000 }]);
    assert.match((await redriveAll('bare')).problems[0]?.reason ?? '', /deleted and created again/);
    assert.deepEqual(await contentsOf('bare'), ['unrelated']);
  });

  test('an older dead letter gets its headers from the source, but never those of another record', async () => {
    await createQueue(cluster, 'older');
    await cluster.produce(
      'older',
      ['one', 'other'].map((value) => ({ value, headers: headersOf({ of: value }) })),
    );
    // Like compaction, the commit marker leaves an offset without a record.
    const transactional = await TransactionalProducer.open(client, { transactionalId: 'older' });
    transactional.begin();
    await transactional.send({ topic: 'older', value: 'before the gap' });
    await transactional.commit();
    await transactional.close();
    await cluster.waitFor(
      'the marker',
      async () => (await listOffsets(client, [{ topic: 'older', partition: 0, at: 'latest' }]))[0]?.offset === 4,
    );
    await cluster.produce('older', ['after the gap']);
    await cluster.produce('dlq.older', [
      { value: 'one', headers: olderHeaders('older', 0) },
      { value: 'two', headers: olderHeaders('older', 1) },
      { value: null, headers: olderHeaders('older', 1), timestamp: Date.now() - 3_600_000 },
      { value: null, headers: olderHeaders('older', 3) },
      { value: 'not a dead letter' },
    ]);
    const { sent, withoutHeaders, gone, failed } = await redriveAll('older');
    assert.deepEqual({ sent, withoutHeaders, gone, failed }, { sent: 2, withoutHeaders: 1, gone: 2, failed: 1 });
    assert.deepEqual((await contentsOf('older')).slice(4), ['one of=one', 'two']);
    assert.equal((await open('older')).count, 3);
  });

  test('dead letters of retry and schedule topics go straight to their target', async () => {
    await cluster.createTopic('dlq.pay', { configs: takesDeadLetters });
    await Promise.all(['pay', 'mail'].map((name) => cluster.createTopic(name)));
    const retry = { 'jackdaw.retry.to': 'pay', 'jackdaw.retry.delays': '1h', 'jackdaw.retry.dead.letter.topic': 'dlq.pay' };
    await cluster.createTopic('pay.retry', { configs: retry });
    const schedule = { 'jackdaw.schedule.enable': 'true', 'jackdaw.schedule.dead.letter.topic': 'dlq.pay' };
    await cluster.createTopic('later', { configs: schedule });
    await cluster.produce('pay.retry', [{ value: 'retried', headers: headersOf({ 'retry-attempt': 1, trace: 'r' }) }]);
    await cluster.produce('later', [
      { value: 'due', headers: headersOf({ 'deliver-after': '1h', 'deliver-to': 'mail', trace: 's' }) },
    ]);
    const records = await listScheduledRecords(client, { topic: 'later', limit: 1 });
    await deleteTopics(client, ['mail']);
    await alterScheduledRecords(client, { action: 'deliver', topic: 'later', records });
    await cluster.messages('dlq.pay', { count: 2 });
    assert.match((await redriveAll('pay')).problems[0]?.reason ?? '', /mail does not exist/);
    await cluster.createTopic('mail');
    await redriveAll('pay');
    assert.deepEqual([await contentsOf('pay'), await contentsOf('mail')], [['retried trace=r'], ['due trace=s']]);
  });

  test('the CLI lists, sends and discards selected dead letters, warns of other groups, and keeps to the queue', async () => {
    await createQueue(cluster, 'cli');
    await cluster.createTopic('victim');
    await cluster.produce('cli', ['a', 'b', 'c']);
    await rejectJobs(cluster, 'cli', 3);
    await cluster.produce('dlq.cli', [{ value: 'forged', headers: olderHeaders('victim', 0) }]);
    await commitOffsets(client, 'audit', { offsets: [{ topic: 'cli', partition: 0, offset: 3 }] });
    const selected = await runJackdaw(cluster, 'queue redrive cli 0:1');
    assert.deepEqual([selected.code, selected.stdout], [0, 'sent 1 dead letter(s) to cli\n']);
    assert.match(selected.stderr, /warning: every group that reads cli .*: audit\n/);
    assert.equal((await runJackdaw(cluster, 'queue redrive dlq.cli 0:2 --discard --yes')).code, 0);
    const [listed, beyond] = await Promise.all([
      runJackdaw(cluster, 'queue dead-letters cli -o name'),
      runJackdaw(cluster, 'queue redrive cli 0:4'),
    ]);
    assert.equal(listed.stdout, '0:0\n0:3\n');
    assert.match(beyond.stderr, /dlq.cli has no record 0:4/);
    const handled = await runJackdaw(cluster, 'queue redrive cli 0:0 0:2');
    assert.equal(handled.code, 1);
    assert.match(handled.stderr, /nothing was changed, .*: 0:2\n/);
    const rest = await runJackdaw(cluster, 'queue redrive cli');
    assert.equal(rest.code, 4);
    assert.match(rest.stderr, /0:3: it would go to victim/);
    assert.deepEqual([await cluster.values('cli'), await cluster.values('victim')], [['a', 'b', 'c', 'b', 'a'], []]);
  });

  test('the console sends what its dry run covered, and reports a batch that is too large for it', async () => {
    await createQueue(cluster, 'web');
    await cluster.produce('web', ['a']);
    await rejectJobs(cluster, 'web', 1);
    const compressing = new Producer(client, { compression: 'gzip', maxRequestSizeBytes: 1 << 24 });
    await compressing.send({ topic: 'dlq.web', value: new Uint8Array(5 << 20), headers: olderHeaders('web', 9) });
    await compressing.close();
    const api = ApiClient.of(cluster);
    const path = '/topics/dlq.web/redrive';
    const { ranges, targets, problems } = await api.send<RedriveResult>('POST', `${path}?dryRun=1`, {});
    assert.deepEqual(targets, [{ topic: 'web', count: 1, otherGroups: [] }]);
    assert.match(problems[0]?.reason ?? '', /cannot be read/);
    await cluster.produce('web', ['b']);
    await rejectJobs(cluster, 'web', 1);
    for (const body of [{ dryRun: true }, { records: [] }, { ranges: [{ partition: 0, from: 0, to: 1, offset: 0 }] }])
      assert.equal(await api.errorOf('POST', path, body), '400 BAD_REQUEST');
    assert.equal(await api.errorOf('POST', `${path}?dry-run=1`, {}), '400 BAD_REQUEST');
    assert.equal((await api.send<RedriveResult>('POST', path, { ranges, topics: ['web'] })).sent, 1);
    const { count, records } = await api.get<DeadLetterList>('/topics/dlq.web/dead-letters');
    assert.deepEqual([count, records.map(({ preview }) => preview)], [2, [null, 'b']]);
    assert.equal(await api.errorOf('POST', path, { ranges: [{ partition: 0, from: 1, to: 1 }] }), '400 BAD_REQUEST');
    assert.equal((await runJackdaw(cluster, 'queue redrive web 0:1')).code, 0, 'the CLI sends it compressed');
  });
});
