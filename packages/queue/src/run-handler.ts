/** Runs the application's handler for one job, and turns the result into an outcome. */
import { errorMessageOf, isErrorObject } from '@jackdaw/base';
import { releaseSettingsOf } from '@jackdaw/client';
import type { Job, JobHandler } from './api.ts';
import { shown } from './check-arguments.ts';
import { describeFailure } from './describe-failure.ts';
import type { HeldJob, JobOutcome } from './held-job.ts';
import { decodeJob, type DecodedJob } from './job-record.ts';
import { PostponeJobError } from './postpone-job-error.ts';
import { RejectJobError } from './reject-job-error.ts';
import { RetryJobError } from './retry-job-error.ts';
import { graceMs, runWithTimeout } from './run-with-timeout.ts';

export interface HandlerContext<Data> {
  readonly handler: JobHandler<Data>;
  /** The timeout of a job that has none of its own. */
  readonly timeoutMs: number | undefined;
  /** Returns true unless the queue is known to be unordered. */
  readonly mayBeOrdered: () => boolean;
  /** False on Apache Kafka. */
  readonly canPostpone: boolean;
  readonly onError: (error: Error, job?: Job<Data>) => void;
}

export async function runHandler<Data>(held: HeldJob, context: HandlerContext<Data>): Promise<JobOutcome> {
  const { handler, onError } = context;
  const { policy } = held;
  const { record, attempt } = held.acquired;
  let decoded: DecodedJob;
  try {
    decoded = decodeJob(held.acquired);
  } catch (error) {
    const position = `offset ${record.offset} of ${record.topic}-${record.partition}`;
    onError(new Error(`Rejected the job at ${position}, because it is not JSON: ${errorMessageOf(error)}`, { cause: error }));
    held.failure = { errorMessage: `The job is not JSON: ${errorMessageOf(error)}` };
    return 'reject';
  }
  if (attempt > (policy.attempts ?? Infinity)) {
    held.failure = {
      errorMessage: `The job's ${policy.attempts} attempts are used up. A worker crashed or lost its lock in the last.`,
    };
    return 'reject';
  }
  const job: Job<Data> = {
    id: decoded.id,
    data: decoded.data as Data,
    key: record.key === null ? null : Buffer.from(record.key).toString(),
    attempt,
    headers: decoded.headers,
    get signal() {
      return held.signal;
    },
  };
  const { timeoutMs = context.timeoutMs } = policy;
  try {
    if (timeoutMs === undefined) await handler(job);
    else
      await runWithTimeout(
        held,
        () => handler(job),
        timeoutMs,
        () => onSignalIgnored(job, context),
      );
    return 'accept';
  } catch (thrown) {
    const error = toError(thrown);
    const isPostponed = error instanceof PostponeJobError && context.canPostpone;
    if (!isPostponed) onError(error instanceof PostponeJobError ? notPostponed(error) : error, job);
    const isRejected = error instanceof RejectJobError;
    // Only a dead letter keeps the details. The queue's attempts can change at any time, so only the job's own rule that out.
    const mayBeLast = isRejected || (!isPostponed && attempt >= (policy.attempts ?? 1));
    held.failure = {
      ...releaseSettingsOf(policy, attempt),
      ...((error instanceof RetryJobError || error instanceof PostponeJobError) && { releaseDelayMs: error.delayMs }),
      isPostponed,
      ...describeFailure(error, { withDetails: mayBeLast }),
    };
    return isRejected ? 'reject' : 'release';
  }
}

/** An abandoned handler keeps running, so in an ordered queue it could overwrite the work of its key's later jobs. */
function onSignalIgnored<Data>({ id, key }: Job<Data>, { mayBeOrdered, onError }: HandlerContext<Data>): 'wait' | 'abandon' {
  const mustWait = key !== null && mayBeOrdered();
  const consequence = mustWait
    ? `To keep the order of the key ${shown(key)}, the job stays locked until the handler returns or the worker is restarted.`
    : 'It was abandoned, and may overlap with the next attempt.';
  const problem = `The handler of job ${shown(id)} is still running ${graceMs} ms after its timeout.`;
  onError(new Error(`${problem} ${consequence} Make the handler stop when job.signal is aborted.`));
  return mustWait ? 'wait' : 'abandon';
}

function notPostponed(cause: PostponeJobError): Error {
  return new Error('Apache Kafka cannot postpone a job, so this attempt counts.', { cause });
}

/** A handler can throw anything, including a revoked proxy, on which even `instanceof` throws. */
function toError(thrown: unknown): Error {
  try {
    return isErrorObject(thrown) ? thrown : new Error(`The handler threw ${shown(thrown)}`, { cause: thrown });
  } catch {
    return new Error('The handler threw a value that cannot be inspected');
  }
}
