/**
 * Builds a cluster with every part that belongs to a topic, and describes those parts in a way that does not depend on offsets or
 * topic ids. A restore and a promotion must each leave that description unchanged.
 */
import assert from 'node:assert/strict';
import { utf8Decode } from '@jackdaw/base';
import {
  aclText,
  alterConfigs,
  alterShareOffsets,
  commitOffsets,
  createAcls,
  deleteRecords,
  describeConfigs,
  fetchGroupPositions,
  listAcls,
  listScheduledRecords,
  setPassword,
  TransactionalProducer,
  type Acl,
  type Cluster,
  type ConfigResource,
  type ForEachTopicPart,
} from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { Queue, RejectJobError, Worker } from '@jackdaw/queue';
import type { TestCluster } from '@jackdaw/testing';

/** The broker configs that the fixture needs, in the cluster that has it and in the one that gets it. */
export const everyPartConfig = {
  'authorizer.class.name': 'StandardAuthorizer',
  'super.users': 'User:ANONYMOUS;User:admin',
  'schema.registry.port': 0,
};

/** The dynamic defaults that the topic `orders` inherits. */
export const inheritedDefaults = { 'log.retention.ms': String(90 * 86_400_000), 'jackdaw.protected.default': 'true' };

export const queueTopics = ['pay', 'pay.schedule', 'dlq.pay', 'dlq.pay.redrive'];
export const everyTopic = ['orders', 'orders.retry', 'dlq.orders', 'quotes', 'later', 'reminders', ...queueTopics];
/** The jobs that a worker must still run, apart from the delayed and the repeating one. */
export const unfinishedJobIds = ['backoff', 'redriven', 'running', 'waiting'];

const orders = { resourceType: 'TOPIC', resourceName: 'orders', patternType: 'LITERAL', host: '*', operation: 'READ' } as const;
export const ordersAcls: readonly Acl[] = [
  { ...orders, principal: 'User:billing', permission: 'ALLOW' },
  { ...orders, principal: 'User:intern', permission: 'DENY' },
];

export interface EveryPart {
  /** Stops the worker that is running the job `running`, which stays unfinished. */
  readonly stopWorker: () => Promise<void>;
}

export async function buildEveryPart(jackdaw: TestCluster): Promise<EveryPart> {
  const client = await jackdaw.client();
  await setConfigs(client, { type: 'broker', name: '' }, inheritedDefaults);
  await buildOrders(jackdaw, client);
  await buildSchedules(jackdaw);
  return await buildQueue(jackdaw);
}

/** A deleted record and an aborted one make the offsets differ from the records' positions. */
async function buildOrders(jackdaw: TestCluster, client: Cluster): Promise<void> {
  const first = { topic: 'orders', partition: 0 };
  await jackdaw.createTopic('orders', { partitions: 2, configs: { 'segment.ms': '600000', 'jackdaw.protected': 'false' } });
  await jackdaw.produce('orders', [
    { partition: 0, value: 'deleted' },
    { partition: 0, key: 'k', value: 'one', headers: [{ key: 'a', value: 'b' }] },
    { partition: 1, value: 'other' },
  ]);
  await deleteRecords(client, [{ ...first, beforeOffset: 1 }]);
  await setConfigs(client, { type: 'topic', name: 'orders' }, { 'jackdaw.protected': null });
  const producer = await TransactionalProducer.open(client, { transactionalId: 'shop' });
  producer.begin();
  await producer.send({ ...first, value: 'aborted' });
  await producer.abort();
  producer.begin();
  const { offset: two } = await producer.send({ ...first, value: 'two' });
  const { offset: three } = await producer.send({ ...first, value: 'three' });
  await producer.commit();
  await producer.close();

  await commitOffsets(client, 'billing', {
    offsets: [
      { ...first, offset: two },
      { topic: 'orders', partition: 1, offset: 1 },
    ],
  });
  await jackdaw.createTopic('dlq.orders', { configs: { 'errors.deadletterqueue.group.enable': 'true' } });
  const shareConfigs = { 'share.isolation.level': 'read_committed', 'errors.deadletterqueue.topic.name': 'dlq.orders' };
  await setConfigs(client, { type: 'group', name: 'shipping' }, shareConfigs);
  await alterShareOffsets(client, 'shipping', [
    { ...first, offset: three },
    { topic: 'orders', partition: 1, offset: 0 },
  ]);
  await createAcls(client, ordersAcls);
  await callRegistry(jackdaw, 'POST', '/subjects/orders-value/versions', { schema: '"string"' });
}

