/**
 * Compares the replicas of a compacted log. Brokers compact at different times, so the replicas' bytes may differ, but every
 * replica must have the same latest committed value for each key (B21).
 */
import { Buffer } from 'node:buffer';
import { nodeCodecs } from '@jackdaw/broker';
import type { MemoryFs, PartitionLog } from '@jackdaw/log';
import {
  batchProducerId,
  decodeRecords,
  eachBatch,
  isControlBatch,
  isTransactionalBatch,
  readEndTxnMarker,
} from '@jackdaw/protocol';
import { logBytesFrom } from './log-bytes.ts';

const maxDecompressedBytes = 1 << 20;

/**
 * Returns the latest committed record of each key as sorted text. Deleted keys are omitted, whether or not their tombstones
 * remain.
 */
export function newestRecords(log: PartitionLog, disk: MemoryFs): string {
  const newest = new Map<string, string>();
  for (const batch of committedBatches(logBytesFrom(log, disk, 0))) {
    for (const { offset, key, value } of decodeRecords(batch, nodeCodecs, { maxDecompressedBytes })) {
      const name = Buffer.from(key ?? []).toString();
      if (value === null) newest.delete(name);
      else newest.set(name, `${name}=${Buffer.from(value).toString()}@${offset}`);
    }
  }
  return [...newest.values()].sort().join(' ');
}

/** Returns the data batches in offset order, without those whose producer's next marker is an abort. */
function committedBatches(bytes: Uint8Array): Uint8Array[] {
  const committed: Uint8Array[] = [];
  const nextOutcomes = new Map<number, boolean>();
  for (const position of [...eachBatch(bytes)].toReversed()) {
    const batch = bytes.subarray(position);
    const producerId = batchProducerId(batch, 0);
    if (isControlBatch(batch, 0)) nextOutcomes.set(producerId, readEndTxnMarker(batch)?.isCommit === true);
    else if (!isTransactionalBatch(batch, 0) || nextOutcomes.get(producerId) === true) committed.push(batch);
  }
  return committed.toReversed();
}
