/**
 * Recognizes client libraries on the wire.
 *
 * Most libraries send their name in an ApiVersions request on every connection (KIP-511). kafkajs and @platformatic/kafka send
 * that request on their first connection only, and kafkajs in a version without a name. They are therefore recognized by that
 * omission together with the version of the request at hand.
 */
import { ApiKey } from '@jackdaw/protocol';
import type { Connection } from '../net/connection.ts';

export type ClientTraits = Pick<Connection, 'clientSoftware' | 'apiVersionsVersion'>;

/** Matches the software name or version of librdkafka and of the clients that wrap it. */
const librdkafkaPattern = /rdkafka|^confluent-kafka/i;
const dotnetPattern = /^confluent-kafka-dotnet /i;

/** The newest versions that kafkajs 1.15 to 2.2 know, and therefore send. */
const kafkajsVersions: ReadonlyMap<number, number> = new Map([
  [ApiKey.ApiVersions, 2],
  [ApiKey.Fetch, 11],
  [ApiKey.Metadata, 6],
  [ApiKey.OffsetCommit, 5],
  [ApiKey.JoinGroup, 5],
  [ApiKey.SyncGroup, 3],
]);

/** The versions that @platformatic/kafka 2.15 sends. */
const platformaticVersions: ReadonlyMap<number, number> = new Map([
  [ApiKey.Fetch, 17],
  [ApiKey.Metadata, 12],
]);

export function isLibrdkafka({ clientSoftware }: Pick<Connection, 'clientSoftware'>): boolean {
  return librdkafkaPattern.test(clientSoftware);
}

export function isDotnet({ clientSoftware }: Pick<Connection, 'clientSoftware'>): boolean {
  return dotnetPattern.test(clientSoftware);
}

export function isSarama({ clientSoftware }: Pick<Connection, 'clientSoftware'>): boolean {
  return clientSoftware.startsWith('sarama ');
}

export function isKafkajs({ apiVersionsVersion }: ClientTraits, apiKey: number, version: number): boolean {
  if (version !== kafkajsVersions.get(apiKey)) return false;
  // kafkajs fetches on separate connections, which never carry ApiVersions.
  return (
    apiVersionsVersion === null || (apiKey !== ApiKey.Fetch && apiVersionsVersion === kafkajsVersions.get(ApiKey.ApiVersions))
  );
}

/** kafka-go's reader sends ApiVersions v0 on each connection. Other clients that stop at Fetch v10 send a newer one, or none. */
export function isKafkaGoFetch({ apiVersionsVersion }: ClientTraits, version: number): boolean {
  return apiVersionsVersion === 0 && version === 10;
}

export function isPlatformatic({ clientSoftware, apiVersionsVersion }: ClientTraits, apiKey: number, version: number): boolean {
  if (apiVersionsVersion === null) return version === platformaticVersions.get(apiKey);
  return clientSoftware.startsWith('platformatic-kafka ');
}

/**
 * Whether the client uses librdkafka 2.5.0, which aborts the application if a telemetry subscription matches none of its metrics
 * (librdkafka#4826, fixed in 2.5.3). Most wrappers append librdkafka's version to their own. The others share the library's
 * version number, except that the .NET client released 2.5.1 and 2.5.2 on top of 2.5.0.
 */
export function abortsWithoutMatchingMetrics(name: string | null, version: string | null): boolean {
  if (name === null || version === null) return false;
  const library = version.split(/rdkafka-/i)[1] ?? (librdkafkaPattern.test(name) ? version : '');
  return /^v?2\.5\.[0-2](?!\d)/.test(library);
}
