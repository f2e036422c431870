/**
 * Compares the replicas of a compacted log. Brokers compact at different times, so the replicas' bytes may differ, but every
 * replica must have the same latest value for each key.
 */
import { Buffer } from 'node:buffer';
import { nodeCodecs } from '@jackdaw/broker';
import type { MemoryFs, PartitionLog } from '@jackdaw/log';
import { decodeRecords, eachBatch } from '@jackdaw/protocol';
import { logBytesFrom } from './log-bytes.ts';

const maxDecompressedBytes = 1 << 20;

/** Returns the latest record of each key as sorted text. Deleted keys are omitted, whether or not their tombstones remain. */
export function newestRecords(log: PartitionLog, disk: MemoryFs): string {
  const newest = new Map<string, string>();
  const bytes = logBytesFrom(log, disk, 0);
  for (const position of eachBatch(bytes)) {
    for (const { offset, key, value } of decodeRecords(bytes.subarray(position), nodeCodecs, { maxDecompressedBytes })) {
      const name = Buffer.from(key ?? []).toString();
      if (value === null) newest.delete(name);
      else newest.set(name, `${name}=${Buffer.from(value).toString()}@${offset}`);
    }
  }
  return [...newest.values()].sort().join(' ');
}
