/** Tests the console API for a stuck consumer: finding it, reading its next records, and copying and skipping them. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import {
  commitOffsets,
  createAcls,
  deleteRecords,
  fetchOffsets,
  GroupConsumer,
  setPassword,
  TransactionalProducer,
  type Acl,
  type Cluster,
} from '@jackdaw/client';
import type { Attention, SkipRequest, SkipResult, UnreadPage } from '@jackdaw/console';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from './api-client.ts';

let cluster: TestCluster;
let client: Cluster;
let api: ApiClient;

before(async () => {
  const config = {
    'admin.port': 0,
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS;User:boss',
    'log.cleaner.backoff.ms': 100,
  };
  cluster = await startCluster({ config });
  client = await cluster.client();
  for (const name of ['anna', 'boss']) {
    await setPassword(client, name, { password: 'secret', mechanisms: ['SCRAM-SHA-256'], iterations: 4_096 });
  }
  api = await loggedIn('boss');
});
after(() => cluster.stop());

async function loggedIn(user: string): Promise<ApiClient> {
  const session = ApiClient.of(cluster);
  await cluster.waitFor(`a login of ${user}`, async () => (await session.logIn(user, 'secret')) === 200);
  return session;
}

/** Creates a topic with records in two partitions, a group of the same name at this offset in both, and a topic for copies. */
async function prepare(name: string, count: number, offset: number): Promise<void> {
  await cluster.createTopic(name, { partitions: 2 });
  await cluster.createTopic(`${name}.parked`, { partitions: 1 });
  const records = [0, 1].flatMap((partition) => Array.from({ length: count }, (_, i) => ({ partition, value: `v${i}` })));
  if (count > 0) await cluster.produce(name, records);
  await commit(name, offset, [0, 1]);
}

async function commit(name: string, offset: number, partitions = [0]): Promise<void> {
  const offsets = partitions.map((partition) => ({ topic: name, partition, offset, metadata: 'stream time' }));
  for (const { error } of await commitOffsets(client, name, { offsets })) assert.equal(error, undefined);
}

async function committed(name: string): Promise<number[]> {
  return (await fetchOffsets(client, name)).toSorted((a, b) => a.partition - b.partition).map(({ offset }) => offset);
}

function unread(name: string, query = ''): Promise<UnreadPage> {
  return api.get(`/groups/${name}/unread?topic=${name}&partition=0${query}`);
}

function requestOf(name: string, first: number, last = first): SkipRequest {
  return { topic: name, partition: 0, first, last, copyTo: `${name}.parked` };
}

function skip(name: string, first: number, last = first): Promise<SkipResult> {
  return api.send('POST', `/groups/${name}/skip`, requestOf(name, first, last));
}

function skipError(name: string, first: number, changes: object = {}): Promise<string> {
  return api.errorOf('POST', `/groups/${name}/skip`, { ...requestOf(name, first), ...changes });
}

test('a skip copies the record exactly, with a new timestamp, and changes one partition', async () => {
  await prepare('exact', 3, 3);
  const headers = [{ key: 'trace', value: Uint8Array.of(0x80) }];
  const poison = { key: Uint8Array.of(0xff, 0), value: Buffer.alloc(100_000, 0xfe), headers };
  await cluster.produce('exact', [{ partition: 0, timestamp: Date.now() - 3_600_000, ...poison }]);
  const startedMs = Date.now();
  assert.deepEqual(await skip('exact', 3), { skipped: 1, copied: 1, committed: 4 });
  assert.deepEqual(await committed('exact'), [4, 3]);
  assert.deepEqual(new Set((await fetchOffsets(client, 'exact')).map(({ metadata }) => metadata)), new Set(['stream time']));
  const [original] = (await cluster.messages('exact')).filter(({ offset }) => offset === 3);
  const [copy] = await cluster.messages('exact.parked');
  assert.deepEqual([copy?.key, copy?.value, copy?.headers], [original?.key, original?.value, original?.headers]);
  assert.ok((copy?.timestamp ?? 0) >= startedMs);
});

test('a repeated or concurrent skip copies and skips only once', async () => {
  await prepare('twice', 5, 1);
  const send = () => api.request('/api/v1/groups/twice/skip', { method: 'POST', body: requestOf('twice', 1) });
  assert.ok((await Promise.all([send(), send(), send()])).some(({ status }) => status === 200));
  assert.deepEqual(await skip('twice', 1), { skipped: 0, copied: 0, committed: 2 });
  assert.deepEqual(await cluster.values('twice.parked'), ['v1']);
  assert.deepEqual(await committed('twice'), [2, 1]);
});