async function buildSchedules(jackdaw: TestCluster): Promise<void> {
  const retry = {
    'jackdaw.retry.to': 'orders',
    'jackdaw.retry.delays': '1h,2h',
    'jackdaw.retry.dead.letter.topic': 'dlq.orders',
  };
  await jackdaw.createTopic('orders.retry', { configs: retry });
  await jackdaw.produce('orders.retry', [{ value: 'failed twice', headers: [{ key: 'retry-attempt', value: '1' }] }]);

  const delay = { 'jackdaw.delivery.delay.ms': '3600000', 'message.timestamp.type': 'LogAppendTime' };
  await jackdaw.createTopic('quotes', { configs: delay });
  await jackdaw.produce('quotes', ['hidden']);

  await jackdaw.createTopic('reminders');
  await jackdaw.createTopic('later', { configs: { 'jackdaw.schedule.enable': 'true' } });
  const reminder = (id: string, key: string, value: string) => ({
    value: id,
    headers: [
      { key: 'deliver-to', value: 'reminders' },
      { key: 'deliver-id', value: id },
      { key, value },
    ],
  });
  await jackdaw.produce('later', [
    reminder('delivered', 'deliver-after', '0'),
    reminder('pending', 'deliver-after', '1h'),
    reminder('cancelled', 'deliver-after', '1h'),
    reminder('yearly', 'deliver-cron', '0 0 29 2 *'),
    { value: null, headers: [{ key: 'deliver-id', value: 'cancelled' }] },
  ]);
  await jackdaw.values('reminders', { count: 1 });
}

/** Each job's id is its state. The job in its backoff is the oldest, so it holds the start offset below the finished ones. */
async function buildQueue(jackdaw: TestCluster): Promise<EveryPart> {
  const connection = { brokers: jackdaw.bootstrapServers };
  const queue = new Queue('pay', connection);
  const stateOf = async (id: string): Promise<string | undefined> => (await queue.getJob(id))?.state;
  const untilState = (id: string, state: string): Promise<void> =>
    jackdaw.waitFor(`job ${id} to be ${state}`, async () => (await stateOf(id)) === state);
  try {
    await queue.declare({ revision: 3, partitions: 1, attempts: 7 });
    const failing = ['discarded', 'dead', 'redriven'];
    await queue.add({}, { jobId: 'backoff', backoff: '1h', maxBackoff: '1h' });
    for (const jobId of [...failing, 'completed']) await queue.add({}, { jobId });
    const handler = ({ id }: { id: string }): void => {
      if (id === 'backoff') throw new Error('later');
      if (failing.includes(id)) throw new RejectJobError('never');
    };
    const worker = new Worker('pay', handler, { ...connection, onError: () => undefined });
    await untilState('backoff', 'backoff');
    await untilState('completed', 'finished');
    for (const id of failing) await untilState(id, 'dead');
    await worker.close();

    await queue.add({}, { jobId: 'running' });
    const started = Promise.withResolvers<void>();
    const hang = ({ signal }: { signal: AbortSignal }): Promise<void> => {
      started.resolve();
      return new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(new Error('stopped'))));
    };
    const busyWorker = new Worker('pay', hang, { ...connection, onError: () => undefined });
    await started.promise;

    for (const jobId of ['removed', 'waiting']) await queue.add({}, { jobId });
    for (const jobId of ['delayed', 'cancelled']) await queue.add({}, { jobId, delay: '1h' });
    await queue.repeat('repeating', {}, { cron: '0 0 29 2 *' });
    for (const id of ['removed', 'cancelled', 'discarded']) assert.ok(await queue.remove(id), id);
    assert.ok(await queue.retry('redriven'));
    return { stopWorker: () => busyWorker.close({ signal: AbortSignal.abort() }) };
  } finally {
    await queue.close();
  }
}

