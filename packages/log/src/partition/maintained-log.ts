/**
 * The part of `PartitionLog` that its upkeep and salvage use. `PartitionLog` documents the members.
 */
import type { LeaderEpoch, Offset } from '@jackdaw/base';
import type { Flushable } from '../flush/log-flusher.ts';
import type { OpenLog } from './open-log.ts';

export interface MaintainedLog extends Flushable {
  readonly current: OpenLog;
  readonly directory: string;
  readonly logStartOffset: Offset;
  lastStableOffset(highWatermark: Offset): Offset;
  latestEpoch(): LeaderEpoch | null;
  appendAsFollower(batches: Uint8Array, options?: { readonly isForReaders?: boolean }): { lastOffset: Offset };
  truncateFullyAndStartAt(offset: Offset, producers?: Uint8Array | null): void;
  advanceLogStartOffset(offset: Offset, highWatermark: Offset): number;
  roll(nowMs: number): void;
  flush(): Promise<void>;
}
