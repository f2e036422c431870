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
  /**
   * Reserve memory for a first batch of only this size, even if the topics allow larger ones. Set it only if the `read` callback
   * can report that it needs more.
   */
  readonly expectedBatchBytes?: number;
}

/**
 * Reserves response memory and calls `read` with the grant. The reservation ends when `read` finishes, after which the
 * connection accounts for the response. Nothing is read for a closed connection.
 *
 * The first batch is read whole, whatever was granted (KIP-74). If it is larger than `batchBytes`, `read` may return its size,
 * and is called again once there is memory for it.
 */
export async function withinMemory<T>(
  broker: ReadingBroker,
  { connection, requestedBytes, partitions, expectedBatchBytes = Infinity }: PlannedRead,
  read: (grant: ReadGrant, batchBytes: number) => Promise<T[] | number>,
): Promise<T[]> {
  for (let batchBytes = Math.min(largestBatchBytes(broker, partitions), expectedBatchBytes); ;) {
    const granting = broker.responseMemory.grant(connection, requestedBytes, batchBytes);
    const grant = granting instanceof Promise ? await granting : granting;
    try {
      const result = connection.isClosed ? [] : await read(grant, batchBytes);
      if (typeof result !== 'number') return result;
      batchBytes = result;
    } finally {
      grant.release();
    }
  }
}

function largestBatchBytes(broker: ReadingBroker, partitions: PlannedRead['partitions']): number {
  let largest = 0;
  let previous: { readonly topic?: string; readonly topicId: string } | null = null;
  for (const partition of partitions) {
    if (partition.topicId === previous?.topicId && partition.topic === previous.topic) continue;
    previous = partition;
    const name = topicNameOf({ name: partition.topic ?? '', topicId: partition.topicId }, broker);
    if (name === null || broker.image().topicByName(name) === null) continue;
    largest = Math.max(largest, broker.topicConfigs.of(name).maxMessageBytes);
  }
  return largest;
}
