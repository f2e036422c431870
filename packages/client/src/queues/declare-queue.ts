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
import { changesOf, checkChanges } from './update-queue.ts';

export interface KeptSetting extends OptionDifference {
  readonly reason: 'superseded' | 'unsafe' | 'unsupported' | 'already-applied';
}

type Declaration = QueueOptions & { readonly revision: number };

/** After losing a race, a caller may read the old revision from a broker whose metadata is behind. */
const maxLostRaces = 20;

/** Returns the declared options that differ from the queue's settings, and were not applied. */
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
  const updates = new Map<QueueResource, Difference[]>();
  for (const resource of resources) {
    const obstacle = isSuperseded ? 'superseded' : obstacleOf(resource, revision);
    const changes: Difference[] = [];
    for (const change of changesOf({ ...resource, additions: [] })) {
      const reason = !isSuperseded && isUnsafe(change) ? 'unsafe' : obstacle;
      const named = optionDifferenceOf(resource.role, change);
      if (reason === null) changes.push(change);
      else if (named !== null) kept.set(named.option, { ...named, reason });
    }
    if (obstacle === null) updates.set(resource, changes);
  }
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

/** Returns why this revision may not change the resource, or null if it may. */
function obstacleOf(resource: QueueResource, revision: number): KeptSetting['reason'] | null {
  if (!resource.settings.some(({ key }) => key === queueRevisionKey)) return 'unsupported';
  return revisionOf(resource) === revision ? 'already-applied' : null;
}

/** Whether the change could delete jobs, free ids early or reorder jobs. */
function isUnsafe(change: Difference): boolean {
  const { key, value, actual } = change;
  const msOf = (text: string): number => (Number(text) === unlimited ? Infinity : Number(text));
  if (key === 'retention.ms' || key === dedupWindowKey) return msOf(value) < msOf(actual);
  return key === orderKey || !isConfig(change) || (key === dedupUntilFinishedKey && value === 'false');
}
