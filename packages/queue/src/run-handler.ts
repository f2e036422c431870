/** Runs the application's handler for one job, and turns the result into an outcome. */
import { errorMessageOf } from '@jackdaw/base';
import { jobPolicyOf, releaseSettingsOf } from '@jackdaw/client';
import type { Job, JobHandler } from './api.ts';
import { shown } from './check-arguments.ts';
import type { HeldJob, JobOutcome } from './held-job.ts';
import { decodeJob, type DecodedJob } from './job-record.ts';
import { RejectJobError } from './reject-job-error.ts';
import { RetryJobError } from './retry-job-error.ts';

export async function runHandler<Data>(
  held: HeldJob,
  handler: JobHandler<Data>,
  onError: (error: Error, job?: Job<Data>) => void,
): Promise<JobOutcome> {
  const { record } = held.acquired;
  let decoded: DecodedJob;
  try {
    decoded = decodeJob(held.acquired);
  } catch (error) {
    const position = `offset ${record.offset} of ${record.topic}-${record.partition}`;
    onError(new Error(`Rejected the job at ${position}, because it is not JSON: ${errorMessageOf(error)}`, { cause: error }));
    held.failure = { errorMessage: `The job is not JSON: ${errorMessageOf(error)}` };
    return 'reject';
  }
  const policy = jobPolicyOf(record.headers);
  if (record.deliveryCount > (policy.attempts ?? Infinity)) {
    held.failure = {
      errorMessage: `The job's ${policy.attempts} attempts are used up. A worker crashed or lost its lock in the last.`,
    };
    return 'reject';
  }
  const job: Job<Data> = {
    id: decoded.id,
    data: decoded.data as Data,
    key: record.key === null ? null : Buffer.from(record.key).toString(),
    attempt: record.deliveryCount,
    headers: decoded.headers,
    get signal() {
      return held.signal;
    },
  };
  try {
    await handler(job);
    return 'accept';
  } catch (thrown) {
    const error = toError(thrown);
    onError(error, job);
    held.failure = {
      ...releaseSettingsOf(policy, record.deliveryCount),
      ...(error instanceof RetryJobError && { releaseDelayMs: error.delayMs }),
      errorMessage: textOf(error),
    };
    return error instanceof RejectJobError ? 'reject' : 'release';
  }
}

/** A handler can throw anything, including a revoked proxy, on which even `instanceof` throws. */
function toError(thrown: unknown): Error {
  try {
    return thrown instanceof Error ? thrown : new Error(`The handler threw ${shown(thrown)}`, { cause: thrown });
  } catch {
    return new Error('The handler threw a value that cannot be inspected');
  }
}

/** A subclass can override `name` and `message` with anything, including getters that throw. */
function textOf(error: Error): string {
  try {
    return `${error.name}: ${error.message}`;
  } catch {
    return 'The handler threw an error that cannot be inspected';
  }
}
