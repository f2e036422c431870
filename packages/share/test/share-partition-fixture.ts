/** A share partition with its settings, a log of small batches and short ways to ask for records. */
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

/** A log from offset 0 in batches of ten records. */
export function tens(count: number, firstOffset = 0): Omit<LogBatch, 'bytes'>[] {
  return Array.from({ length: count }, (_, i) => {
    const first = firstOffset + i * 10;
    return { firstOffset: first, lastOffset: first + 9, isHidden: false };
  });
}

interface Wish {
  readonly maxRecords?: number;
  readonly batchSize?: number;
  readonly isRecordLimit?: boolean;
  readonly nowMs?: number;
  readonly log?: readonly Omit<LogBatch, 'bytes'>[];
}

/** What a member gets of the log, as the broker would read it. */
export function take(partition: SharePartition, memberId: string, wish: Wish = {}): AcquiredRecords[] {
  const { maxRecords = 500, batchSize = 500, isRecordLimit = false, nowMs = 0, log = tens(10) } = wish;
  const fromOffset = partition.nextOffset(nowMs);
  if (fromOffset === null) return [];
  const batches = log.filter(({ lastOffset }) => lastOffset >= fromOffset);
  return partition.acquire({ memberId, fromOffset, batches, maxRecords, batchSize, isRecordLimit, nowMs });
}

/** A member's word on records first…last, and what is written for it. */
export function say(
  partition: SharePartition,
  memberId: string,
  { first, last = first, type, nowMs = 0 }: { first: number; last?: number; type: number; nowMs?: number },
): ShareWrite {
  const write = partition.acknowledge(memberId, [{ firstOffset: first, lastOffset: last, type }], nowMs);
  if (write === null || typeof write === 'number') throw new Error(`nothing to write: ${write}`);
  return write;
}

export const [accept, release, reject, renew] = [1, 2, 3, 4] as const;

/** The records have their dead letters, and the persister hears of it. */
export function archive(partition: SharePartition, letters: DeadLetters, isWritten: boolean): void {
  const write = partition.archive([letters]);
  if (write === null) throw new Error('there is nothing to write');
  partition.onWritten(write, isWritten);
}
