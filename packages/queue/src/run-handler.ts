/** Runs the application's handler for one job, and turns the result into an outcome. */
import { errorMessageOf } from '@jackdaw/base';
import type { Job, JobHandler } from './api.ts';
import { shown } from './check-arguments.ts';
import type { HeldJob, JobOutcome } from './held-job.ts';
import { decodeJob, type DecodedJob } from './job-record.ts';
import { RejectJobError } from './reject-job-error.ts';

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
    return 'reject';
  }
  const job: Job<Data> = {
    id: decoded.id,
    data: decoded.data as Data,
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
