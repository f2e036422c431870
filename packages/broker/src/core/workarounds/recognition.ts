/**
 * Recognizes client libraries on the wire.
 *
 * Most libraries send their name in an ApiVersions request on every connection (KIP-511). kafkajs and @platformatic/kafka send
 * that request on their first connection only, and kafkajs in a version without a name. They are therefore recognized by that
 * omission together with the version of the request at hand. Correlation ids tell them from the libraries that look the same.
 *
 * recognition.test.ts checks these rules against requests that were recorded from each library.
 */
import {
  ApiKey,
  batchBaseSequence,
  batchHeaderBytes,
  batchProducerEpoch,
  batchProducerId,
  type ProduceRequest,
  type RequestHeader,
} from '@jackdaw/protocol';
import type { Connection } from '../net/connection.ts';

export type ClientTraits = Pick<
  Connection,
  'clientSoftware' | 'apiVersionsVersion' | 'openingCorrelationId' | 'metadataRequestCount'
>;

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
const newestKafkajsProduce = 7;

/** The versions that @platformatic/kafka 1.11 to 2.20 send. */
const platformaticVersions: ReadonlyMap<number, number> = new Map([
  [ApiKey.Fetch, 17],
  [ApiKey.Metadata, 12],
]);

/** Called for each request before it is handled. */
export function updateTraits(traits: ClientTraits, { apiKey, apiVersion, correlationId }: RequestHeader): void {
  if (apiKey === ApiKey.ApiVersions) {
    traits.apiVersionsVersion = apiVersion;
    traits.openingCorrelationId = correlationId;
  } else if (apiKey === ApiKey.Metadata) traits.metadataRequestCount++;
  traits.openingCorrelationId ??= correlationId;
}

export function isLibrdkafka({ clientSoftware }: Pick<Connection, 'clientSoftware'>): boolean {
  return librdkafkaPattern.test(clientSoftware);
}

export function isDotnet({ clientSoftware }: Pick<Connection, 'clientSoftware'>): boolean {
  return dotnetPattern.test(clientSoftware);
}

export function isSarama({ clientSoftware }: Pick<Connection, 'clientSoftware'>): boolean {
  return clientSoftware.startsWith('sarama ');
}

export function isKafkajs(traits: ClientTraits, apiKey: number, version: number): boolean {
  if (version !== kafkajsVersions.get(apiKey) || !opensLikeKafkajs(traits)) return false;
  // kafka-python 2 also omits ApiVersions on its later connections, but counts from 1.
  if (traits.apiVersionsVersion === null) return traits.openingCorrelationId !== 1;
  // Java's client 2.0 begins its bootstrap connection in the same way, but asks for the metadata there only once.
  return apiKey !== ApiKey.Metadata || traits.metadataRequestCount > 1;
}

/**
 * Whether a kafkajs producer without idempotence waits for the response to this request. Such a producer leaves the epoch and the
 * sequence at 0, where the other libraries that use these versions write −1 for one or both.
 */
export function isPlainKafkajsWrite(traits: ClientTraits, version: number, { acks, topicData }: ProduceRequest): boolean {
  if (version > newestKafkajsProduce || acks === 0 || !opensLikeKafkajs(traits)) return false;
  const batch = topicData[0]?.partitionData[0]?.records ?? null;
  if (batch === null || batch.length < batchHeaderBytes) return false;
  return batchProducerId(batch, 0) < 0 && batchProducerEpoch(batch, 0) === 0 && batchBaseSequence(batch, 0) === 0;
}

/** Java's clients 2.0 to 2.3 also send ApiVersions v2, but they number the requests of all their connections together. */
function opensLikeKafkajs({ apiVersionsVersion, openingCorrelationId }: ClientTraits): boolean {
  if (apiVersionsVersion === null) return true;
  return apiVersionsVersion === kafkajsVersions.get(ApiKey.ApiVersions) && openingCorrelationId === 0;
}

/** kafka-go's reader sends ApiVersions v0 on each connection. Other clients that stop at Fetch v10 send a newer one, or none. */
export function isKafkaGoFetch({ apiVersionsVersion }: ClientTraits, version: number): boolean {
  return apiVersionsVersion === 0 && version === 10;
}

export function isPlatformatic(traits: ClientTraits, apiKey: number, version: number): boolean {
  if (traits.apiVersionsVersion !== null) return traits.clientSoftware.startsWith('platformatic-kafka ');
  // franz-go before 1.21 also omits ApiVersions on its later connections, but counts from 0.
  return traits.openingCorrelationId === 1 && version === platformaticVersions.get(apiKey);
}

/**
 * Whether the client uses librdkafka 2.5.0, which aborts the application if a telemetry subscription matches none of its metrics
 * (librdkafka#4826, fixed in 2.5.3). Most wrappers append librdkafka's version to their own. The others share the library's
 * version number, except that the .NET client released 2.5.1 and 2.5.2 on top of 2.5.0.
 */
export function abortsWithoutMatchingMetrics(name: string | null, version: string | null): boolean {
  if (name === null || version === null) return false;
  // Karafka names two libraries, as in v2.4.8-rdkafka-ruby-v0.17.3-librdkafka-v2.5.0.
  const [, ...appended] = version.split(/rdkafka-/i);
  const library = appended.at(-1) ?? (librdkafkaPattern.test(name) ? version : '');
  return /^v?2\.5\.[0-2](?!\d)/.test(library);
}
