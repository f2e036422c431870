/**
 * Draws the brokers' defaults for topic configs, for the simulator and for the fault tests with real brokers.
 *
 * A broker opens its logs before it knows their topics' configs, and its internal topics must not inherit a default that deletes
 * their records. Such bugs show only if the defaults differ from a topic's own configs.
 */
import { Prng } from '@jackdaw/base';

type Configs = Readonly<Record<string, string>>;

/** Each row has a broker config, the probability that it is set, and its possible values. */
const defaults: readonly (readonly [key: string, chance: number, values: readonly string[]])[] = [
  ['log.cleanup.policy', 0.4, ['compact', 'compact,delete']],
  ['log.retention.ms', 0.25, ['-1', '1', '1000']],
  ['log.retention.bytes', 0.2, ['0', '1000']],
  ['log.segment.bytes', 0.2, ['1048576', '4194304']],
  ['log.roll.jitter.ms', 0.15, ['100', '60000']],
  ['log.flush.interval.ms', 0.15, ['0', '50', '1000']],
  ['log.cleaner.max.compaction.lag.ms', 0.15, ['500', '60000']],
];

/** The topic config that cancels each default which removes records. */
const overrides: readonly (readonly [brokerKey: string, topicKey: string, value: string])[] = [
  ['log.cleanup.policy', 'cleanup.policy', 'delete'],
  ['log.retention.ms', 'retention.ms', '-1'],
  ['log.retention.bytes', 'retention.bytes', '-1'],
];

/** Uses a generator of its own, so that a change to the table leaves the rest of a seed's run as it is. */
export function drawTopicDefaults(seed: number): Configs {
  const prng = new Prng(seed ^ 0x64666c74);
  const drawn = defaults.filter(([, chance]) => prng.chance(chance));
  return Object.fromEntries(drawn.map(([key, , values]) => [key, values[prng.below(values.length)] as string]));
}

/** Returns the configs of a topic whose records are checked. It overrides the broker settings that would remove them. */
export function keepingRecords(settings: Configs, configs: Configs = {}): Configs {
  const needed = overrides.filter(([brokerKey]) => brokerKey in settings);
  return { ...Object.fromEntries(needed.map(([, topicKey, value]) => [topicKey, value])), ...configs };
}
