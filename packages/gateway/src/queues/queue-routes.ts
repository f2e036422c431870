/**
 * The `/queues` routes: add jobs, receive them with a long poll, and change the lock of each by its receipt. Any broker
 * serves any of these requests.
 */
import { queueNames, type AcknowledgeType, type LockUpdate } from '@jackdaw/client';
import { ApiError, badRequest, expectOnly, textOf, wholeIn, type Fields, type TopicState } from '@jackdaw/http';
import { maxRequestedLockMs } from '@jackdaw/protocol';
import { expectGroupRead, expectTopicAcl } from '../http/authorization.ts';
import { integerOf, readFields } from '../http/bodies.ts';
import { noContent, ok, type Call, type Route, type RouteResponse } from '../http/call.ts';
import { oneOf } from '../http/query-choices.ts';
import { queryNameCheck } from '../http/query-names.ts';
import { restCodes, RestError } from '../http/rest-error.ts';
import { timeoutIn } from '../records/read-partition.ts';
import { noPartition, topicOf } from '../topics/find-topic.ts';
import { addJob } from './add-job.ts';
import { changeLocks } from './job-locks.ts';
import { jobResponseOf } from './job-response.ts';
import type { AcquiredJobs } from './job-source.ts';
import { decodeReceipt } from './receipt.ts';

const receiveParameters = ['timeout', 'max_jobs', 'format', 'lock_ms'];
const expectReceiveQueryNames = queryNameCheck(...receiveParameters);

/** Below the 30 s after which many HTTP clients and load balancers give up. */
const defaultTimeoutMs = 20_000;
/** The default of Kafka's `max.poll.records`. */
const maxJobs = 500;

export const queueRoutes: readonly Route[] = [
  { method: 'POST', path: '/queues/:topic/add', handle: add },
  { method: 'POST', path: '/queues/:topic/receive', handle: receive },
  { method: 'POST', path: '/queues/:topic/acknowledge', handle: (call) => updateJob(call, 'accept', []) },
  { method: 'POST', path: '/queues/:topic/release', handle: (call) => updateJob(call, 'release', ['delay_ms', 'error']) },
  { method: 'POST', path: '/queues/:topic/postpone', handle: (call) => updateJob(call, 'postpone', ['delay_ms', 'error']) },
  { method: 'POST', path: '/queues/:topic/reject', handle: (call) => updateJob(call, 'reject', ['error']) },
  { method: 'POST', path: '/queues/:topic/extend', handle: (call) => updateJob(call, 'renew', []) },
];

async function add(call: Call): Promise<RouteResponse> {
  expectTopicAcl(call, 'WRITE', call.parameters['topic'] ?? '');
  return addJob(call, (await topicOf(call)).name);
}

async function receive(call: Call): Promise<RouteResponse> {
  const { query, scope, user } = call;
  expectReceiveQueryNames(query);
  const format = oneOf(query, 'format', ['json', 'text', 'binary']);
  const params = {
    scope,
    timeoutMs: timeoutIn(query, defaultTimeoutMs),
    maxJobs: wholeIn(query, 'max_jobs', { min: 1, max: maxJobs, fallback: 1 }),
  };
  expectOnly(await readFields(call, []), [], `; its query parameters are ${receiveParameters.join(', ')}`);
  const { name } = await queueOf(call);
  const lockMs = requestedLockMs(call);
  scope.keepChecking(() => expectWorkerAcls(call));
  const acquired = await scope.resumeAfter(call.receivers.receive(user, name, params));
  try {
    expectWorkerAcls(call);
  } catch (error) {
    // Aborting makes `jobResponseOf` give the jobs back and throw this error.
    if (!(error instanceof ApiError)) throw error;
    scope.abort(error);
  }
  const locked = lockMs === undefined ? acquired : await Promise.all(acquired.map((jobs) => withLock(call, jobs, lockMs)));
  return jobResponseOf(call, locked, format);
}

