/** Chooses the configs of restored topics: their own, the defaults that they inherited, and those for the time of the restore. */
import { previewTopicConfigs } from '@jackdaw/client';
import {
  configResourceTypes,
  ConfigView,
  effectiveTopicConfigText,
  protectedKey,
  restoreIncompleteKey,
  scheduledTopicOf,
  storedNameOf,
  topicConfigKeys,
  withChanges,
} from '@jackdaw/metadata';
import { promotedFromKey, queueRevisionKey, queueRoleKey } from '@jackdaw/protocol';
import { UsageError } from '../../failure.ts';
import type { PlannedTopic, RestorePlan } from './restore-plan.ts';

/** The configs that refer to the original's replicas, or that only brokers can set. */
const droppedKeys = /^jackdaw\.(?:restore|audit)\.|\.throttled\.replicas$/;
/** With these configs, a copy would deliver its records a second time, or hide them. */
const deliveryKeys = /^jackdaw\.(?:schedule|retry|delivery)\./;
/**
 * The config keys that are set only after the records have been restored. They could reject old records or change their
 * timestamps, or they depend on the final retention.
 */
const deferredKeys = /^confluent\.|^message\.timestamp\.|^remote\.log\.copy\.disable$/;
const never = '9223372036854775807';

const whileRestoring: ReadonlyMap<string, string> = new Map([
  [restoreIncompleteKey, 'true'],
  ['cleanup.policy', 'delete'],
  ['retention.ms', '-1'],
  ['retention.bytes', '-1'],
  ['max.message.bytes', '2147483647'],
  ['message.timestamp.type', 'CreateTime'],
  ['message.timestamp.before.max.ms', never],
  ['message.timestamp.after.max.ms', never],
]);

/** The inherited configs that keep more records with a higher value. -1 is unlimited. */
const retentionLimits = ['retention.ms', 'retention.bytes', 'delete.retention.ms', 'min.compaction.lag.ms'];

export function planConfigs({ point, out, isCopy, givenConfigs, topics, obstacles }: RestorePlan): void {
  for (const topic of topics) {
    const { name, overrides, configs } = topic;
    const given = topic === topics[0] ? givenConfigs : new Map<string, string>();
    const dropped = [...overrides.keys()].filter(
      (key) => (droppedKeys.test(key) || (isCopy && deliveryKeys.test(key))) && !given.has(key),
    );
    // A copy has no workers, so as a queue it would keep its records forever. The other config refers to the original's offsets.
    const marks = isCopy ? [promotedFromKey, queueRoleKey, queueRevisionKey] : [promotedFromKey];
    for (const [key, value] of overrides) if (!dropped.includes(key) && !marks.includes(key)) configs.set(key, value);
    const delivers = !isCopy && scheduledTopicOf(overrides) !== null;
    for (const [key, value] of given) configs.set(key, value);
    if (delivers !== (scheduledTopicOf(configs) !== null)) {
      const hint = 'restore the topic under its own name for its pending records, or with --as for all of its records';
      throw new UsageError('--topic-config cannot turn scheduling on or off', hint);
    }
    if (dropped.length > 0)
      out.warn(`${isCopy ? 'the copy' : `topic ${name}`} does not get these configs: ${dropped.join(', ')}`);
    if ((delivers || configs.has(queueRoleKey)) && point.image.mirrors.copyOf(name) !== null) {
      obstacles.push({
        code: 'was-mirrored',
        message: `topic ${name} was a mirror's read-only copy, so its source may deliver the same records or run the same jobs`,
        remedy: 'let the mirror copy the topic again, or restore it under another name with --as',
      });
    }
  }
}

/** Sets the retention that a topic inherited as its own, where the cluster's defaults would now keep less. */
export function planInheritedRetention(plan: RestorePlan): Promise<void> {
  const amountOf = (text: string): number => (Number(text) < 0 ? Infinity : Number(text));
  return pinInherited(plan, ['cleanup.policy', ...retentionLimits], (key, former, current) => {
    if (current === undefined) return true;
    return key === 'cleanup.policy' ? policyOf(former) !== policyOf(current) : amountOf(former) > amountOf(current);
  });
}

export function planProtection(plan: RestorePlan): Promise<void> {
  return pinInherited(plan, [protectedKey], (_key, former, current) => former === 'true' && current !== 'true');
}

/** `current` is undefined if the user may not read it. */
type IsNeeded = (key: string, former: string, current: string | undefined) => boolean;

async function pinInherited({ point, cluster, out, topics }: RestorePlan, keys: readonly string[], isNeeded: IsNeeded) {
  const defaults = point.image.overridesOf(configResourceTypes.broker, '');
  const view = new ConfigView(new Map());
  view.replaceDynamic({ dynamicBroker: new Map(), dynamicDefault: defaults });
  // A point has the dynamic defaults and the remembered settings, but not the other lines of the brokers' config files.
  const isKnown = (key: string): boolean =>
    topicConfigKeys.get(key)?.synonyms.some(({ name }) => defaults.has(name) || defaults.has(storedNameOf(name))) === true;
  for (const { name, configs } of topics) {
    const current = await previewTopicConfigs(cluster, { name, partitions: 1 });
    for (const key of keys) {
      const former = configs.has(key) || !isKnown(key) ? null : effectiveTopicConfigText(key, new Map(), view);
      if (former === null || !isNeeded(key, former, current?.get(key))) continue;
      configs.set(key, former);
      out.note(`topic ${name} gets ${key}=${former}, which was the cluster's default at the restore point`);
    }
  }
}

function policyOf(text: string): string {
  return ['compact', 'delete'].filter((policy) => text.includes(policy)).join();
}

/** Returns the configs that the topic has until its restore is complete. */
export function configsWhileRestoring({ configs, temporaryConfigs }: PlannedTopic): Map<string, string> {
  const kept = [...configs].filter(([key]) => !deferredKeys.test(key) && !droppedKeys.test(key));
  return withChanges(new Map([...kept, ...whileRestoring]), temporaryConfigs);
}
