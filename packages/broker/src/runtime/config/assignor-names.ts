/**
 * Resolves the entries of `group.consumer.assignors`, which are short names or the class names of Kafka's built-in assignors.
 */
import { defaultConsumerGroupConfig } from '@jackdaw/coordinator';

const classes: ReadonlyMap<string, string> = new Map([
  ['org.apache.kafka.coordinator.group.assignor.UniformAssignor', 'uniform'],
  ['org.apache.kafka.coordinator.group.assignor.RangeAssignor', 'range'],
]);

/** Returns the supported assignors in list order, or the default list if none of the names is supported. */
export function knownAssignors(names: readonly string[]): readonly string[] {
  const known = names.map((name) => classes.get(name) ?? name).filter(isKnown);
  return known.length === 0 ? defaultConsumerGroupConfig.assignors : known;
}

export function unknownAssignors(names: readonly string[]): readonly string[] {
  return names.filter((name) => !isKnown(classes.get(name) ?? name));
}

function isKnown(name: string): boolean {
  return defaultConsumerGroupConfig.assignors.includes(name);
}