async function updateJob(
  call: Call,
  action: AcknowledgeType | 'postpone',
  optionalFields: readonly string[],
): Promise<RouteResponse> {
  const names = ['receipt', ...optionalFields];
  const fields = await readFields(call, names);
  expectOnly(fields, names);
  const { memberId, topicId, partition, deadlineMs = Infinity, ...job } = decodeReceipt(textOf(fields, 'receipt'));
  const isPostponed = action === 'postpone';
  if (isPostponed && fields['delay_ms'] === undefined) throw badRequest('delay_ms is missing; send it in the body');
  const update: LockUpdate = { ...job, type: isPostponed ? 'release' : action, isPostponed, ...failureIn(fields) };
  const { name: topic, id, partitions } = await queueOf(call);
  if (topicId !== id) throw badRequest(`the receipt is not from the queue ${topic}; send it to the queue that delivered the job`);
  if (!partitions.has(partition)) throw noPartition(String(partition), partitions.size);
  const where = `the job at offset ${job.offset} of ${topic}-${partition}`;
  if (action === 'renew' && call.host.clock.wallMs() >= deadlineMs) {
    throw new RestError(restCodes.jobLockLost, `${where} has exceeded its timeout_ms; stop working on it, and release it`);
  }
  const lockMs = action === 'renew' ? requestedLockMs(call) : undefined;
  const change = { sharePartition: { topic, topicId, partition }, memberId, updates: [{ ...update, lockMs }] };
  const { results, lockTimeoutMs } = await call.withClient((cluster) => changeLocks(call.host, cluster, change));
  if (results[0] === 'lost') {
    const cause = 'it was released, or its lock expired or was lost in a failover, and it runs again';
    throw new RestError(restCodes.jobLockLost, `this receipt no longer holds ${where}: ${cause}. Extend long jobs in time`);
  }
  if (action !== 'renew') return noContent;
  if (results[0] === 'complete')
    throw new RestError(restCodes.jobLockLost, `${where} is complete or a dead letter; stop working on it`);
  return ok({ lock_ms: lockMs ?? lockTimeoutMs });
}

function requestedLockMs({ query }: Call): number | undefined {
  if (!query.has('lock_ms')) return undefined;
  return Math.min(maxRequestedLockMs, wholeIn(query, 'lock_ms', { min: 1, max: Number.MAX_SAFE_INTEGER, fallback: 1 }));
}

/** If the leader does not grant the duration, the jobs keep the locks that they have. */
function withLock({ host, withClient }: Call, jobs: AcquiredJobs, lockMs: number): Promise<AcquiredJobs> {
  const { sharePartition, memberId, offsets } = jobs;
  const updates = offsets.map((job): LockUpdate => ({ ...job, type: 'renew', lockMs }));
  return withClient((cluster) => changeLocks(host, cluster, { sharePartition, memberId, updates })).then(
    () => ({ ...jobs, lockTimeoutMs: lockMs }),
    () => jobs,
  );
}

function failureIn(fields: Fields): Pick<LockUpdate, 'releaseDelayMs' | 'errorMessage'> {
  const { error, delay_ms: delay } = fields;
  if (error !== undefined && typeof error !== 'string')
    throw badRequest('error must be a string, such as the message of an exception');
  return {
    errorMessage: error || undefined,
    ...(delay !== undefined && { releaseDelayMs: integerOf(fields, 'delay_ms', { min: 0, max: Number.MAX_SAFE_INTEGER }) }),
  };
}

/** Returns the queue's job topic, after checking that the caller may work on it. */
async function queueOf(call: Call): Promise<TopicState> {
  expectWorkerAcls(call);
  return topicOf(call);
}

function expectWorkerAcls(call: Call): void {
  const { topic, groupId } = queueNames(call.parameters['topic'] ?? '');
  expectGroupRead(call, groupId);
  expectTopicAcl(call, 'READ', topic);
}
