/** Tests that an action of the console API hits exactly the transaction, record, user, job or quota that it names. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { createUser, deleteTopics, describeTransaction, TransactionalProducer } from '@jackdaw/client';
import type {
  ApiProblem,
  BlockingTransactions,
  CreatedTopic,
  GroupDetail,
  JobList,
  Message,
  MessagePage,
  Page,
  QueueRow,
  Transactions,
  WaitingRecords,
} from '@jackdaw/console';
import { apis, ErrorCode } from '@jackdaw/protocol';
import { Queue, Worker } from '@jackdaw/queue';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from './api-client.ts';

let cluster: TestCluster;
let api: ApiClient;

before(async () => {
  const topics = {
    payments: { partitions: 1 },
    held: { partitions: 1 },
    trimmed: { partitions: 1 },
    searched: { partitions: 3 },
  };
  cluster = await startCluster({ topics, config: { 'admin.port': 0 } });
  api = ApiClient.of(cluster);
});
after(() => cluster.stop());

async function startedAtOf(id: string): Promise<number> {
  const [row] = (await api.get<Transactions>(`/transactions?search=${id}`)).items;
  assert.deepEqual([row?.state, row?.canAbort], ['Ongoing', true]);
  return row?.startedAt ?? assert.fail('an open transaction has a start time');
}

test('an abort spares a producer that has committed, and its next transaction', async () => {
  const client = await cluster.client();
  const producer = await TransactionalProducer.open(client, { transactionalId: 'pay' });
  const begin = (value: string): Promise<unknown> => {
    producer.begin();
    return producer.send({ topic: 'payments', value });
  };
  await begin('first');
  const startedAt = await startedAtOf('pay');
  await producer.commit();
  assert.equal(await api.errorOf('POST', '/transactions/pay/abort', { startedAt }), '409 TRANSACTION_ENDED');
  assert.deepEqual(await api.send('POST', '/transactions/pay/abort'), { id: 'pay', wasOpen: false });
  await begin('second');
  assert.equal(await api.errorOf('POST', '/transactions/pay/abort', { startedAt }), '409 TRANSACTION_ENDED');
  // The coordinator decides by itself, so a commit between the console's check and its request is safe too.
  const late = { transactionalId: 'pay', transactionTimeoutMs: 60_000, producerId: -1, producerEpoch: -1 };
  const { errorCode } = await client.callNode(1, apis.initProducerId, { ...late, abortsStartTimeMs: startedAt });
  assert.equal(errorCode, ErrorCode.INVALID_TXN_STATE);
  await producer.commit();

  await begin('third');
  const abort = { startedAt: await startedAtOf('pay') };
  assert.deepEqual(await api.send('POST', '/transactions/pay/abort', abort), { id: 'pay', wasOpen: true });
  await assert.rejects(producer.commit(), /fenced|epoch/i);
  await producer.close().catch(() => undefined);
  const { messages } = await api.get<MessagePage>('/topics/payments/messages?from=start');
  assert.deepEqual(
    messages.map(({ value }) => value?.text),
    ['first', 'second'],
  );
});

test("a group's page can name the open transaction that holds back its consumers", async () => {
  const client = await cluster.client();
  await cluster.produce('held', ['one']);
  await api.send('POST', '/groups/readers/offsets', { topic: 'held', to: 'end' });
  const producer = await TransactionalProducer.open(client, { transactionalId: 'holder' });
  producer.begin();
  await producer.send({ topic: 'held', value: 'two' });
  const list = async (olderThanMs: number) =>
    (await api.get<BlockingTransactions>(`/groups/readers/transactions?olderThanMs=${olderThanMs}`)).transactions;
  const { startedMs: startedAt } = await describeTransaction(client, 'holder');
  assert.deepEqual(await list(0), [{ topic: 'held', partition: 0, offset: 1, transactionalId: 'holder', startedAt }]);
  assert.deepEqual(await list(3_600_000), []);
  await producer.commit();
  await cluster.waitFor('the end of the transaction', async () => (await list(0)).length === 0);
  await producer.close();
});

test('a single record is returned in full, and a deleted one is not replaced by its successor', async () => {
  const long = 'x'.repeat(100_000);
  await cluster.produce('trimmed', ['gone', long]);
  const headers = [
    { key: 'binary', value: { base64: '/wA=' } },
    { key: 'none', value: null },
  ];
  await api.send('POST', '/topics/trimmed/messages', { value: { base64: '/w==' }, headers });
  await api.send('POST', '/topics/trimmed/trim', { name: 'trimmed', before: '1' });
  const pathOf = (offset: number): string => `/topics/trimmed/record?partition=0&offset=${offset}`;
  for (const path of [pathOf(0), `${pathOf(0)}&format=ndjson`, pathOf(3)])
    assert.equal(await api.errorOf('GET', path), '404 RECORD_NOT_FOUND', path);
  assert.deepEqual((await api.get<Message>(pathOf(1))).value, { text: long, size: long.length });
  const line = await api.get<{ value: unknown; headers: unknown }>(`${pathOf(2)}&format=ndjson`);
  assert.deepEqual([line.value, line.headers], [{ base64: '/w==' }, headers]);
  assert.equal(await api.errorOf('GET', '/topics/trimmed/record?offset=1'), '400 BAD_REQUEST');
});

test('the pages of a search count each record once, and find text behind JSON escapes', async () => {
  const values = Array.from({ length: 3_000 }, (_, i) => (i % 7 === 0 ? String.raw`{"name":"M\u00fcller \u003cb"}` : '{}'));
  await cluster.produce(
    'searched',
    values.map((value, i) => ({ value, partition: i % 3 })),
  );
  for (const query of ['from=start&contains=M%C3%BCller', 'from=end&contains=%3Cb']) {
    const totals = { found: 0, scanned: 0 };
    for (let cursor: string | null = ''; cursor !== null;) {
      const page: MessagePage = await api.get(`/topics/searched/messages?${query}&cursor=${cursor}`);
      totals.found += page.messages.length;
      totals.scanned += page.scanned;
      cursor = page.next;
    }
    assert.deepEqual(totals, { found: 429, scanned: 3_000 }, query);
  }
});

test('a new user never replaces the password of an existing one, even in a race', async () => {
  const anna = { name: 'anna', password: 'first', isNew: true };
  assert.partialDeepStrictEqual(await api.send('POST', '/users', anna), { mechanisms: ['SCRAM-SHA-256', 'SCRAM-SHA-512'] });
  assert.equal(await api.errorOf('POST', '/users', { ...anna, password: 'second' }), '409 DUPLICATE_RESOURCE');
  for (const name of ['bert ', 'User:bert'])
    assert.equal(await api.errorOf('POST', '/users', { ...anna, name }), '400 BAD_REQUEST');
  const client = await cluster.client();
  const racing = ['a', 'b', 'c'].map((password) =>
    createUser(client, 'carl', { password, mechanisms: ['SCRAM-SHA-256'], iterations: 4_096 }),
  );
  assert.deepEqual((await Promise.allSettled(racing)).map(({ status }) => status).sort(), ['fulfilled', 'rejected', 'rejected']);
});

test('quotas are not deleted if they differ from those in the request', async () => {
  const shown = { entity: { ip: '192.0.2.7' }, quotas: { connection_creation_rate: 5 } };
  const current = { ...shown, quotas: { connection_creation_rate: 9 } };
  await api.send('POST', '/quotas', current);
  assert.equal(await api.errorOf('DELETE', '/quotas', shown), '409 QUOTA_CHANGED');
  await api.send('DELETE', '/quotas', current);
});

test('a new topic gets a warning for a retention time without a unit', async () => {
  const topic = { name: 'brief', configs: { 'retention.ms': '7' } };
  const { warnings } = await api.send<CreatedTopic>('POST', '/topics?dryRun=1', topic);
  assert.match(warnings?.join() ?? '', /a number without a unit counts milliseconds/);
});

test('the event stream sends heartbeats on request', async () => {
  const stream = await api.events('/events?heartbeat=1');
  await cluster.waitFor('two heartbeats', () => Promise.resolve(stream.of('heartbeat').length >= 2));
  stream.close();
});

test('a record selects one of two dead jobs with the same id', async (t) => {
  await cluster.createQueue('mails', { attempts: 1, partitions: 1 });
  const brokers = cluster.bootstrapServers;
  const worker = new Worker('mails', () => Promise.reject(new Error('down')), { brokers, onError: () => {} });
  t.after(() => worker.close());
  const list = (query: string): Promise<JobList> => api.get(`/queues/mails/jobs?${query}`);
  const headers = [{ key: 'job-id', value: 'twin' }];
  await cluster.produce('mails', [
    { value: '"older"', headers },
    { value: '"newer"', headers },
  ]);
  await cluster.waitFor('two dead jobs', async () => (await list('state=dead')).jobs.length === 2);
  const dead = (await list('state=dead')).jobs;
  const [older, newer] = ['"older"', '"newer"'].map((value) => dead.find((job) => job.value === value) ?? assert.fail(value));
  assert.ok(older !== undefined && newer !== undefined);
  assert.deepEqual([older.id, newer.id], ['twin', 'twin']);
  const { topic, partition, offset } = older.record;
  assert.equal((await list(`id=twin&record=${topic}:${partition}:${offset}`)).jobs[0]?.value, '"older"');
  await api.send('POST', '/queues/mails/jobs', { action: 'remove', id: 'twin', record: newer.record });
  const { jobs, unfinished } = await list('id=twin');
  assert.deepEqual([jobs[0]?.state, unfinished?.value], ['finished', '"older"']);
  await cluster.waitFor("the group's page to count one of two dead letters", async () => {
    const deadLetters = (await api.get<GroupDetail>('/groups/mails')).share?.deadLetters;
    return deadLetters?.records === 2 && deadLetters.pending === 1;
  });
});

test('removing a delayed job that has come due says that it is now waiting', async (t) => {
  await cluster.createQueue('reports', { partitions: 1 });
  const queue = new Queue('reports', { brokers: cluster.bootstrapServers });
  t.after(() => queue.close());
  await queue.add({}, { jobId: 'weekly', delay: '1h' });
  const list = async (state: string) => (await api.get<JobList>(`/queues/reports/jobs?state=${state}`)).jobs;
  await cluster.waitFor('the delayed job', async () => (await list('delayed')).length === 1);
  assert.equal((await api.get<WaitingRecords>('/topics/reports.schedule/waiting')).isQueue, true);
  const shown = { id: 'weekly', record: (await list('delayed'))[0]?.record };
  await api.send('POST', '/queues/reports/jobs', { ...shown, action: 'retry' });
  await cluster.waitFor('the delivery', async () => (await list('waiting')).length === 1 && (await list('delayed')).length === 0);
  const body = { ...shown, action: 'remove' };
  const response = await api.request<ApiProblem>('/api/v1/queues/reports/jobs', { method: 'POST', body });
  assert.deepEqual([response.status, response.body.error.message], [409, 'the job is now waiting, so nothing was changed']);
});

test('a queue stays in the list when its dead-letter topic is deleted', async () => {
  await cluster.createQueue('orphan', { partitions: 1 });
  await deleteTopics(await cluster.client(), ['dlq.orphan']);
  const [row] = (await api.get<Page<QueueRow>>('/queues?search=orphan')).items;
  assert.deepEqual([row?.name, row?.missingTopics], ['orphan', ['dlq.orphan']]);
});
