/** Sets up a queue on a test cluster, and provides queues and workers that are closed when the test ends. */
import type { TestContext } from 'node:test';
import { alterConfigs, queueNames } from '@jackdaw/client';
import type { TestCluster } from '@jackdaw/testing';
import { Queue, Worker, type JobHandler, type QueueOptions, type WorkerOptions } from '../src/index.ts';

let nextQueue = 1;

interface QueueSetup {
  readonly partitions?: number;
  readonly group?: Record<string, string>;
  readonly connection?: Partial<QueueOptions>;
}

/** Lets tests use short locks. */
export const shortLocks = { 'group.share.min.record.lock.duration.ms': 1_000 };

export async function startQueue<Data>(t: TestContext, cluster: TestCluster, setup: QueueSetup = {}) {
  const { partitions = 1, group = {}, connection = {} } = setup;
  const name = `jobs-${nextQueue++}`;
  const { topic, scheduleTopic, deadLetterTopic, groupId } = queueNames(name);
  await Promise.all([
    cluster.createTopic(deadLetterTopic, { partitions: 1, configs: { 'errors.deadletterqueue.group.enable': 'true' } }),
    cluster.createTopic(scheduleTopic, { partitions: 1, configs: { 'jackdaw.schedule.enable': 'true' } }),
    cluster.createTopic(topic, { partitions }),
  ]);
  const settings = {
    'share.auto.offset.reset': 'earliest',
    'errors.deadletterqueue.topic.name': deadLetterTopic,
    'errors.deadletterqueue.copy.record.enable': 'true',
    ...group,
  };
  const changes = Object.entries(settings).map(([key, value]) => ({ key, value, operation: 'set' }) as const);
  const { error } = await alterConfigs(await cluster.client(), { type: 'group', name: groupId }, changes);
  if (error !== undefined) throw error;
  const options = { brokers: cluster.bootstrapServers, ...connection };
  const queue = new Queue<Data>(name, options);
  t.after(() => queue.close());
  const errors: string[] = [];
  const onError = ({ message }: Error) => errors.push(message);
  return {
    name,
    queue,
    /** The messages of all errors that the workers have reported. */
    errors,
    work: (handler: JobHandler<Data>, more: Partial<WorkerOptions<Data>> = {}) => {
      const worker = new Worker<Data>(name, handler, { ...options, onError, ...more });
      t.after(() => worker.close({ signal: AbortSignal.abort() }));
      return worker;
    },
    deadLetters: (count: number) => cluster.values(deadLetterTopic, { count }),
    until: (what: string, condition: () => boolean) => cluster.waitFor(what, () => Promise.resolve(condition()), 30_000),
  };
}

/** A promise that the test resolves, to hold handlers back. */
export function gate() {
  let open = () => {};
  const opened = new Promise<void>((resolve) => (open = resolve));
  return { opened, open };
}

export function numbers(count: number) {
  return Array.from({ length: count }, (_, i) => i);
}

export function sorted(values: Iterable<number>) {
  return [...values].toSorted((a, b) => a - b);
}
