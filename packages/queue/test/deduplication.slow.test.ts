/** Tests deduplication by id as a Kafka producer sees it, and the producer option that isolates rejected records. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { alterConfigs, apis, describeProducers, listOffsets, Producer, TransactionalProducer } from '@jackdaw/client';
import { encodeBatch, errorName, type BatchToWrite } from '@jackdaw/protocol';
import { startCluster, type TestCluster } from '@jackdaw/testing';

const cluster = await startCluster();
after(() => cluster.stop());

const configs = { 'jackdaw.dedup.window.ms': '600000' };
const duplicate = 'duplicate jackdaw-dedup-id';

/** `id=value`, or a value without an id. `id=` releases the id. */
function recordOf(text: string) {
  const [value = '', id] = text.split('=').toReversed();
  const headers = id === undefined ? [] : [{ key: 'jackdaw-dedup-id', value: Buffer.from(id) }];
  return { key: null, value: value === '' ? null : Buffer.from(value), headers, timestamp: Date.now() };
}

type SendOptions = Partial<BatchToWrite> & { readonly acks?: number; readonly timeoutMs?: number; readonly leader?: number };

/** Sends one batch without retries, and returns the error code's name followed by the record errors. */
async function sendOnce(to: TestCluster, topic: string, texts: string[], options: SendOptions = {}): Promise<string[]> {
  const { acks = -1, timeoutMs = 10_000, leader = await to.waitForLeader(topic, 0), ...batch } = options;
  const partitionData = [{ index: 0, records: encodeBatch({ records: texts.map(recordOf), ...batch }) }];
  const draft = { transactionalId: null, acks, timeoutMs, topicData: [{ name: topic, partitionData }] };
  const { responses } = await (await to.client()).callNode(leader, apis.produce, draft, { maxVersion: 12 });
  const { errorCode, recordErrors } = responses[0]?.partitionResponses[0] ?? assert.fail('no result');
  return [errorName(errorCode), ...recordErrors.map((one) => `${one.batchIndex}: ${one.batchIndexErrorMessage}`)];
}

/** Retries while the leader starts or loads its ids. */
async function send(to: TestCluster, topic: string, texts: string[], options: SendOptions = {}): Promise<string[]> {
  let result: string[] = [];
  await to.waitFor('a ready leader', async () => {
    result = await sendOnce(to, topic, texts, options);
    return !result.some((text) => text.includes('LEADER'));
  });
  return result;
}

test('a batch with duplicates is rejected with their indexes, until the id is released or expires', async () => {
  await cluster.createTopic('ids', { configs });
  assert.deepEqual(await send(cluster, 'ids', ['a=1', 'b=2', 'plain']), ['NONE']);
  assert.deepEqual(await send(cluster, 'ids', ['c=3', 'b=4', 'plain']), ['INVALID_RECORD', `1: ${duplicate}`]);
  assert.deepEqual(await send(cluster, 'ids', ['c=3', 'a=', 'a=5']), ['NONE']);
  assert.match((await send(cluster, 'ids', ['d=6', 'd=7'])).join(), /^INVALID_RECORD,1: an earlier record of the batch/);
  assert.match((await send(cluster, 'ids', ['=8', `${'x'.repeat(1025)}=9`])).join(), /0: .* 1 to 1024 bytes,1: /);
  cluster.advanceTime('9m');
  assert.deepEqual(await send(cluster, 'ids', ['a=10']), ['INVALID_RECORD', `0: ${duplicate}`]);
  cluster.advanceTime('62s');
  assert.deepEqual(await send(cluster, 'ids', ['a=11', 'd=12']), ['NONE']);
  assert.deepEqual(await cluster.values('ids'), ['1', '2', 'plain', '3', null, '5', '11', '12']);
});

test("an idempotent producer's retry of a stored batch succeeds, and a batch that the log rejects claims no id", async () => {
  await cluster.createTopic('retried', { configs });
  const producer = { producerId: 1_000_000, producerEpoch: 0 };
  for (let attempt = 0; attempt < 2; attempt++) {
    assert.deepEqual(await send(cluster, 'retried', ['a=1', 'plain'], { ...producer, baseSequence: 0 }), ['NONE']);
  }
  for (const producerEpoch of [0, 1]) {
    const gap = { ...producer, producerEpoch, baseSequence: 5 };
    assert.deepEqual(await send(cluster, 'retried', ['b=2'], gap), ['OUT_OF_ORDER_SEQUENCE_NUMBER']);
  }
  assert.deepEqual(await send(cluster, 'retried', ['b=3'], { ...producer, baseSequence: 2 }), ['NONE']);
  assert.deepEqual(await cluster.values('retried'), ['1', 'plain', '3']);
});

test('an id cannot be used in a transaction', async () => {
  await cluster.createTopic('transacted', { configs });
  const producer = await TransactionalProducer.open(await cluster.client(), { transactionalId: 'ids' });
  producer.begin();
  await assert.rejects(producer.send({ topic: 'transacted', ...recordOf('a=1') }), /cannot be used in a transaction/);
  await producer.abort();
  await producer.close();
  assert.deepEqual(await send(cluster, 'transacted', ['a=2']), ['NONE']);
});

