/**
 * The configs that the topics of brokers and queues need. Without its override, a topic would inherit the brokers' default, which
 * usually deletes records after seven days. The audit topic is not listed, because clients cannot change it at all.
 */
import {
  configResourceTypes,
  coordinatorTopicNamed,
  deadLetterEnableKey,
  isDefaultDeadLetterTopic,
  queueOfTopic,
  restoreIncompleteKey,
  type MetadataImage,
} from '@jackdaw/metadata';
import { dedupUntilFinishedKey, dedupWindowKey, redriveLogOf, schemasTopic } from '@jackdaw/protocol';
import { isDeadLetterTopic } from '../../features/delivery/dead-letter-target.ts';
import { defaultDeadLetterConfigs } from '../../features/share/default-dead-letter-topic.ts';

export interface NeededConfigs {
  /** What the topic holds, for error messages. */
  readonly contents: string;
  /** The overrides that cannot be removed. */
  readonly keys: readonly string[];
  /** The values that cannot be changed either. */
  readonly fixed: Readonly<Record<string, string>>;
}

const compacted = { 'cleanup.policy': 'compact' };

const queueKeys = [
  'cleanup.policy',
  'retention.ms',
  'retention.bytes',
  'max.message.bytes',
  deadLetterEnableKey,
  dedupWindowKey,
  dedupUntilFinishedKey,
  'jackdaw.schedule.enable',
  'jackdaw.schedule.dead.letter.topic',
];

/** Returns null for an ordinary topic. */
export function neededConfigsOf(image: MetadataImage, topic: string): NeededConfigs | null {
  // A restore ends by replacing its temporary configs with those of the backup.
  if (image.overridesOf(configResourceTypes.topic, topic).has(restoreIncompleteKey)) return null;
  const coordinatorTopic = coordinatorTopicNamed(topic);
  if (coordinatorTopic !== undefined) return fixedConfigs("the coordinators' state", coordinatorTopic.cleanup);
  if (topic === schemasTopic) return fixedConfigs("the registry's schemas", compacted);
  if (isDefaultDeadLetterTopic(image, topic))
    return { contents: 'the dead letters of share groups', keys: Object.keys(defaultDeadLetterConfigs), fixed: {} };
  const deadLetterTopic = deadLetterTopicOfLog(topic);
  if (deadLetterTopic !== null && isDeadLetterTopic(deadLetterTopic, image))
    return fixedConfigs(`the list of records that have been redriven from ${deadLetterTopic}`, compacted);
  const queue = queueOfTopic(image, topic);
  return queue === null ? null : { contents: `records of queue ${queue}`, keys: queueKeys, fixed: {} };
}

/** Returns why the changes are rejected, as a text that follows the topic's name, or null. A change to null is a removal. */
export function checkNeededConfigs(
  { contents, keys, fixed }: NeededConfigs,
  overrides: ReadonlyMap<string, string>,
  changes: ReadonlyMap<string, string | null>,
): string | null {
  const removed = keys.filter((key) => overrides.has(key) && changes.get(key) === null);
  if (removed.length > 0) {
    const values = removed.map((key) => `${key}=${overrides.get(key)}`).join(', ');
    const remedy =
      'You can set them to other values. If your client sends AlterConfigs, which removes every config that it leaves out, ' +
      'include them in the request.';
    return `holds ${contents}, so these configs cannot be removed: ${values}. ${remedy}`;
  }
  for (const [key, value] of Object.entries(fixed)) {
    const isChanged = overrides.get(key)?.trim() === value && (changes.get(key) ?? value).trim() !== value;
    if (isChanged) return `holds ${contents}, so its ${key} must stay ${value}.`;
  }
  return null;
}

/** Returns the dead-letter topic whose redrive log would have this name, or null. */
export function deadLetterTopicOfLog(topic: string): string | null {
  const suffix = redriveLogOf('');
  return topic.endsWith(suffix) ? topic.slice(0, -suffix.length) : null;
}

function fixedConfigs(contents: string, fixed: NeededConfigs['fixed']): NeededConfigs {
  return { contents, keys: Object.keys(fixed), fixed };
}
