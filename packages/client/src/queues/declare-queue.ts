/**
 * Creates a queue, or brings it in line with a service's declaration, while several releases of that service run side by side.
 *
 * Each of the queue's topics and its group stores the revision that was last applied to it, and only a higher one changes it. The
 * revision is written in the same request as the settings, and the controller rejects a lower one, or one that shortens a
 * retention. So concurrent declarations end with the highest, and an interrupted one is completed by the next call.
 */
import { errorMessageOf } from '@jackdaw/base';
import { deadLetterTopicKey, dedupUntilFinishedKey, dedupWindowKey, queueRevisionKey } from '@jackdaw/protocol';
import { alterConfigs } from '../admin/configs.ts';
import type { Cluster } from '../cluster.ts';
import { sleepUnlessAborted } from '../sleep.ts';
import { createQueue, expectDone, isConfig, type QueueResource } from './create-queue.ts';
import { isOptionKey, optionDifferenceOf, type OptionDifference } from './option-conflicts.ts';
import { orderKey, unlimited, type Difference, type QueueOptions, type Setting } from './queue-plan.ts';
import { QueueError } from './queue-error.ts';
import { changesOf, checkChanges } from './update-queue.ts';

export interface KeptSetting extends OptionDifference {
  readonly reason: 'superseded' | 'unsafe' | 'already-applied';
}

type Declaration = QueueOptions & { readonly revision: number };

/** After losing a race, a caller may read the old revision from a broker whose metadata is behind. */
const maxLostRaces = 20;

/** Applies a new revision in full, or throws. For any other, returns the options that differ from the queue's settings. */
export async function declareQueue(cluster: Cluster, name: string, declaration: Declaration): Promise<KeptSetting[]> {
  for (let lostRaces = 0; ; lostRaces++) {
    try {
      return await declareOnce(cluster, name, declaration);
    } catch (error) {
      if (!errorMessageOf(error).includes(`${queueRevisionKey} cannot be `) || lostRaces === maxLostRaces) throw error;
      await sleepUnlessAborted(cluster.options.platform.scheduler, cluster.backoffMs(lostRaces), undefined);
    }
  }
}

async function declareOnce(cluster: Cluster, name: string, declaration: Declaration): Promise<KeptSetting[]> {
  const { revision } = declaration;
  // Like an update, a declaration keeps a dead-letter topic that an operator has chosen.
  const allows = ({ key, actual }: Difference): boolean => isOptionKey(key) || (key === deadLetterTopicKey && actual !== '');
  const { resources } = await createQueue(cluster, name, declaration, { namesOptions: true, allows });
  const isSuperseded = resources.some((resource) => revisionOf(resource) > revision);
  const kept = new Map<string, KeptSetting>();
  const refused = new Map<string, OptionDifference>();
  const isJackdaw = resources.every(({ settings }) => settings.some(({ key }) => key === queueRevisionKey));
  const updates = new Map<QueueResource, Difference[]>();
  for (const resource of resources) {
    const isNew = !isSuperseded && revisionOf(resource) !== revision;
    const changes = changesOf({ ...resource, additions: [] });
    for (const change of changes) {
      const named = optionDifferenceOf(resource.role, change);
      if (named === null) continue;
      const reason = isSuperseded ? 'superseded' : isUnsafe(change) ? 'unsafe' : 'already-applied';
      if (!isNew) kept.set(named.option, { ...named, reason });
      else if (!isJackdaw || reason === 'unsafe') refused.set(named.option, named);
    }
    if (isNew && isJackdaw)
      updates.set(
        resource,
        changes.filter((change) => !isUnsafe(change)),
      );
  }
  if (refused.size > 0) throw refusalOf(name, [...refused.values()], isJackdaw);
  await applyAll(cluster, updates, revision);
  return [...kept.values()];
}

/** Has the brokers validate all changes before the first is applied. */
async function applyAll(cluster: Cluster, updates: ReadonlyMap<QueueResource, Difference[]>, revision: number): Promise<void> {
  for (const [resource, changes] of updates) if (changes.length > 0) checkChanges(resource, changes);
  for (const validateOnly of [true, false]) {
    for (const [resource, changes] of updates) {
      const settings = [...changes, ...settingsToRestate(resource), { key: queueRevisionKey, value: String(revision) }];
      const operations = settings.map(({ key, value }) => ({ key, value, operation: 'set' }) as const);
      expectDone(resource, await alterConfigs(cluster, resource, operations, { validateOnly }));
    }
  }
}

/**
 * Returns the declared settings that already have their value. They are written too, because a lower revision may change them
 * after they were read. That is left out for the topics' settings and the ordering, where undoing such a change would be unsafe.
 */
function settingsToRestate({ type, settings, differences }: QueueResource): Setting[] {
  if (type !== 'group') return [];
  const matching = settings.filter(({ key }) => !differences.some((difference) => difference.key === key));
  return matching.filter(({ key, isRequired }) => isRequired && isOptionKey(key) && key !== orderKey);
}

function revisionOf({ actual }: QueueResource): number {
  return Number(actual.get(queueRevisionKey) ?? 0);
}

function refusalOf(queue: string, differences: readonly OptionDifference[], isJackdaw: boolean): QueueError {
  const changes = differences.map(({ option, actual, declared }) => `${option} from ${actual} to ${declared}`).join(', ');
  const problem = `a declaration cannot change ${changes}, so no setting of queue "${queue}" was changed`;
  if (!isJackdaw) return new QueueError('UNSUPPORTED', `on Apache Kafka, ${problem}`, { hint: 'use queue.update(options)' });
  return new QueueError('QUEUE_CONFLICT', problem, {
    hint: 'declare the current values, or first make the change with `jackdaw queue update` or the `jackdaw topic` commands',
  });
}

/** Whether the change could delete jobs, free ids early or reorder jobs. */
export function isUnsafe(change: Difference): boolean {
  const { key, value, actual } = change;
  const msOf = (text: string): number => (Number(text) === unlimited ? Infinity : Number(text));
  if (key === 'retention.ms' || key === dedupWindowKey) return msOf(value) < msOf(actual);
  return key === orderKey || !isConfig(change) || (key === dedupUntilFinishedKey && value === 'false');
}
