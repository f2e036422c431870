/**
 * Routes that show and manage job queues. They use the same client functions as `jackdaw queue`, with the user's client and
 * smaller limits.
 */
import { errorMessageOf } from '@jackdaw/base';
import {
  deleteQueue,
  describeQueue,
  describeQueueSupport,
  filterQueues,
  JobAdmin,
  jobStates,
  QueueError,
  queueNames,
  setQueuePaused,
} from '@jackdaw/client';
import type { Cluster, JobPosition, Producer } from '@jackdaw/client';
import { ApiError, badRequest, expectOnly, fieldsOf, notFound, pageOf, problemOf, textOf, wholeIn, wholeOf } from '@jackdaw/http';
import { jobFromJson, JobWriter, type OutgoingJob } from '@jackdaw/queue/writer';
import type { AddedJob, JobList, Page, QueueDetail, QueueRow } from '../contract.ts';
import type { Call, Route } from '../http/call.ts';
import { withPageMemory } from './dead-letters.ts';
import { accessOf, unreadableTopicsOf } from './queue-access.ts';
import { settingsOf } from './queue-settings.ts';
import { expectTopicId, topicOf } from './topics.ts';

const maxListedQueues = 50;
const maxConcurrentQueues = 4;
const maxListedJobs = 100;
const maxListedTextBytes = 1024;
const maxTextBytes = 16 * 1024;
const wholeNumbers = { min: 0, max: Number.MAX_SAFE_INTEGER };
const addOptions = ['jobId', 'key', 'delay'];
const statuses = { USAGE: 400, UNKNOWN_QUEUE: 404, QUEUE_CONFLICT: 409, UNSUPPORTED: 501, FAILED: 500 } as const;

export const queueRoutes: readonly Route[] = [
  { method: 'GET', path: '/queues', handle: listQueues },
  { method: 'GET', path: '/queues/:name', handle: forQueue(detailOf) },
  { method: 'PUT', path: '/queues/:name', fields: ['isPaused'], handle: forQueue(setPaused) },
  { method: 'DELETE', path: '/queues/:name', fields: ['name'], isStrict: true, handle: forQueue(remove) },
  { method: 'GET', path: '/queues/:name/settings', handle: forQueue((call) => expectQueue(call).then(() => settingsOf(call))) },
  { method: 'POST', path: '/queues/:name/add', fields: ['value', ...addOptions], isStrict: true, handle: forQueue(addJob) },
  { method: 'GET', path: '/queues/:name/jobs', handle: forQueue(listJobs) },
  { method: 'POST', path: '/queues/:name/jobs', fields: ['action', 'id', 'record'], isStrict: true, handle: forQueue(alterJob) },
  { method: 'POST', path: '/queues/:name/purge', fields: ['name', 'repeating', 'dead'], isStrict: true, handle: forQueue(purge) },
];

/** Rejects a request for an earlier queue of the same name, and converts the client's errors. */
function forQueue(handle: (call: Call) => Promise<unknown>): Route['handle'] {
  return (call) => {
    expectTopicId(call);
    return handle(call).catch((error: unknown) => {
      if (!(error instanceof QueueError)) throw error;
      const cause = problemOf(error.cause);
      const message = error.hint === undefined ? error.message : `${error.message}; ${error.hint}`;
      throw new ApiError(cause?.status ?? statuses[error.code], cause?.body.error.code ?? error.code, message);
    });
  };
}

async function listQueues(call: Call): Promise<Page<QueueRow>> {
  const { host, rights, withClient } = call;
  const prefix = queueNames('').deadLetterTopic;
  const withDeadLetters = host
    .deadLetterTopics()
    .flatMap((topic) => (topic.startsWith(prefix) ? [topic.slice(prefix.length)] : []));
  // A queue stays in the list after its dead-letter topic has been deleted.
  const known = Array.from(host.cluster().topicsById.values(), ({ name }) => name).filter((name) => host.queueOf(name) === name);
  const candidates = [...new Set([...withDeadLetters, ...known])].filter(
    (name) =>
      host.cluster().topicByName(name) !== null && rights.on('TOPIC', name, 'DESCRIBE') && rights.on('GROUP', name, 'DESCRIBE'),
  );
  const names = await withClient((cluster) => filterQueues(cluster, candidates));
  const { total, items } = await pageOf(call, names, {
    nameOf: (name) => name,
    rowOf: (name) => name,
    sorts: {},
    maxRows: maxListedQueues,
  });
  return { total, items: await rowsOf(call, items) };
}

