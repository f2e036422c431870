/**
 * Detects clients that predate record format 2 (Kafka 0.11), the only format in Kafka 4 and Jackdaw. Their other requests work,
 * so they are recognized by their Produce or Fetch version. The connection is closed, and the log explains what to do.
 */
import { ApiKey, apiDefinitions, type RequestHeader } from '@jackdaw/protocol';

/** The oldest clients that send Produce v3 and Fetch v4. Sarama does so only if it is configured for a new enough cluster. */
export const supportedClients =
  'Java client 0.11, librdkafka 0.11, kafka-python 1.4, sarama 1.14 with Config.Version V0_11_0_0, or newer';

export function isOutdated({ apiKey, apiVersion }: RequestHeader): boolean {
  const carriesRecords = apiKey === ApiKey.Produce || apiKey === ApiKey.Fetch;
  return carriesRecords && apiVersion >= 0 && apiVersion < (apiDefinitions.get(apiKey)?.minVersion ?? 0);
}
