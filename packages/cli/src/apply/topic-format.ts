/** The `topics` section of a file. */
import { canonicalConfigText, invalidTopicName, parseConfigValue, topicConfigKeys, type ConfigKey } from '@jackdaw/metadata';
import { UsageError } from '../failure.ts';
import { plainValue } from '../input/config-values.ts';
import type { Location } from './problems.ts';
import { converted, integer, KeyError, map, name, oneOrMore, scalar, type Located, type Shape } from './shapes.ts';

export interface DeclaredTopic extends Located {
  readonly name: string;
  readonly partitions: number | undefined;
  readonly replicationFactor: number | undefined;
  /** The values as the brokers expect them, without units. */
  readonly configs: ReadonlyMap<string, string>;
  readonly configLocations: ReadonlyMap<string, Location>;
}

/** The topic configs that the brokers, a mirror, a restore or a reassignment maintain. */
const managedKeys = /^(?:mirror\.|jackdaw\.(?:audit|promoted|queue|restore)\.)|\.replication\.throttled\.replicas$/;
/** The configs of Confluent's brokers, and those that Kafka 4.0 removed. Only the brokers can validate them. */
const foreignKeys = /^(?:confluent\.|message\.(?:format\.version|downconversion\.enable|timestamp\.difference\.max\.ms)$)/;

export function isManagedConfig(key: string): boolean {
  return managedKeys.test(key);
}

export function isDeclarableConfig(key: string): boolean {
  return (topicConfigKeys.has(key) || foreignKeys.test(key)) && !isManagedConfig(key);
}

/** Whether two texts mean the same value, such as `0.50` and `0.5`. */
export function isSameConfig(name: string, a: string, b: string): boolean {
  const key = topicConfigKeys.get(name);
  if (key === undefined) return a.trim() === b.trim();
  return key.type === 'double' ? Number(a) === Number(b) : canonicalConfigText(key, a) === canonicalConfigText(key, b);
}

export const layoutFields = {
  partitions: integer('The number of partitions, which can only grow. The default is num.partitions.', { min: 1, max: 200_000 }),
  'replication-factor': integer('The number of replicas. Omit it to let the cluster choose.', { min: 1, max: 32_767 }),
};

const anyScalar = ['string', 'number', 'boolean'];

const configs = map(
  {
    description: 'Topic configs. Durations and sizes may have units, such as 7d and 10GiB.',
    others: { pattern: foreignKeys, shape: scalar({ type: anyScalar }, (text, key) => plainValue(key, text)) },
  },
  Object.fromEntries(
    [...topicConfigKeys.values()].filter((key) => !isManagedConfig(key.name)).map((key) => [key.name, configShape(key)]),
  ),
);

export const topicShape: Shape<DeclaredTopic> = converted(
  map({ description: 'A topic.', required: ['name'] }, { name: name('The name of the topic.'), ...layoutFields, configs }),
  (topic) => {
    const invalid = invalidTopicName(topic.name);
    if (invalid !== null) throw new KeyError(topic, 'name', { message: invalid });
    const configLocations = topic.configs?.keys ?? new Map<string, Location>();
    return {
      at: topic.at,
      keys: topic.keys,
      name: topic.name,
      partitions: topic.partitions,
      replicationFactor: topic['replication-factor'],
      configs: new Map(configLocations.keys().map((key) => [key, topic.configs?.[key] ?? ''])),
      configLocations,
    };
  },
);

/** Checks only the value's type. Its range is left to the brokers, because Kafka's can differ. */
function configShape(key: ConfigKey): Shape<string> {
  const parse = (text: string): string => {
    const value = plainValue(key.name, text.trim());
    const parsed = parseConfigValue({ ...key, rule: null }, value);
    if (!parsed.ok) throw new UsageError(parsed.error);
    return canonicalConfigText(key, value);
  };
  const schema = { description: key.doc, type: key.type === 'boolean' ? 'boolean' : ['string', 'number'] };
  if (key.type !== 'list') return scalar(schema, parse);
  return converted(oneOrMore(scalar(schema, String)), (items) => parse(items.join(',')));
}
