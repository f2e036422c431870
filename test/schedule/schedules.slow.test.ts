/**
 * Tests scheduled delivery in a real cluster: records are delivered once and never early, even when brokers are killed.
 */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { TransactionalProducer } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';

const text = (value: Uint8Array | null | undefined): string => Buffer.from(value ?? []).toString();

const headers = (values: Record<string, string | number>) =>
  Object.entries(values).map(([key, value]) => ({ key, value: Buffer.from(String(value)) }));

async function cluster(context: TestContext, brokers: 1 | 3 = 1) {
  const started = await startCluster({ brokers, config: { 'default.replication.factor': brokers } });
  context.after(() => started.stop());
  return started;
}

const isScheduled = { configs: { 'jackdaw.schedule.enable': 'true' } };

test('a due record is delivered with its key, value and application headers', async (context) => {
  const jackdaw = await cluster(context);
  await jackdaw.createTopic('orders', { partitions: 3 });
  await jackdaw.createTopic('later', isScheduled);
  const dueMs = Date.now() + 700;
  await jackdaw.produce('later', [
    { value: 'second', headers: headers({ 'deliver-at': new Date(dueMs).toISOString(), 'deliver-to': 'orders', trace: 'x1' }) },
    { key: 'k', value: 'first', headers: headers({ 'deliver-after': '100ms', 'deliver-to': 'orders' }) },
  ]);
  const records = await jackdaw.messages('orders', { count: 2 });
  const second = records.find(({ value }) => text(value) === 'second');
  const first = records.find(({ value }) => text(value) === 'first');
  assert.equal(text(first?.key), 'k');
  assert.deepEqual(
    second?.headers.map(({ key, value }) => [key, text(value)]),
    [['trace', 'x1']],
  );
  assert.ok((second?.timestamp ?? 0) >= dueMs, 'never early');
  assert.ok((second?.timestamp ?? Infinity) < dueMs + 1_000, 'within a second');
});

test('overdue records are delivered in order of due time, regardless of log order', async (context) => {
  const jackdaw = await cluster(context);
  await jackdaw.createTopic('orders');
  await jackdaw.createTopic('later', isScheduled);
  const count = 1_200;
  const pastMs = Date.now() - 3_600_000;
  // The commit schedules all records at once. Records with adjacent due times are far apart in the log.
  const producer = await TransactionalProducer.open(await jackdaw.client(), { transactionalId: 'all', compression: 'gzip' });
  producer.begin();
  const ranks = Array.from({ length: count }, (_, index) => (index * 491) % count);
  const to = (rank: number) => headers({ 'deliver-at': pastMs + rank, 'deliver-to': 'orders' });
  await Promise.all(ranks.map((rank) => producer.send({ topic: 'later', value: String(rank), headers: to(rank) })));
  await producer.commit();
  assert.deepEqual(
    await jackdaw.values('orders', { count }),
    ranks.map((_, rank) => String(rank)),
  );
});

test('a record with missing or invalid delivery headers is rejected with a helpful error', async (context) => {
  const jackdaw = await cluster(context);
  await jackdaw.createTopic('orders');
  await jackdaw.createTopic('later', isScheduled);
  const produce = (values: Record<string, string>) => jackdaw.produce('later', [{ value: 'v', headers: headers(values) }]);
  await assert.rejects(produce({}), /neither a deliver-at nor a deliver-after header/);
  await assert.rejects(produce({ 'deliver-after': '10s' }), /no deliver-to header/);
  await assert.rejects(produce({ 'deliver-after': '10 parsecs', 'deliver-to': 'orders' }), /'10 parsecs' is not a duration/);
  await assert.rejects(produce({ 'deliver-at': '1893456000', 'deliver-to': 'orders' }), /milliseconds since 1970, not seconds/);
  await assert.rejects(
    produce({ 'deliver-after': '1s', 'deliver-to': 'nowhere' }),
    /the topic nowhere: the topic does not exist/,
  );
  await assert.rejects(produce({ 'deliver-after': '1s', 'deliver-to': 'later' }), /it is itself a schedule or retry topic/);
  await assert.rejects(produce({ 'deliver-after': '1s', 'deliver-to': '__consumer_offsets' }), /internal topic/);
});

test('a record is retried after each delay, and then dead-lettered', async (context) => {
  const jackdaw = await cluster(context);
  await jackdaw.createTopic('orders');
  await jackdaw.createTopic('dlq.orders', { configs: { 'errors.deadletterqueue.group.enable': 'true' } });
  const configs = {
    'jackdaw.retry.to': 'orders',
    'jackdaw.retry.delays': '50ms,100ms',
    'jackdaw.retry.dead.letter.topic': 'dlq.orders',
  };
  await jackdaw.createTopic('orders.retry', { configs });
  await jackdaw.produce('orders.retry', [{ key: 'k', value: 'payment' }]);
  for (const attempt of [1, 2]) {
    const returned = (await jackdaw.messages('orders', { count: attempt })).at(-1);
    assert.deepEqual(
      returned?.headers.map(({ key, value }) => [key, text(value)]),
      [['retry-attempt', String(attempt)]],
    );
    // The consumer fails again and writes the record back unchanged.
    await jackdaw.produce('orders.retry', [{ key: 'k', value: 'payment', headers: [...(returned?.headers ?? [])] }]);
  }
  const [deadLetter] = await jackdaw.messages('dlq.orders', { count: 1 });
  const why = Object.fromEntries(deadLetter?.headers.map(({ key, value }) => [key, text(value)]) ?? []);
  assert.equal(text(deadLetter?.value), 'payment');
  assert.equal(why['__dlq.errors.topic'], 'orders.retry');
  assert.equal(why['__dlq.errors.delivery.count'], '3');
  assert.match(why['__dlq.errors.message'] ?? '', /exhausted the retries in jackdaw.retry.delays/);
});

test('no record is lost, early or duplicated when the delivering brokers are killed in turn', async (context) => {
  const jackdaw = await cluster(context, 3);
  await jackdaw.createTopic('orders', { partitions: 3 });
  await jackdaw.createTopic('later', isScheduled);
  const count = 3_000;
  const spreadMs = 6_000;
  const startMs = Date.now() + 500;
  const dueOf = (index: number): number => startMs + Math.floor((index * spreadMs) / count);
  const records = Array.from({ length: count }, (_, index) => ({
    key: `k${index % 100}`,
    value: String(index),
    headers: headers({ 'deliver-at': dueOf(index), 'deliver-to': 'orders' }),
  }));
  await jackdaw.produce('later', records);
  for (let round = 0; round < 3; round++) {
    const leader = await jackdaw.waitForLeader('later', 0);
    await jackdaw.waitForIsr('later', 3);
    await jackdaw.waitForIsr('orders', 3);
    await jackdaw.broker(leader).kill();
    await jackdaw.waitForLeader('later', 0, { not: leader });
    await jackdaw.broker(leader).start();
  }
  const delivered = await jackdaw.messages('orders', { count, timeoutMs: 60_000 });
  const values = delivered.map(({ value }) => Number(text(value)));
  assert.deepEqual(
    values.toSorted((a, b) => a - b),
    records.map((_, index) => index),
  );
  for (const { value, timestamp } of delivered) assert.ok(timestamp >= dueOf(Number(text(value))), 'never early');
});
