/**
 * Tests what can go wrong between writing a record to a schedule topic and delivering it.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test, type TestContext } from 'node:test';
import {
  alterConfigs,
  alterReassignments,
  alterScheduledRecords,
  apis,
  createAcls,
  createTopics,
  describeTopics,
  deleteTopics,
  listOffsets,
  listScheduledRecords,
  TransactionalProducer,
} from '@jackdaw/client';
import { encodeBatch, ErrorCode } from '@jackdaw/protocol';
import { startCluster } from '@jackdaw/testing';

const text = (value: Uint8Array | null | undefined): string => Buffer.from(value ?? []).toString();

const later = (delay: string, more: Record<string, string> = {}) =>
  Object.entries({ 'deliver-after': delay, 'deliver-to': 'orders', ...more }).map(([key, value]) => ({
    key,
    value: Buffer.from(value),
  }));

/** Starts a cluster with the schedule topic `later`, its target `orders`, and a dead-letter topic. */
async function cluster(context: TestContext, config: Record<string, string> = {}, configs: Record<string, string> = {}) {
  const jackdaw = await startCluster({ config });
  context.after(() => jackdaw.stop());
  await jackdaw.createTopic('orders', { configs: { 'max.message.bytes': '2000' } });
  await jackdaw.createTopic('dlq.later', { configs: { 'errors.deadletterqueue.group.enable': 'true' } });
  const all = { 'jackdaw.schedule.enable': 'true', 'jackdaw.schedule.dead.letter.topic': 'dlq.later', ...configs };
  await jackdaw.createTopic('later', { configs: all });
  return jackdaw;
}

async function deadLetterReason(jackdaw: Awaited<ReturnType<typeof cluster>>): Promise<string> {
  const [deadLetter] = await jackdaw.messages('dlq.later', { count: 1 });
  return text(deadLetter?.headers.find(({ key }) => key === '__dlq.errors.message')?.value);
}

