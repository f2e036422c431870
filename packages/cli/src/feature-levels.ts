/** Finds the feature levels that a cluster can be raised to, and says what each would bring. */
import { describeFeatures, type Cluster } from '@jackdaw/client';

export interface RaisableFeature {
  readonly name: string;
  readonly level: number;
  /** The highest level that all live brokers support. */
  readonly maxLevel: number;
}

/** For each feature, what its levels bring, as the end of "… would". */
const benefits: ReadonlyMap<string, ReadonlyMap<number, string>> = new Map([
  [
    'jackdaw.version',
    new Map([
      [7, 'allow a rolling upgrade from 0.8.0'],
      [8, 'make min.insync.replicas 2 by default, and keep deleted keys deleted when a broker returns after a long absence'],
    ]),
  ],
  ['kraft.version', new Map([[1, 'allow a lost voter to be replaced at runtime']])],
  ['eligible.leader.replicas.version', new Map([[1, 'keep acknowledged records when the last in-sync replica crashes']])],
  ['transaction.version', new Map([[2, 'keep late writes from joining the wrong transaction']])],
  ['group.version', new Map([[1, 'enable group.protocol=consumer']])],
  [
    'share.version',
    new Map([
      [1, 'enable share groups'],
      [2, 'enable dead-letter topics'],
    ]),
  ],
  ['streams.version', new Map([[1, 'enable streams groups']])],
]);

/** Returns none for Apache Kafka, whose highest levels may be unstable. Rejects if a live broker does not respond. */
export async function findRaisableFeatures(cluster: Cluster): Promise<RaisableFeature[]> {
  const { features } = await describeFeatures(cluster);
  if (!features.some(({ name }) => name === 'jackdaw.version')) return [];
  return features
    .filter(({ level, maxSupported }) => level < maxSupported)
    .map(({ name, level, maxSupported }) => ({ name, level, maxLevel: maxSupported }));
}

export function raisableFeatureText({ name, level, maxLevel }: RaisableFeature): string {
  const gained = [...(benefits.get(name) ?? [])].filter(([since]) => since > level && since <= maxLevel).map(([, text]) => text);
  const raise = `${name} can be raised from ${level} to ${maxLevel}`;
  return gained.length === 0 ? raise : `${raise}, which would ${gained.join(' and ')}`;
}