test('a skip never passes over a record that the request does not name', async () => {
  await prepare('moved', 9, 4);
  const { topicId } = await unread('moved');
  assert.equal(await skipError('moved', 6), '409 OFFSET_MOVED');
  assert.equal(await skipError('moved', 4, { last: 9 }), '409 OFFSET_OUT_OF_RANGE');
  assert.equal(await skipError('moved', 4, { topicId: `not ${topicId}` }), '409 INCONSISTENT_TOPIC_ID');
  assert.equal(await api.errorOf('POST', '/groups/moved/skip?dryRun=1', requestOf('moved', 4)), '400 BAD_REQUEST');
  await commit('moved', 2);
  assert.equal(await skipError('moved', 4), '409 OFFSET_MOVED');
  assert.deepEqual([await committed('moved'), await cluster.values('moved.parked')], [[2, 4], []]);
  assert.deepEqual(await skip('moved', 2, 4), { skipped: 3, copied: 3, committed: 5 });
  assert.deepEqual(await cluster.values('moved.parked'), ['v2', 'v3', 'v4']);
});

test('one request lists or skips at most 500 records', async () => {
  await prepare('many', 600, 0);
  const { records, hasMore } = await unread('many', '&limit=500');
  assert.deepEqual([records.length, records.at(-1)?.offset, hasMore], [500, 499, true]);
  assert.equal(await skipError('many', 0, { last: 500 }), '409 TOO_MANY_RECORDS');
  assert.deepEqual(await skip('many', 0, 499), { skipped: 500, copied: 500, committed: 500 });
});

test('nothing is skipped if the copy fails', async () => {
  await prepare('failing', 2, 0);
  await cluster.createTopic('needs-keys', { configs: { 'cleanup.policy': 'compact' } });
  assert.equal(await skipError('failing', 0, { copyTo: 'needs-keys' }), '400 INVALID_RECORD');
  assert.equal(await skipError('failing', 0, { copyTo: 'missing' }), '404 UNKNOWN_TOPIC_OR_PARTITION');
  assert.equal(await skipError('failing', 0, { copyTo: 'failing' }), '400 INVALID_TOPIC_EXCEPTION');
  assert.deepEqual(await committed('failing'), [0, 0]);
});

test('markers are passed over, and records of aborted and open transactions are marked', async (context) => {
  await prepare('txn', 0, 0);
  const producer = await TransactionalProducer.open(client, { transactionalId: 'txn' });
  context.after(() => producer.close());
  for (const value of ['read', 'aborted', 'poison', 'open']) {
    producer.begin();
    await producer.send({ topic: 'txn', partition: 0, value });
    if (value !== 'open') await (value === 'aborted' ? producer.abort() : producer.commit());
  }
  await commit('txn', 1);
  const { records, notes } = await unread('txn');
  assert.deepEqual(
    records.map(({ offset, status }) => `${offset} ${status}`),
    ['2 aborted', '4 committed', '6 unstable'],
  );
  assert.match(notes.join('\n'), /^Offset 1 holds no record.*\nAborted records .*\nA transaction is open from offset 6/);
  assert.equal(await skipError('txn', 4), '409 OFFSET_MOVED');
  assert.deepEqual(await skip('txn', 2, 4), { skipped: 2, copied: 1, committed: 5 });
  assert.equal(await skipError('txn', 6), '409 OPEN_TRANSACTION');
  assert.deepEqual(await cluster.values('txn.parked'), ['poison']);
  await producer.abort();
});