function rowsOf(call: Call, names: readonly string[]): Promise<QueueRow[]> {
  return withPageMemory(call, async (cluster, options) => {
    const support = await describeQueueSupport(cluster);
    const unlessDeleted = (error: unknown): QueueRow[] => {
      if (error instanceof QueueError && error.code === 'UNKNOWN_QUEUE') return [];
      throw error;
    };
    let rows: QueueRow[] = [];
    for (let start = 0; start < names.length; start += maxConcurrentQueues) {
      const some = names.slice(start, start + maxConcurrentQueues);
      rows = [
        ...rows,
        ...(await Promise.all(some.map((name) => describeQueue(cluster, name, support, options).catch(unlessDeleted)))).flat(),
      ];
    }
    return rows;
  });
}

/** Returns the id of the job topic. */
async function expectQueue(call: Call): Promise<string> {
  const { name, id } = topicOf(call, call.name);
  if ((await call.withClient((cluster) => filterQueues(cluster, [name]))).length === 0)
    throw notFound(`topic ${name} is not a queue`);
  return id;
}

async function detailOf(call: Call): Promise<QueueDetail> {
  const { name } = call;
  const topicId = await expectQueue(call);
  const [row] = await rowsOf(call, [name]);
  if (row === undefined) throw notFound(`queue ${name} has been deleted`);
  return { ...row, topicId, ...accessOf(call) };
}

async function setPaused(call: Call): Promise<{ name: string; isPaused: boolean }> {
  const { isPaused } = fieldsOf(call.body);
  if (typeof isPaused !== 'boolean') throw badRequest('isPaused must be true or false');
  await expectQueue(call);
  await call.withClient((cluster) => setQueuePaused(cluster, call.name, isPaused));
  return { name: call.name, isPaused };
}

async function remove(call: Call): Promise<{ name: string }> {
  expectRepeatedName(call);
  await call.withClient((cluster) => deleteQueue(cluster, call.name));
  return { name: call.name };
}

async function purge(call: Call): Promise<Readonly<Record<string, number>>> {
  expectRepeatedName(call);
  const { repeating = false, dead = false } = fieldsOf(call.body);
  if (typeof repeating !== 'boolean' || typeof dead !== 'boolean') throw badRequest('repeating and dead must be true or false');
  return await withJobs(call, maxListedTextBytes, (jobs) => jobs.purge({ repeating, dead }));
}

function expectRepeatedName({ body, name }: Call): void {
  const repeated = textOf(fieldsOf(body), 'name');
  if (repeated !== name)
    throw badRequest(`the name in the body (${repeated}) does not match the path (${name}); nothing was changed`);
}

async function addJob(call: Call): Promise<AddedJob> {
  const fields = fieldsOf(call.body);
  const value = textOf(fields, 'value');
  let job: OutgoingJob;
  try {
    job = jobFromJson(call.name, value, Object.fromEntries(addOptions.map((name) => [name, fields[name] ?? undefined])));
  } catch (error) {
    throw badRequest(errorMessageOf(error));
  }
  await expectQueue(call);
  const { isDuplicate } = await call
    .withClient((cluster) => new JobWriter(cluster, { send: senderOf(call, cluster, 'send') }, call.name).add(job))
    .catch((error: unknown) => {
      throw error instanceof RangeError ? new ApiError(413, 'MESSAGE_TOO_LARGE', error.message) : error;
    });
  return { id: job.id, isDuplicate };
}

