/** Changes the settings of a queue. The brokers validate all changes before the first is applied. */
import { errorMessageOf } from '@jackdaw/base';
import { deadLetterTopicKey, dedupWindowKey, queueNames } from '@jackdaw/protocol';
import { alterConfigs } from '../admin/configs.ts';
import { findTopic } from '../admin/find-topic.ts';
import type { Cluster } from '../cluster.ts';
import { sleepUnlessAborted } from '../sleep.ts';
import { checkBackoff, expectDone, inspectQueue, isConfig, type QueueResource } from './create-queue.ts';
import { findQueues } from './find-queues.ts';
import { isOptionKey } from './option-conflicts.ts';
import { QueueError, unknownQueue } from './queue-error.ts';
import { checkIdWindow, orderKey, type Difference, type QueueOptions } from './queue-plan.ts';

export interface SettingChange {
  readonly type: QueueResource['type'];
  readonly name: string;
  readonly key: string;
  readonly before: string;
  readonly after: string;
}

/** How long a producer may use a queue's settings after it has requested them. */
export const queueSettingsMaxAgeMs = 10_000;
/** The broker that a producer asks may learn of a change a little later than the one that has confirmed it. */
const metadataLagMs = 1_000;

/**
 * Options that are undefined keep their values. Returns what has changed.
 *
 * The ordering decides how producers partition jobs and compare their ids. After changing it, the call waits until every producer
 * has had to read it again.
 */
export async function updateQueue(
  cluster: Cluster,
  queue: string,
  options: QueueOptions,
  { isDryRun = false } = {},
): Promise<SettingChange[]> {
  const { topic } = queueNames(queue);
  if ((await findTopic(cluster, topic)) === null) throw unknownQueue(queue);
  const { resources } = await inspectQueue(cluster, queue, options);
  if ((await findQueues(cluster, [queue]))[0] !== true) throw unknownQueue(queue);
  const missing = resources.find(
    ({ exists, settings }) => !exists && settings.some(({ key, isRequired }) => isRequired && isOptionKey(key)),
  );
  if (missing !== undefined) {
    throw new QueueError('QUEUE_CONFLICT', `queue "${queue}" lacks the ${missing.type} ${missing.name}; nothing was changed`, {
      hint: `add it with \`jackdaw queue create ${queue}\`, and update the queue again`,
    });
  }
  const changed = resources.filter((resource) => resource.exists && changesOf(resource).length > 0);
  for (const resource of changed) checkChanges(resource, changesOf(resource));
  const apply = async (resource: QueueResource, validateOnly: boolean): Promise<void> => {
    const changes = changesOf(resource).map(({ key, value }) => ({ key, value, operation: 'set' }) as const);
    expectDone(resource, await alterConfigs(cluster, resource, changes, { validateOnly }));
  };
  for (const resource of changed) await apply(resource, true);
  for (const [done, resource] of isDryRun ? [] : changed.entries()) {
    await apply(resource, false).catch((error: unknown) => {
      const hint = 'update the queue again to change the remaining settings';
      throw new QueueError('FAILED', errorMessageOf(error), { hint, isPartial: done > 0, cause: error });
    });
  }
  const changesOrder = changed
    .flatMap(changesOf)
    .some(({ key, actual, value }) => key === orderKey && (actual || 'none') !== value);
  if (changesOrder && !isDryRun)
    await sleepUnlessAborted(cluster.options.platform.scheduler, queueSettingsMaxAgeMs + metadataLagMs, undefined);
  return changed.flatMap((resource) =>
    changesOf(resource).map(({ key, actual: before, value: after }) => ({
      type: resource.type,
      name: resource.name,
      key,
      before,
      after,
    })),
  );
}

/** No option names the dead-letter topic, so an update keeps one that an operator has chosen. */
export function changesOf({ differences, additions }: QueueResource): Difference[] {
  return [...differences, ...additions.map((setting) => ({ ...setting, actual: '' }))].filter(
    ({ key, actual, isRequired }) => isRequired && (key !== deadLetterTopicKey || actual === ''),
  );
}

/** Checks the new settings together with those that stay. */
export function checkChanges(resource: QueueResource, changes: readonly Difference[]): void {
  const layout = changes.find((change) => !isConfig(change));
  if (layout !== undefined) {
    throw new QueueError(
      'USAGE',
      `an update cannot change the ${layout.key} of ${resource.name} from ${layout.actual} to ${layout.value}`,
      {
        hint: 'leave that option out; `jackdaw topic --help` lists the commands that change a topic',
      },
    );
  }
  const settings = new Map([...resource.actual, ...changes.map(({ key, value }) => [key, value] as const)]);
  if (resource.type === 'group') checkBackoff(settings);
  else checkIdWindow(Number(settings.get(dedupWindowKey)), Number(settings.get('retention.ms')));
}
