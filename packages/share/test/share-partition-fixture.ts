/** Test helpers for share partitions: default settings, a log of small batches, and shortcuts to fetch and acknowledge. */
import {
  SharePartition,
  type AcquiredRecords,
  type DeadLetters,
  type LogBatch,
  type ShareSettings,
  type ShareWrite,
  type StateBatch,
} from '../src/index.ts';

export const settings: ShareSettings = {
  recordLockDurationMs: 30_000,
  deliveryCountLimit: 5,
  partitionMaxRecordLocks: 2_000,
  isRenewEnabled: true,
  isPaused: false,
  releaseBackoffMode: 'off',
  releaseBackoffMs: 1_000,
  releaseBackoffMaxMs: 10_000,
  hasDeadLetters: false,
};

export function sharePartition(
  changes: Partial<ShareSettings> = {},
  state: { readonly startOffset?: number; readonly batches?: readonly StateBatch[] } = {},
): SharePartition {
  const { startOffset = 0, batches = [] } = state;
  return new SharePartition({ state: { stateEpoch: 1, startOffset, batches }, settings: () => ({ ...settings, ...changes }) });
}

/** Returns `count` consecutive batches of ten records each. */
export function tens(count: number, firstOffset = 0): Omit<LogBatch, 'bytes'>[] {
  return Array.from({ length: count }, (_, i) => {
    const first = firstOffset + i * 10;
    return { firstOffset: first, lastOffset: first + 9, isHidden: false };
  });
}

interface FetchOptions {
  readonly maxRecords?: number;
  readonly batchSize?: number;
  readonly isRecordLimit?: boolean;
  readonly hasOtherRecords?: boolean;
  readonly nowMs?: number;
  readonly log?: readonly Omit<LogBatch, 'bytes'>[];
}

/** Acquires records for a member, reading the log as the broker would. */
export function take(partition: SharePartition, memberId: string, options: FetchOptions = {}): AcquiredRecords[] {
  const {
    maxRecords = 500,
    batchSize = 500,
    isRecordLimit = false,
    nowMs = 0,
    log = tens(10),
    hasOtherRecords = false,
  } = options;
  const fromOffset = partition.nextOffset(nowMs);
  if (fromOffset === null) return [];
  const batches = log.filter(({ lastOffset }) => lastOffset >= fromOffset);
  return partition.acquire({ memberId, fromOffset, batches, maxRecords, batchSize, isRecordLimit, hasOtherRecords, nowMs });
}

/** Acknowledges a range of records and returns the resulting write. */
export function ack(
  partition: SharePartition,
  memberId: string,
  { first, last = first, type, nowMs = 0 }: { first: number; last?: number; type: number; nowMs?: number },
): ShareWrite {
  const write = partition.acknowledge(memberId, [{ firstOffset: first, lastOffset: last, type }], nowMs);
  if (write === null || typeof write === 'number') throw new Error(`nothing to write: ${write}`);
  return write;
}

export const [accept, release, reject, renew] = [1, 2, 3, 4] as const;

/** Archives dead letters and completes the resulting write with the given outcome. */
export function archive(partition: SharePartition, letters: DeadLetters, isWritten: boolean): void {
  const write = partition.archive([letters]);
  if (write === null) throw new Error('there is nothing to write');
  partition.onWritten(write, isWritten);
}
