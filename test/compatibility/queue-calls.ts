/**
 * Calls every method of `jackdaw/queue`. Each option has its own call, so that a new option does not hide the older ones. The
 * tables are typed by the library, so this file stops compiling if it lacks an option or a method.
 */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { expectDefined } from '@jackdaw/base';
import { until } from '@jackdaw/harness';
import type * as Library from '@jackdaw/queue';

interface Fixture {
  readonly library: typeof Library;
  readonly brokers: string;
  /** The queue `library`, which the scenario creates. */
  readonly queue: Library.Queue;
}

type Call = (fixture: Fixture) => unknown;
type Samples<Options> = Record<keyof Options, unknown>;

const { signal } = new AbortController();
const connection: Samples<Library.QueueOptions> = {
  brokers: ['127.0.0.1:1'],
  tls: true,
  sasl: { mechanism: 'PLAIN', username: 'alice', password: 'secret' },
  clientId: 'billing',
};
const worker: Samples<Omit<Library.WorkerOptions, keyof Library.QueueOptions>> = {
  concurrency: 2,
  timeout: '1m',
  onError: () => {},
  signal,
};
const job: Samples<Library.JobOptions> = {
  key: 'k',
  attempts: 3,
  backoff: '1s',
  maxBackoff: 90_000,
  timeout: '1m',
  headers: { a: 'b' },
  signal,
};
const add: Samples<Library.AddOptions> = { ...job, jobId: 'once', delay: '1ms' };
const replace: Samples<Library.ReplaceOptions> = { ...job, delay: '2h' };
const repeat: Samples<Library.RepeatOptions> = {
  ...job,
  cron: '0 9 29 2 *',
  timeZone: 'Europe/Paris',
  every: '100d',
  skipIfUnfinished: true,
};
const close: Samples<Library.CloseOptions> = { signal };
const create: Samples<Library.CreateOptions> = {
  partitions: 2,
  replicationFactor: 1,
  attempts: 3,
  backoff: '2s',
  maxBackoff: '1m',
  lockDuration: '20s',
  retention: '30d',
  deadLetterRetention: '60d',
  ordered: true,
  idWindow: '1h',
  uniqueUntilFinished: true,
  rateLimit: { max: 100, per: '1m' },
};
const getJobs: Samples<Library.GetJobsOptions> = { state: 'repeating', key: 'k', limit: 1 };
const purge: Samples<Library.PurgeOptions> = { repeating: true, dead: true };

class Command {
  describe(): string {
    return 'a class instance without fields';
  }
}
const data = {
  object: { a: [1, null], b: undefined },
  text: 'é',
  zero: 0,
  null: null,
  date: new Date(0),
  instance: new Command(),
};

/** Returns a call for each entry, which gets an object with that entry. `maxBackoff` also needs a `backoff`. */
function each(samples: object, call: (fixture: Fixture, option: object) => unknown): Record<string, Call> {
  return Object.fromEntries(
    Object.entries(samples).map(([name, value]: [string, unknown]) => [
      name,
      (fixture: Fixture) => call(fixture, { [name]: value, ...(name === 'maxBackoff' && { backoff: '1s' }) }),
    ]),
  );
}

/** Deletes the queue afterwards, so that later steps see the same cluster whether or not a release has the method. */
async function withOwnQueue({ library, brokers }: Fixture, call: (queue: Library.Queue) => Promise<unknown>): Promise<unknown> {
  const queue = new library.Queue('temporary', { brokers });
  await queue.create();
  try {
    return await call(queue);
  } finally {
    try {
      await queue.delete();
    } finally {
      await queue.close();
    }
  }
}