test('a full pool rejects only new ids, and has room again when ids expire', async (t) => {
  const small = await startCluster({ config: { 'jackdaw.dedup.max.bytes': 200 }, topics: { full: { configs } } });
  t.after(() => small.stop());
  assert.deepEqual(await send(small, 'full', ['a=1', 'b=2']), ['NONE']);
  const [code, ...errors] = await send(small, 'full', ['plain', 'c=3']);
  assert.equal(code, 'POLICY_VIOLATION');
  assert.match(errors.join(), /^1: Add fewer ids.* 194 bytes, and the limit is 200 bytes. Raise jackdaw.dedup.max.bytes/);
  assert.deepEqual(await send(small, 'full', ['a=4']), ['INVALID_RECORD', `0: ${duplicate}`]);
  assert.deepEqual(await send(small, 'full', ['plain']), ['NONE']);
  small.advanceTime('11m');
  await small.waitFor('room', async () => (await send(small, 'full', ['c=3']))[0] === 'NONE');
});

test('a producer that isolates rejections stores all other records once and in order, under one producer id', async () => {
  const topic = 'isolated';
  await cluster.createTopic(topic, { configs: { ...configs, 'max.message.bytes': '1000' } });
  await send(cluster, topic, ['taken=first']);
  const client = await cluster.client();
  const producer = new Producer(client, { isolatesRejections: true, batchSizeBytes: 2_000 });
  const texts = Array.from({ length: 2_000 }, (_, i) =>
    i % 301 === 300 ? 'x'.repeat(1_000) : i % 97 === 96 ? 'taken=' + i : `${i}`,
  );
  const results = await Promise.allSettled(texts.map((text) => producer.send({ topic, ...recordOf(text) })));
  await producer.close();
  const isValid = (text: string) => /^\d+$/.test(text);
  assert.deepEqual(
    results.map(({ status }) => status === 'fulfilled'),
    texts.map(isValid),
  );
  assert.deepEqual(await cluster.values(topic), ['first', ...texts.filter(isValid)]);
  assert.equal((await describeProducers(client, topic, 0)).length, 1);
});

test('a new leader loads ids and releases from its log, and confirms no duplicate of an uncommitted record', async (t) => {
  const three = await startCluster({ brokers: 3, topics: { moved: {} } });
  t.after(() => three.stop());
  const client = await three.client();
  assert.deepEqual(await send(three, 'moved', ['before=0']), ['NONE']);
  await alterConfigs(client, { type: 'topic', name: 'moved' }, [
    { key: 'jackdaw.dedup.window.ms', operation: 'set', value: '600000' },
    { key: 'jackdaw.acks1.mode', operation: 'set', value: 'leader' },
  ]);
  await three.waitForLeader('moved', 0);
  await three.waitFor('the window', async () => (await send(three, 'moved', ['before=0']))[0] === 'INVALID_RECORD');
  const compressing = new Producer(client, { compression: 'gzip' });
  await Promise.all(['a=1', 'b=2', 'b='].map((text) => compressing.send({ topic: 'moved', ...recordOf(text) })));
  await compressing.close();
  const first = await three.waitForLeader('moved', 0);
  await three.broker(first).kill();
  const leader = await three.waitForLeader('moved', 0, { not: first });
  await three.waitFor('a record without an id', async () => (await sendOnce(three, 'moved', ['plain']))[0] === 'NONE');
  assert.deepEqual(await send(three, 'moved', ['b=3', 'a=4']), ['INVALID_RECORD', `1: ${duplicate}`]);

  // Without a quorum, the leader cannot shrink the ISR, and so commits nothing.
  await three.broker(6 - first - leader).kill();
  assert.deepEqual(await sendOnce(three, 'moved', ['c=5'], { leader, acks: 1 }), ['NONE']);
  assert.deepEqual(await sendOnce(three, 'moved', ['c=6'], { leader, timeoutMs: 100 }), ['REQUEST_TIMED_OUT']);
});

test('a new leader also loads the ids of records that are only in the tier', async (t) => {
  const store = await mkdtemp(join(tmpdir(), 'jackdaw-store-'));
  const tiered = await startCluster({
    config: {
      'remote.log.storage.system.enable': true,
      'jackdaw.store.url': pathToFileURL(store).href,
      'remote.log.manager.task.interval.ms': 50,
      'log.retention.check.interval.ms': 50,
    },
    topics: { paid: { configs: { ...configs, 'remote.storage.enable': 'true', 'local.retention.ms': '1' } } },
  });
  t.after(() => tiered.stop().then(() => rm(store, { recursive: true })));
  assert.deepEqual(await send(tiered, 'paid', ['a=1', 'b=2', 'b=']), ['NONE']);
  const earliestLocal = [{ topic: 'paid', partition: 0, at: { timestamp: -4 } }];
  await tiered.waitFor('the upload', async () => (await listOffsets(await tiered.client(), earliestLocal))[0]?.offset === 3);
  await tiered.broker(1).stop();
  await tiered.broker(1).start();
  assert.deepEqual(await send(tiered, 'paid', ['b=3', 'a=4']), ['INVALID_RECORD', `1: ${duplicate}`]);
});