async function listJobs(call: Call): Promise<JobList> {
  const [id, key, requested, order, cursor, record] = ['id', 'key', 'state', 'order', 'cursor', 'record'].map(
    (name) => call.query.get(name) ?? undefined,
  );
  if (order !== undefined && order !== 'newest') throw badRequest(`invalid order=${order.slice(0, 40)}; use newest, or omit it`);
  if (cursor !== undefined && order === undefined) throw badRequest('cursor needs order=newest');
  if (record !== undefined && id === undefined) throw badRequest('record needs an id');
  if (id !== undefined) {
    if ((key ?? requested ?? cursor) !== undefined) throw badRequest('id cannot be combined with key, state or cursor');
    const position = record === undefined ? null : parsePosition(record);
    return await withJobs(call, maxTextBytes, (jobs) => findJob(jobs, id, position));
  }
  const states = order === undefined ? jobStates : [...jobStates, 'finished' as const];
  const state = states.find((one) => one === requested);
  if (state !== requested) throw badRequest(`invalid state=${requested?.slice(0, 40)}; use one of ${states.join(', ')}`);
  const limit = wholeIn(call.query, 'limit', { min: 1, max: maxListedJobs, fallback: maxListedJobs });
  if (order !== undefined) {
    const page = await withJobs(call, maxListedTextBytes, (jobs) => jobs.page({ state, key, limit, cursor }));
    return { ...page, hasMore: page.nextCursor !== null };
  }
  const found = await withJobs(call, maxListedTextBytes, (jobs) => jobs.list({ state, key, limit: limit + 1 }));
  return { jobs: found.slice(0, limit), hasMore: found.length > limit };
}

/** Several jobs can have the same id. Without a `record`, the newest must not hide an older one that has yet to finish. */
async function findJob(jobs: JobAdmin, id: string, record: JobPosition | null): Promise<JobList> {
  const job = record === null ? await jobs.find(id) : ((await jobs.list({ id, record, limit: 1 }))[0] ?? null);
  if (job === null) return { jobs: [], hasMore: false };
  const [older] = job.state === 'finished' ? await jobs.withTimes(await jobs.list({ id, limit: 1 })) : [];
  return { jobs: await jobs.withTimes([job]), hasMore: false, ...(older !== undefined && { unfinished: older }) };
}

function parsePosition(text: string): JobPosition {
  const [, topic, partition, offset] = /^([^:]+):(\d{1,9}):(\d{1,15})$/.exec(text) ?? [];
  if (topic === undefined) throw badRequest(`invalid record=${text.slice(0, 60)}; use TOPIC:PARTITION:OFFSET`);
  return { topic, partition: Number(partition), offset: Number(offset) };
}

/** `record` selects one of several jobs with the same id, and saves the scan. */
async function alterJob(call: Call): Promise<{ id: string }> {
  const fields = fieldsOf(call.body);
  const { action } = fields;
  if (action !== 'retry' && action !== 'remove') throw badRequest('action must be retry or remove');
  const id = textOf(fields, 'id');
  const record = fields['record'] === undefined ? undefined : positionOf(fields['record']);
  await withJobs(call, maxTextBytes, async (jobs) => {
    const job =
      record === undefined
        ? ((await jobs.findToAlter(action, id)) ?? (await jobs.find(id)))
        : ((await jobs.list({ id, record, limit: 1 }))[0] ?? null);
    if (job !== null && (await jobs.alterAt(action, job.record))) return;
    const seen = job?.record ?? record;
    const reason = seen === undefined ? null : await jobs.explainUnchanged(action, { id, record: seen });
    if (reason === null) throw notFound('job not found; it may have finished or moved on in the meantime');
    throw new ApiError(409, 'INVALID_JOB_STATE', reason);
  });
  return { id };
}

function positionOf(value: unknown): JobPosition {
  const fields = fieldsOf(value, 'record');
  expectOnly(fields, ['topic', 'partition', 'offset']);
  return {
    topic: textOf(fields, 'topic'),
    partition: wholeOf(fields, 'partition', wholeNumbers),
    offset: wholeOf(fields, 'offset', wholeNumbers),
  };
}

function withJobs<T>(call: Call, textBytes: number, use: (jobs: JobAdmin) => Promise<T>): Promise<T> {
  const { name } = topicOf(call, call.name);
  return withPageMemory(call, (cluster, options) =>
    use(
      new JobAdmin(cluster, name, {
        ...options,
        send: senderOf(call, cluster, 'redrive'),
        maxTextBytes: textBytes,
        omittedTopics: unreadableTopicsOf(call),
      }),
    ),
  );
}

function senderOf({ producers, rights }: Call, cluster: Cluster, method: 'send' | 'redrive'): Producer['send'] {
  return (record) => producers[method](cluster, record, { mayWrite: rights.on('TOPIC', record.topic, 'WRITE') });
}
