/**
 * Runs a fetch's reads within the broker's response memory limit.
 */
import type { Grant, WaitingClient } from '../net/response-memory.ts';
import { topicNameOf } from '../replica/topic-lookup.ts';
import type { ReadingBroker } from './reading-broker.ts';

export type ReadGrant = Omit<Grant, 'release'>;

export interface PlannedRead {
  readonly connection: WaitingClient & { readonly isClosed: boolean };
  readonly requestedBytes: number;
  readonly partitions: Iterable<{ readonly topic?: string; readonly topicId: string }>;
}

/**
 * Reserves response memory and calls `read` with the grant. The reservation ends when `read` finishes, after which the
 * connection accounts for the response. Nothing is read for a closed connection.
 */
export async function withinMemory<T>(
  broker: ReadingBroker,
  { connection, requestedBytes, partitions }: PlannedRead,
  read: (grant: ReadGrant) => Promise<T[]>,
): Promise<T[]> {
  // The first batch is read whole, whatever was granted (KIP-74).
  const granting = broker.responseMemory.grant(connection, requestedBytes, largestBatchBytes(broker, partitions));
  const grant = granting instanceof Promise ? await granting : granting;
  try {
    return connection.isClosed ? [] : await read(grant);
  } finally {
    grant.release();
  }
}

function largestBatchBytes(broker: ReadingBroker, partitions: PlannedRead['partitions']): number {
  let largest = 0;
  let previous: string | null = null;
  for (const { topic = '', topicId } of partitions) {
    const name = topicNameOf({ name: topic, topicId }, broker);
    if (name === null || name === previous || broker.image().topicByName(name) === null) continue;
    previous = name;
    largest = Math.max(largest, broker.topicConfigs.of(name).maxMessageBytes);
  }
  return largest;
}