const methods: Record<Exclude<keyof Library.Queue, 'name' | symbol> | keyof typeof Library | 'data', Record<string, Call>> = {
  // A queue connects on first use, so these calls only validate the options.
  Queue: each(connection, ({ library, brokers }, option) => new library.Queue('library', { brokers, ...option }).close()),
  Worker: each(worker, (fixture, option) => roundTrip(fixture, 'job', {}, option)),
  add: each(add, (fixture, option) => roundTrip(fixture, 'job', option)),
  data: each(data, (fixture, sample) => roundTrip(fixture, Object.values(sample)[0], {})),
  create: each(create, async ({ library, brokers }, option) => {
    const queue = new library.Queue(`with-${Object.keys(option).join('-')}`, { brokers });
    try {
      await queue.create(option);
    } finally {
      await queue.close();
    }
  }),
  declare: {
    result: (fixture) =>
      withOwnQueue(fixture, (queue) =>
        queue.declare({ revision: 2 }).then(() => queue.declare({ revision: 1, retention: '1h' })),
      ),
  },
  addIfNew: { result: (fixture) => withOwnQueue(fixture, (queue) => queue.addIfNew('job', { jobId: 'new' })) },
  replace: each(replace, ({ queue }, option) => queue.replace('later', 'job', { delay: '1h', ...option })),
  repeat: each(repeat, async ({ queue }, option) => {
    const options = ('every' in option ? option : { cron: '0 0 29 2 *', ...option }) as Library.RepeatOptions;
    const id = Object.keys(option).join('-');
    await queue.repeat(id, 'job', options);
    const listed = (await queue.repeating()).find((one) => one.id === id);
    // Later calls must see the same jobs, whichever options a release has.
    if (id !== 'cron') await queue.cancel(id);
    return listed;
  }),
  repeating: { result: ({ queue }) => queue.repeating() },
  cancel: { signal: ({ queue }) => queue.cancel('later', { signal }) },
  pause: { result: ({ queue }) => queue.pause() },
  counts: { result: ({ queue }) => queue.counts() },
  resume: { result: ({ queue }) => queue.resume() },
  getJob: { result: ({ queue }) => queue.getJob('cron') },
  getJobs: each(getJobs, ({ queue }, option) => queue.getJobs(option)),
  retry: { result: ({ queue }) => queue.retry('unknown') },
  remove: { result: ({ queue }) => queue.remove('cron') },
  purge: each(purge, ({ queue }, option) => queue.purge(option)),
  update: { attempts: ({ queue }) => queue.update({ attempts: 4 }) },
  delete: { result: ({ queue }) => queue.delete() },
  close: each(close, ({ queue }, option) => queue.close(option)),
  ConnectionError: { name: ({ library }) => new library.ConnectionError('127.0.0.1:1', 'refused').name },
  KafkaError: { code: ({ library }) => new library.KafkaError(29).codeName },
  QueueError: { code: ({ library }) => new library.QueueError('USAGE', 'invalid').code },
  TimeoutError: { name: ({ library }) => new library.TimeoutError('late').name },
  JobTimeoutError: { name: ({ library }) => new library.JobTimeoutError('late').name },
  PostponeJobError: { delay: ({ library }) => new library.PostponeJobError('busy', { delay: '1s' }).name },
  RejectJobError: { name: ({ library }) => new library.RejectJobError('invalid').name },
  RetryJobError: { delay: ({ library }) => new library.RetryJobError('busy', { delay: '1s' }).name },
};

export const queueCalls: ReadonlyMap<string, Call> = new Map(
  Object.entries(methods).flatMap(([method, calls]) => Object.entries(calls).map(([name, call]) => [`${method} ${name}`, call])),
);

export async function callQueue(build: string, brokers: string, name: string): Promise<unknown> {
  const library = createRequire(join(build, 'package.json'))('jackdaw/queue') as typeof Library;
  const queue = new library.Queue('library', { brokers });
  try {
    return await expectDefined(queueCalls.get(name), `unknown call ${name}`)({ library, brokers, queue });
  } finally {
    await queue.close();
  }
}

/** Adds a job, and returns it as a worker receives it. */
async function roundTrip(
  { library, brokers, queue }: Fixture,
  value: unknown,
  options: object,
  workerOptions = {},
): Promise<object> {
  let id: string;
  const jobs: Library.Job[] = [];
  const running = new library.Worker('library', (received) => void jobs.push(received), { brokers, ...workerOptions });
  try {
    // The worker comes first, so that an option which it rejects leaves no job for the next call.
    id = await queue.add(value, options);
    await until('the job has run', () => jobs.length > 0, { timeoutMs: 60_000 });
  } finally {
    await running.close();
  }
  return jobs.map((one) => ({
    hasSameId: one.id === id,
    data: one.data,
    key: one.key,
    attempt: one.attempt,
    headers: one.headers,
  }));
}