export async function describeEveryPart(jackdaw: TestCluster): Promise<ForEachTopicPart<unknown>> {
  const client = await jackdaw.client();
  const records = [...(await jackdaw.messages('orders')), ...(await jackdaw.messages('reminders'))];
  const nextValuesOf = async (groupId: string): Promise<string[]> => {
    const positions = await fetchGroupPositions(client, groupId);
    const values = positions.map(({ topic, partition, offset }) => {
      const next = records.find((one) => one.topic === topic && one.partition === partition && one.offset >= offset);
      return `${topic}-${partition}: ${next === undefined ? 'the end' : textOf(next.value)}`;
    });
    return values.sort();
  };
  const effective = await configsOf(client, { type: 'topic', name: 'orders' }, () => true);
  // A restore or a mirror may set an inherited value on the topic. The other two configs describe the history of a move.
  const isCompared = (key: string): boolean =>
    !/^(cleanup\.policy|(delete\.)?retention\.|min\.compaction\.|jackdaw\.protected|jackdaw\.promoted\.|mirror\.)/.test(key);
  const topicConfigs = everyTopic.map(async (name) => {
    const overrides = await configsOf(client, { type: 'topic', name }, (source) => source === 'topic');
    return [name, Object.fromEntries(Object.entries(overrides).filter(([key]) => isCompared(key)))];
  });
  const groupConfigsOf = (name: string) => configsOf(client, { type: 'group', name }, (source) => source === 'group');
  const { topics } = await client.fetchMetadata(everyTopic);
  const pending = await listScheduledRecords(client, { limit: 100 });
  return {
    records: {
      visible: records
        .map(({ topic, partition, key, value, headers, timestamp }) =>
          [topic, partition, textOf(key), textOf(value), headers.map((one) => one.key), timestamp].join(' '),
        )
        .sort(),
      quotes: await jackdaw.values('quotes'),
    },
    configs: Object.fromEntries(await Promise.all(topicConfigs)),
    inheritedRetention: [effective['retention.ms'], effective['cleanup.policy']],
    protection: effective['jackdaw.protected'],
    accessRules: (await listAcls(client, { resourceType: 'TOPIC' })).map(aclText).sort(),
    schemas: await callRegistry(jackdaw, 'GET', '/subjects/orders-value/versions/latest'),
    groupOffsets: { billing: await nextValuesOf('billing'), shipping: await nextValuesOf('shipping') },
    groupConfigs: { shipping: await groupConfigsOf('shipping'), pay: await groupConfigsOf('pay') },
    companions: topics.map(({ name, errorCode, partitions }) => `${name} ${errorCode} ${partitions.length}`).sort(),
    pendingRecords: pending
      .map(({ topic, target, deliverId, attempt, dueMs, repeat }) =>
        JSON.stringify({ topic, target, deliverId, attempt, dueMs, repeat }),
      )
      .sort(),
    jobStates: await jobStatesOf(jackdaw),
  };
}

/** A move may reset a job's attempts and its backoff, so it only matters that such a job is unfinished. */
async function jobStatesOf(jackdaw: TestCluster): Promise<string[]> {
  const queue = new Queue('pay', { brokers: jackdaw.bootstrapServers });
  try {
    const jobs = await queue.getJobs();
    return jobs
      .map(({ id, state }) => `${id}: ${['waiting', 'running', 'backoff'].includes(state) ? 'unfinished' : state}`)
      .sort();
  } finally {
    await queue.close();
  }
}

/** The registry of a cluster with an authorizer needs a login, so this first creates the user that it logs in as. */
export async function callRegistry(jackdaw: TestCluster, method: string, path: string, body?: object): Promise<unknown> {
  await setPassword(await jackdaw.client(), 'admin', { password: 'secret', mechanisms: ['SCRAM-SHA-512'], iterations: 4096 });
  const headers = { 'content-type': 'application/json', authorization: `Basic ${btoa('admin:secret')}` };
  return await retryUntil(`${method} ${path}`, async () => {
    const response = await fetch(jackdaw.schemaRegistryUrl + path, { method, headers, body: JSON.stringify(body) ?? null });
    const result: unknown = await response.json();
    assert.equal(response.status, 200, JSON.stringify(result));
    return result;
  });
}

/** Null removes a config. */
export async function setConfigs(
  client: Cluster,
  resource: ConfigResource,
  configs: Readonly<Record<string, string | null>>,
): Promise<void> {
  const changes = Object.entries(configs).map(
    ([key, value]) => ({ key, value, operation: value === null ? 'delete' : 'set' }) as const,
  );
  assert.ifError((await alterConfigs(client, resource, changes)).error);
}

async function configsOf(
  client: Cluster,
  resource: ConfigResource,
  hasSource: (source: string) => boolean,
): Promise<Record<string, string | null>> {
  const [described] = await describeConfigs(client, [resource]);
  assert.ifError(described?.error);
  return Object.fromEntries(
    described?.entries.flatMap(({ name, value, source }) => (hasSource(source) ? [[name, value]] : [])) ?? [],
  );
}

function textOf(bytes: Uint8Array | null): string {
  return bytes === null ? 'null' : utf8Decode(bytes);
}
