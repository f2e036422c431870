/** The console and the gateway fetch large batches one at a time, and first ask only for their size (`LargeBatches`). */
import { maxDirectBatchBytes } from '@jackdaw/http';
import { linkListenerName } from '@jackdaw/metadata';
import type { Connection } from '../net/connection.ts';

/** Brokers before 0.4.0 expect every first batch whole. */
const sizeAwareSoftware = /^jackdaw (?!0\.[0-3]\.)/;

/** Returns the size above which only the prefix of a fetch's first batch is sent, or undefined if there is no such limit. */
export function firstBatchLimitOf({ listenerName, clientSoftware }: Connection, requestedBytes: number): number | undefined {
  if (listenerName !== linkListenerName || !sizeAwareSoftware.test(clientSoftware)) return undefined;
  return Math.max(maxDirectBatchBytes, requestedBytes);
}
