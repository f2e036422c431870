/** Chooses the configs of a topic that `jackdaw restore --topic` creates: those while it is filled, and those afterwards. */
import { restoreIncompleteKey } from '@jackdaw/metadata';

export interface RestoredConfigs {
  readonly during: ReadonlyMap<string, string>;
  readonly after: ReadonlyMap<string, string>;
  /** The keys of the original that the copy does not get. */
  readonly dropped: readonly string[];
}

/**
 * The config keys that a restored copy of a topic does not inherit. With the scheduling configs, it would deliver its records
 * again. The delay and throttle configs refer to the original's offsets and replicas.
 */
const droppedKeys = /^jackdaw\.(?:schedule|retry|delivery|restore)\.|\.throttled\.replicas$/;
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

export function restoredConfigsOf(original: ReadonlyMap<string, string>, given: ReadonlyMap<string, string>): RestoredConfigs {
  const dropped = [...original.keys()].filter((key) => droppedKeys.test(key) && !given.has(key));
  const after = new Map([...original, ...given].filter(([key]) => !dropped.includes(key)));
  const kept = [...after].filter(([key]) => !deferredKeys.test(key) && !droppedKeys.test(key));
  return { during: new Map([...kept, ...whileRestoring]), after, dropped };
}
