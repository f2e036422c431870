/**
 * A share group (KIP-932) whose workers join, leave and crash while they hold records. After healing, every record up to the
 * end offsets must be processed. Then the workers leave.
 */
import { alterConfigs, type Cluster } from '@jackdaw/client';
import { configResourceTypes } from '@jackdaw/metadata';
import type { SimClient } from '../node/sim-client.ts';
import { withRetries, pauseOf, pick, singleAttempt, type WorkloadContext } from './context.ts';
import { shareGroup } from './plan.ts';
import { createDeadLetterTopic, deadLetterConfigs, deadLetterTopic, expectDeadLetters } from './dead-letters.ts';
import { ShareBook } from './share-book.ts';
import { ShareOrder } from './share-order.ts';
import { ShareWorker } from './share-worker.ts';

const meanChangeMs = 500;
const pollIntervalMs = 100;
const workerPrefix = 'worker-';
const orderedConfigs = { 'share.delivery.order': 'key', 'share.release.backoff.mode': 'fixed', 'share.release.backoff.ms': '30' };

interface Slot {
  client: SimClient | null;
  worker: ShareWorker | null;
  starts: number;
}

export function startShareGroup(context: WorkloadContext): void {
  const { shareWorkers = 0, deliveryCountLimit = 5, hasDeadLetters = false } = context.plan.workload;
  if (shareWorkers === 0) return;
  const driver = context.newClient('foreman', withRetries);
  const book = new ShareBook(context, deliveryCountLimit);
  const order = context.plan.workload.orderedKeys === undefined ? null : new ShareOrder(context, book);
  const slots = Array.from({ length: shareWorkers }, (): Slot => ({ client: null, worker: null, starts: 0 }));
  context.run(driver, 'lead the share group to its end', async () => {
    const cluster = await context.connect(driver);
    await configure(context, driver, { cluster, deliveryCountLimit });
    const start = (slot: Slot): void => {
      const client = context.newClient(`${workerPrefix}${slots.indexOf(slot) + 1}.${++slot.starts}`, singleAttempt);
      const worker = new ShareWorker(context, client, book, order);
      slot.client = client;
      slot.worker = worker;
      context.run(client, 'work', () => worker.run());
    };
    for (const slot of slots) start(slot);
    while (!context.isDraining) {
      await driver.sleep(pauseOf(driver.prng, meanChangeMs));
      change(driver, pick(driver.prng, slots), start);
    }
    for (const slot of slots) if (slot.worker === null) start(slot);
    while (book.missing().length > 0) {
      if (context.cluster.world.network.isHealed) context.cluster.note('foreman', `missing: ${book.missing().join()}`);
      await driver.sleep(pollIntervalMs);
    }
    for (const { worker } of slots) worker?.endSoon();
    while (context.hasOpen(workerPrefix)) await driver.sleep(pollIntervalMs);
    if (hasDeadLetters) await expectDeadLetters(context, driver, { connection: cluster, book });
    await cluster.close();
  });
}

function change({ prng }: SimClient, slot: Slot, start: (slot: Slot) => void): void {
  const { client, worker } = slot;
  if (client === null || worker === null) return start(slot);
  slot.client = null;
  slot.worker = null;
  if (prng.chance(0.6)) client.process.die('killed');
  else worker.endSoon();
}

/**
 * Sets the share group's config, and waits until every broker has applied it. If a worker started before that, it could skip
 * the records that already exist.
 */
async function configure(
  context: WorkloadContext,
  driver: SimClient,
  { cluster, deliveryCountLimit }: { readonly cluster: Cluster; readonly deliveryCountLimit: number },
): Promise<void> {
  const { hasDeadLetters = false, orderedKeys } = context.plan.workload;
  const configs = {
    'share.auto.offset.reset': 'earliest',
    'share.delivery.count.limit': String(deliveryCountLimit),
    // The default backoffs are longer than a run.
    'share.release.backoff.mode': 'off',
    ...(hasDeadLetters ? deadLetterConfigs : { 'errors.deadletterqueue.topic.name': '' }),
    ...(orderedKeys !== undefined && orderedConfigs),
  };
  const changes = Object.entries(configs).map(([key, value]) => ({ key, operation: 'set' as const, value }));
  const isKnown = (): boolean =>
    context.cluster.running.every(({ services }) => {
      const image = services?.image();
      const isComplete = image?.overridesOf(configResourceTypes.group, shareGroup).size === changes.length;
      return isComplete && (!hasDeadLetters || image.topicByName(deadLetterTopic) !== null);
    });
  while (context.cluster.running.length === 0 || !isKnown()) {
    try {
      if (hasDeadLetters) await createDeadLetterTopic(context, cluster);
      await alterConfigs(cluster, { type: 'group', name: shareGroup }, changes);
    } catch (error) {
      context.recordError(driver.name, error, 'configure the share group');
    }
    await driver.sleep(pollIntervalMs);
  }
}