test('the next record is found after compaction has removed the one at the committed offset', async () => {
  const configs = { 'cleanup.policy': 'compact', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0.01' };
  await cluster.createTopic('compacted', { partitions: 1, configs });
  await cluster.createTopic('compacted.parked');
  for (const key of ['a', 'b', 'b', 'c']) await cluster.produce('compacted', [{ key, value: key }]);
  await commit('compacted', 1);
  let roll = 0;
  await cluster.waitFor('compaction', async () => {
    await cluster.produce('compacted', [{ key: `roll ${roll++}`, value: '' }]);
    return (await unread('compacted')).records[0]?.offset === 2;
  });
  assert.equal(await skipError('compacted', 1), '409 OFFSET_MOVED');
  assert.deepEqual(await skip('compacted', 2), { skipped: 1, copied: 1, committed: 3 });
});

test('an offset that is deleted, missing or beyond the end is explained', async () => {
  await prepare('odd', 6, 1);
  await deleteRecords(client, [{ topic: 'odd', partition: 0, beforeOffset: 3 }]);
  const deleted = await unread('odd');
  assert.equal(deleted.records[0]?.offset, 3);
  assert.match(deleted.notes.join(), /offset, 1, has been deleted: the partition starts at 3/);
  assert.deepEqual(await skip('odd', 3), { skipped: 1, copied: 1, committed: 4 });
  await commit('odd', 50);
  const beyond = await unread('odd');
  assert.deepEqual(beyond.records, []);
  assert.match(beyond.notes.join(), /50, is beyond the end of the partition, 6/);
  await cluster.produce('odd.parked', ['second']);
  const missing = await api.get<UnreadPage>('/groups/odd/unread?topic=odd.parked&partition=0');
  assert.deepEqual([missing.committed, missing.records.length], [null, 2]);
  assert.match(missing.notes.join(), /no committed offset/);
  assert.equal(await api.errorOf('GET', '/groups/nobody/unread?topic=odd&partition=0'), '404 NOT_FOUND');
  assert.equal(await api.errorOf('GET', '/groups/odd/unread?topic=odd&partition=2'), '404 NOT_FOUND');
});

test('a group with members is named as stuck, and a skip neither copies nor commits until they leave', async () => {
  await prepare('live', 3, 1);
  await commit('live', 3, [1]);
  const consumer = new GroupConsumer(await cluster.client(), { groupId: 'live', topics: ['live'], autoCommit: false });
  await cluster.waitFor('a record', async () => (await consumer.poll(200)).length > 0);
  const stalled = async (query: string) => (await api.get<Attention>(`/attention${query}`)).stalledGroups;
  await cluster.waitFor('the stuck group', async () => (await stalled('?stuckAfterMs=1'))?.items[0]?.id === 'live');
  const { hasMembers, partitions } = (await stalled('?stuckAfterMs=1'))?.items[0] ?? {};
  assert.deepEqual([hasMembers, partitions], [true, [{ topic: 'live', partition: 0 }]]);
  assert.deepEqual(await stalled(''), { total: 0, items: [] });
  assert.equal(await skipError('live', 1), '409 NON_EMPTY_GROUP');
  assert.deepEqual(await cluster.values('live.parked'), []);
  await consumer.close();
  assert.deepEqual(await skip('live', 1), { skipped: 1, copied: 1, committed: 2 });
});

test('each step needs its ACL, and the overview names only what the user may see', async () => {
  await prepare('acl', 3, 0);
  await cluster.createTopic('dlq.acl', { configs: { 'errors.deadletterqueue.group.enable': 'true' } });
  await cluster.produce('dlq.acl', ['dead']);
  const anna = await loggedIn('anna');
  const allow = (resourceType: Acl['resourceType'], resourceName: string, operation: Acl['operation']) =>
    createAcls(client, [
      { principal: 'User:anna', host: '*', permission: 'ALLOW', patternType: 'LITERAL', resourceType, resourceName, operation },
    ]);
  const trySkip = () => anna.errorOf('POST', '/groups/acl/skip', requestOf('acl', 0));
  await cluster.waitFor('the dead letter', async () => (await api.get<Attention>('/attention')).deadLetters[0]?.count === 1);
  const nothing = { stalledGroups: { total: 0, items: [] }, deadLetters: [], uncheckedTopics: 0 };
  assert.deepEqual(await anna.get('/attention?stuckAfterMs=1'), nothing);
  await allow('TOPIC', 'acl', 'DESCRIBE');
  assert.equal(await anna.errorOf('GET', '/groups/acl/unread?topic=acl&partition=0'), '403 TOPIC_AUTHORIZATION_FAILED');
  await allow('TOPIC', 'acl', 'READ');
  assert.equal(await anna.errorOf('GET', '/groups/acl/unread?topic=acl&partition=0'), '403 GROUP_AUTHORIZATION_FAILED');
  await allow('GROUP', 'acl', 'DESCRIBE');
  assert.equal((await anna.get<UnreadPage>('/groups/acl/unread?topic=acl&partition=0')).records.length, 3);
  assert.equal(await trySkip(), '403 GROUP_AUTHORIZATION_FAILED');
  await allow('GROUP', 'acl', 'READ');
  assert.equal(await trySkip(), '403 TOPIC_AUTHORIZATION_FAILED');
  await allow('TOPIC', 'acl.parked', 'WRITE');
  assert.deepEqual(await anna.send('POST', '/groups/acl/skip', requestOf('acl', 0)), { skipped: 1, copied: 1, committed: 1 });
  assert.equal(await anna.errorOf('GET', '/backup/points'), '403 CLUSTER_AUTHORIZATION_FAILED');
});

test('a shift starts from the end of a partition without a committed offset', async () => {
  await prepare('shifted', 3, 1);
  await api.send('POST', '/groups/fresh/offsets', { topic: 'shifted', to: '-1' });
  assert.deepEqual(await committed('fresh'), [2, 2]);
});
