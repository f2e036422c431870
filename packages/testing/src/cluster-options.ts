/**
 * The test cluster's defaults and option validation. Options are checked at run time, because JavaScript callers have no type
 * checks.
 */
import type { Broker } from '@jackdaw/broker';
import type { ClusterBroker as AnyClusterBroker, ClusterOptions, TopicOptions } from './api.ts';

export type { ClusterOptions, TopicOptions } from './api.ts';

export interface ClusterBroker extends AnyClusterBroker {
  readonly broker: Broker | null;
}

/** Broker settings that make a test cluster fast. All of them can be overridden. */
export const testDefaults: Readonly<Record<string, string>> = {
  'controller.quorum.election.timeout.ms': '200',
  'broker.heartbeat.interval.ms': '300',
  'broker.session.timeout.ms': '3000',
  'group.initial.rebalance.delay.ms': '0',
  'group.min.session.timeout.ms': '100',
  'group.share.assignment.interval.ms': '0',
  'offsets.topic.num.partitions': '4',
  'share.coordinator.state.topic.num.partitions': '4',
  'admin.port': '-1',
};

const optionNames: readonly (keyof ClusterOptions)[] = ['brokers', 'topics', 'directory', 'config', 'secure', 'log'];
const topicOptionNames: readonly (keyof TopicOptions)[] = ['partitions', 'replicationFactor', 'configs'];
const logLevels: readonly unknown[] = ['silent', 'warn', 'info', 'debug'];
const sizes: readonly unknown[] = [1, 3, 5];

/** Validates the options. Throws a TypeError or RangeError that lists the valid choices. */
export function expectOptions(options: ClusterOptions): void {
  expectNames('startCluster', options, optionNames);
  const { brokers = 1, log = 'silent', topics = {} } = options;
  if (!sizes.includes(brokers)) throw new RangeError(`brokers must be 1, 3 or 5, not ${String(brokers)}`);
  if (!logLevels.includes(log)) throw new RangeError(`log must be one of ${logLevels.join(', ')}, not ${String(log)}`);
  for (const [name, topic] of topicsOf(topics)) expectNames(`topic ${name}`, topic, topicOptionNames);
}

const storageKeys = ['jackdaw.durability', 'log.dirs', 'log.dir', 'metadata.log.dir'];

/** Whether the caller chose the durability, or a directory in which the data outlives the cluster. */
export function needsRealSyncs({ directory, config = {} }: ClusterOptions): boolean {
  return directory !== undefined || storageKeys.some((key) => key in config);
}

export function topicsOf(topics: NonNullable<ClusterOptions['topics']>): [name: string, options: TopicOptions][] {
  return isList(topics) ? topics.map((name) => [name, {}]) : Object.entries(topics);
}

function isList(topics: NonNullable<ClusterOptions['topics']>): topics is readonly string[] {
  return Array.isArray(topics);
}

export function expectNames(of: string, given: object, known: readonly string[]): void {
  const unknown = Object.keys(given).find((name) => !known.includes(name));
  if (unknown !== undefined) throw new TypeError(`${of} has no option ${unknown}; the options are ${known.join(', ')}`);
}
