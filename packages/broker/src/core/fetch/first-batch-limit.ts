/**
 * Limits the size of a fetch's first batch for the console and the HTTP gateway. They fetch large batches one at a time, so they
 * first ask only for such a batch's size (`LargeBatches`).
 */
import { linkListenerName } from '@jackdaw/metadata';
import { maxDirectBatchBytes } from '@jackdaw/protocol';
import type { Connection } from '../net/connection.ts';

/** Returns the size above which only the prefix of a fetch's first batch is sent, or undefined if there is no such limit. */
export function firstBatchLimitOf({ listenerName, clientSoftware }: Connection, requestedBytes: number): number | undefined {
  if (listenerName !== linkListenerName || !clientSoftware.startsWith('jackdaw ')) return undefined;
  return Math.max(maxDirectBatchBytes, requestedBytes);
}
