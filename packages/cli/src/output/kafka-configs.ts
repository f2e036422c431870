/**
 * Formats configs and SCRAM credentials like kafka-configs.
 */
import type { ConfigEntry, ConfigResource, ConfigSource, User } from '@jackdaw/client';

const sourceNames: ReadonlyMap<ConfigSource, string> = new Map([
  ['topic', 'DYNAMIC_TOPIC_CONFIG'],
  ['group', 'DYNAMIC_GROUP_CONFIG'],
  ['client-metrics', 'DYNAMIC_CLIENT_METRICS_CONFIG'],
  ['logger', 'DYNAMIC_BROKER_LOGGER_CONFIG'],
  ['dynamic-broker', 'DYNAMIC_BROKER_CONFIG'],
  ['dynamic-default', 'DYNAMIC_DEFAULT_BROKER_CONFIG'],
  ['static', 'STATIC_BROKER_CONFIG'],
  ['default', 'DEFAULT_CONFIG'],
]);

export function kafkaConfigLines({ type, name }: ConfigResource, entries: readonly ConfigEntry[], isAll: boolean): string[] {
  const heading =
    name === ''
      ? `Default configs for ${type}s in the cluster are:`
      : `${isAll ? 'All' : 'Dynamic'} configs for ${kafkaSingular(type)} ${name} are:`;
  return [heading, ...entries.map(entryLine)];
}

/** `type` is a resource type, or `user`, `client` or `ip`. An empty name stands for the default entity. */
export function kafkaAlteredLine(type: string, name: string): string {
  return name === ''
    ? `Completed updating default config for ${type}s in the cluster.`
    : `Completed updating config for ${kafkaSingular(type)} ${name}.`;
}

export function kafkaSingular(type: string): string {
  return type === 'client-metrics' ? 'client-metric' : type;
}

export function kafkaCredentialsLine({ name, mechanisms }: User): string {
  const texts = Object.entries(mechanisms).map(([mechanism, iterations]) => `${mechanism}=iterations=${iterations}`);
  return `SCRAM credential configs for user-principal '${name}' are ${texts.join(', ')}`;
}

function entryLine({ name, value, isSensitive, synonyms }: ConfigEntry): string {
  const texts = synonyms.map((one) => `${sourceNames.get(one.source) ?? 'UNKNOWN'}:${one.name}=${one.value ?? 'null'}`);
  return `  ${name}=${value ?? 'null'} sensitive=${isSensitive} synonyms={${texts.join(', ')}}`;
}
