/** Converts the arguments and results of `getJob` and `getJobs`. */
import { defaultListedJobs, jobStates, maxListedJobs, toCount, type JobQuery, type QueueJob } from '@jackdaw/client';
import type { GetJobsOptions, JobInfo } from './api.ts';
import { parseJson } from './bigint-json.ts';
import { checkOptionNames, shown } from './check-arguments.ts';

export function checkJobId(id: unknown): void {
  if (typeof id !== 'string' || id === '')
    throw new TypeError(`A job's id must be a string that is not empty, not ${shown(id)}.`);
}

export function toJobQuery(options: GetJobsOptions): JobQuery {
  checkOptionNames(options, 'getJobs', ['state', 'key', 'limit']);
  const { state, key, limit = defaultListedJobs } = options;
  if (state !== undefined && !jobStates.includes(state)) {
    throw new RangeError(`The state is ${shown(state)}. Use one of ${jobStates.join(', ')}.`);
  }
  if (key !== undefined && typeof key !== 'string') throw new TypeError(`key must be a string, not ${shown(key)}.`);
  return { state, key, limit: toCount(limit, 'limit', maxListedJobs) };
}

export function toJobInfo<Data>({
  id,
  state,
  outcome,
  value,
  key,
  attempts,
  nextRunMs,
  error,
  errorDetails,
  waitsFor,
}: QueueJob): JobInfo<Data> {
  const nextRun = nextRunMs === null ? null : new Date(nextRunMs);
  const info = { id, state, data: parseData(value) as Data | undefined, key, attempts, nextRun, error, errorDetails, waitsFor };
  return outcome === null ? info : { ...info, outcome };
}

function parseData(value: string | null): unknown {
  try {
    return parseJson(value ?? '');
  } catch {
    return undefined;
  }
}