test('a record is dead-lettered if its producer has lost write permission on the target', async (context) => {
  const jackdaw = await cluster(context, {
    'authorizer.class.name': 'StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  });
  await jackdaw.produce('later', [{ value: 'v', headers: later('1500ms') }]);
  const target = { resourceType: 'TOPIC', patternType: 'LITERAL', resourceName: 'orders' } as const;
  const [outcome] = await createAcls(await jackdaw.client(), [
    { ...target, principal: 'User:ANONYMOUS', host: '*', operation: 'WRITE', permission: 'DENY' },
  ]);
  assert.equal(outcome?.error, undefined);
  assert.match(await deadLetterReason(jackdaw), /^cannot deliver to orders: User:ANONYMOUS is not authorized to write to it$/);
  await assert.rejects(
    jackdaw.produce('later', [{ value: 'v', headers: later('1s') }]),
    /TOPIC_AUTHORIZATION_FAILED|is not authorized to write/,
  );
});

test('the principal of the producer is hidden from consumers and cannot be forged by a header', async (context) => {
  const jackdaw = await cluster(context, {
    'authorizer.class.name': 'StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  });
  const headers = later('1h', { writer: 'User:admin', principal: 'User:admin' });
  await jackdaw.produce('later', [{ value: 'v', headers }]);
  const client = await jackdaw.client();
  const [stored, ...others] = await jackdaw.messages('later');
  assert.deepEqual([stored?.headers.map(({ key }) => key), others], [headers.map(({ key }) => key), []]);
  const target = { resourceType: 'TOPIC', patternType: 'LITERAL', resourceName: 'orders' } as const;
  await createAcls(client, [{ ...target, principal: 'User:admin', host: '*', operation: 'WRITE', permission: 'ALLOW' }]);
  await alterScheduledRecords(client, { action: 'deliver', topic: 'later', records: stored === undefined ? [] : [stored] });
  assert.match(await deadLetterReason(jackdaw), /User:ANONYMOUS is not authorized to write to it$/);
});

test('schema validation on the target topic also applies to scheduled records', async (context) => {
  const jackdaw = await cluster(context, { 'schema.registry.port': '0' });
  const changes = [{ key: 'confluent.value.schema.validation', value: 'true', operation: 'set' as const }];
  await alterConfigs(await jackdaw.client(), { type: 'topic', name: 'orders' }, changes);
  await jackdaw.produce('later', [{ value: 'no schema', headers: later('200ms') }]);
  assert.match(
    await deadLetterReason(jackdaw),
    /^orders rejected the record: INVALID_RECORD, the value does not begin with a zero byte and a schema id$/,
  );
  assert.deepEqual(await jackdaw.values('orders'), []);
});

test('only records of committed transactions are delivered', async (context) => {
  const jackdaw = await cluster(context);
  const producer = await TransactionalProducer.open(await jackdaw.client(), { transactionalId: 'billing' });
  for (const value of ['dropped', 'kept']) {
    producer.begin();
    await producer.send({ topic: 'later', value: Buffer.from(value), headers: later('1ms') });
    await (value === 'kept' ? producer.commit() : producer.abort());
  }
  await jackdaw.produce('later', [{ value: 'last', headers: later('1ms') }]);
  assert.deepEqual(new Set(await jackdaw.values('orders', { count: 2 })), new Set(['kept', 'last']));
});

test('a record replaces an older one with the same deliver-id, and a tombstone cancels it', async (context) => {
  const jackdaw = await cluster(context);
  await jackdaw.produce('later', [
    { value: 'a1', headers: later('300ms', { 'deliver-id': 'a' }) },
    { value: 'a2', headers: later('400ms', { 'deliver-id': 'a' }) },
    { value: 'b1', headers: later('300ms', { 'deliver-id': 'b' }) },
    { value: null, headers: [{ key: 'deliver-id', value: Buffer.from('b') }] },
    { value: 'end', headers: later('500ms') },
  ]);
  assert.deepEqual(await jackdaw.values('orders', { count: 2 }), ['a2', 'end']);
});

test('a record that is too large or whose target was deleted is dead-lettered', async (context) => {
  const jackdaw = await cluster(context);
  const large = randomBytes(3_000).toString('base64');
  await jackdaw.produce('later', [
    { value: 'small', headers: later('1ms') },
    { value: large, headers: later('1ms') },
    { value: 'x'.repeat(5_000), headers: later('1ms') },
  ]);
  assert.match(await deadLetterReason(jackdaw), /^orders rejected the record: MESSAGE_TOO_LARGE, .+/);
  assert.deepEqual(await jackdaw.values('dlq.later'), [large]);
  assert.deepEqual(await jackdaw.values('orders', { count: 2 }), ['small', 'x'.repeat(5_000)]);
  await jackdaw.produce('later', [{ value: 'orphan', headers: later('700ms') }]);
  await deleteTopics(await jackdaw.client(), ['orders']);
  assert.deepEqual(await jackdaw.values('dlq.later', { count: 2 }), [large, 'orphan']);
});

test('retention deletes delivered records and keeps pending ones, even across a crash', async (context) => {
  const jackdaw = await cluster(context, { 'log.retention.check.interval.ms': '100' }, { 'retention.ms': '1' });
  const startOf = async (): Promise<number> => {
    const [start] = await listOffsets(await jackdaw.client(), [{ topic: 'later', partition: 0, at: 'earliest' }]);
    return start?.offset ?? -1;
  };
  await jackdaw.produce('later', [{ value: 'first', headers: later('1ms') }]);
  await jackdaw.waitFor('the end of the first', async () => (await startOf()) > 1);
  await jackdaw.produce('later', [
    { value: 'second', headers: later('3s') },
    { value: 'third', headers: later('1ms') },
  ]);
  const [written] = await listOffsets(await jackdaw.client(), [{ topic: 'later', partition: 0, at: 'latest' }]);
  assert.ok(written !== undefined);
  await jackdaw.values('orders', { count: 2 });
  await jackdaw.broker(1).kill();
  await jackdaw.broker(1).start();
  assert.deepEqual(await jackdaw.values('orders', { count: 3 }), ['first', 'third', 'second']);
  await jackdaw.waitFor('retention to delete all three records', async () => (await startOf()) >= written.offset);
});

test('records beyond jackdaw.schedule.max.bytes are rejected, and a cancellation makes room', async (context) => {
  const jackdaw = await cluster(context, { 'jackdaw.schedule.max.bytes': '10000' });
  const idOf = (index: number): string => String(index).padEnd(200, '.');
  const schedule = (index: number) =>
    jackdaw.produce('later', [{ value: 'v', headers: later('1h', { 'deliver-id': idOf(index) }) }]);
  let accepted = 0;
  await assert.rejects(async () => {
    for (; accepted < 100; accepted++) await schedule(accepted);
  }, /Raise jackdaw\.schedule\.max\.bytes/);
  assert.ok(accepted > 15 && accepted < 32, `${accepted} records of 320 bytes were accepted`);
  const cancellations = Array.from({ length: accepted }, (_, index) => ({
    value: null,
    headers: [{ key: 'deliver-id', value: Buffer.from(idOf(index)) }],
  }));
  await jackdaw.produce('later', cancellations);
  await jackdaw.waitFor('room for a record', () =>
    schedule(0).then(
      () => true,
      () => false,
    ),
  );
});

test('a batch whose transaction cannot be verified does not keep its memory', async (context) => {
  const jackdaw = await cluster(context, { 'jackdaw.schedule.max.bytes': '10000' });
  const client = await jackdaw.client();
  const headers = later('1h', { 'deliver-id': 'x'.repeat(1_000) });
  const record = { timestamp: Date.now(), key: null, value: Buffer.from('v'), headers };
  const topicId = (await describeTopics(client, ['later']))[0]?.topic?.topicId ?? '';
  const send = async (): Promise<number | undefined> => {
    const records = encodeBatch({ records: [record], producerId: 7, producerEpoch: 0, baseSequence: 0, isTransactional: true });
    const topicData = [{ name: 'later', topicId, partitionData: [{ index: 0, records }] }];
    const { responses } = await client.callNode(1, apis.produce, {
      transactionalId: 'unknown',
      acks: -1,
      timeoutMs: 5_000,
      topicData,
    });
    return responses[0]?.partitionResponses[0]?.errorCode;
  };
  // Together, these batches need three times the limit. Memory is measured every 100 ms, so a few attempts may be rejected.
  for (let i = 0; i < 25; i++) {
    await jackdaw.waitFor('room for a batch', async () => (await send()) !== ErrorCode.POLICY_VIOLATION, 10_000);
  }
  assert.deepEqual(await listScheduledRecords(client, { topic: 'later', limit: 10 }), []);
});

test('a partition that moves to a broker whose memory for scheduled records is full is loaded and delivered', async (context) => {
  const jackdaw = await startCluster({ brokers: 3, config: { 'jackdaw.schedule.max.bytes': '100000' } });
  context.after(() => jackdaw.stop());
  const client = await jackdaw.client();
  await jackdaw.createTopic('orders');
  const configs = { 'jackdaw.schedule.enable': 'true' };
  await createTopics(
    client,
    ['later', 'other'].map((name, index) => ({ name, assignments: [[index + 1]], configs })),
  );
  const records = (delay: string, length: number) =>
    Array.from({ length }, (_, index) => ({
      value: 'v',
      headers: later(delay, { 'deliver-id': String(index).padEnd(200, '.') }),
    }));
  const errorOf = (topic: string, batch: ReturnType<typeof records>): Promise<string> =>
    jackdaw.produce(topic, batch).then(() => '', String);
  await jackdaw.produce('later', records('1h', 250));
  // Retry one batch at a time. Resending records that were already accepted would need memory for both copies.
  for (let start = 0; start < 250; start += 25) {
    const batch = records('1h', start + 25).slice(start);
    await jackdaw.waitFor('room for the other topic', async () => (await errorOf('other', batch)) === '');
  }
  assert.equal((await listScheduledRecords(client, { topic: 'other', limit: 1_000 })).length, 250);
  await alterReassignments(client, [{ topic: 'later', partition: 0, replicas: [2] }]);
  await jackdaw.waitFor(
    'the new leader',
    async () => (await describeTopics(client, ['later']))[0]?.topic?.partitions[0]?.leaderId === 2,
  );
  const pending = await listScheduledRecords(client, { topic: 'later', limit: 1_000 });
  assert.match(await errorOf('later', records('1h', 1)), /the limit is 100000 bytes\. Raise jackdaw\.schedule\.max\.bytes/);
  await alterScheduledRecords(client, { action: 'deliver', topic: 'later', records: pending });
  assert.equal((await jackdaw.values('orders', { count: 250 })).length, 250);
});

test('transactions work if transaction.state.log.segment.bytes is below the smallest segment size', async (context) => {
  const jackdaw = await cluster(context, { 'transaction.state.log.segment.bytes': '1000' });
  const producer = await TransactionalProducer.open(await jackdaw.client(), { transactionalId: 'billing' });
  producer.begin();
  await producer.send({ topic: 'later', value: Buffer.from('committed'), headers: later('1ms') });
  await producer.commit();
  assert.deepEqual(await jackdaw.values('orders', { count: 1 }), ['committed']);
});
