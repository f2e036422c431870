// A service that declares a queue, adds jobs and runs them: service BROKERS QUEUE. queue-alone.sh compiles and runs it in a
// project that has only @jackdaw/queue.
import { deepStrictEqual } from 'node:assert';
import { Queue, RejectJobError, Worker, type Job, type QueueDifference, type WorkerOptions } from '@jackdaw/queue';

interface Image {
  readonly url: string;
}

/** Fails to compile if TypeScript did not find the package's types, because `keyof any` then includes every name. */
export const hasTypes: 'broker' extends keyof WorkerOptions ? false : true = true;

async function serve(brokers: string, name: string): Promise<void> {
  const queue = new Queue<Image>(name, { brokers });
  const differences: QueueDifference[] = await queue.declare({ revision: 1, attempts: 3 });
  const addCat = (): Promise<boolean> => queue.addIfNew({ url: 'cat.png' }, { jobId: 'cat' });
  deepStrictEqual([differences, await addCat(), await addCat()], [[], true, false]);
  await queue.add({ url: 'dog.png' }, { delay: 10 });
  const invalidId = await queue.add({ url: '' });

  const resized: string[] = [];
  const resize = ({ data }: Job<Image>): void => {
    if (data.url === '') throw new RejectJobError('the job has no URL');
    resized.push(data.url);
  };
  const worker = new Worker<Image>(name, resize, { brokers, onError: () => undefined });
  const isDone = async (): Promise<boolean> => (await queue.getJob(invalidId))?.state === 'dead' && resized.length === 2;
  while (!(await isDone())) await new Promise((resolve) => setTimeout(resolve, 50));
  await Promise.all([worker.close(), queue.close()]);
  deepStrictEqual(resized, ['cat.png', 'dog.png']);
  console.log('done');
}

const [brokers = '', name = ''] = process.argv.slice(2);
void serve(brokers, name);
