/**
 * Asserts that the parts of a log agree with each other. Loading and truncation set each part separately, so they call this when
 * they are done. An append changes all parts in one place, which has its own assertions (`partition/write-group.ts`).
 */
import { assert } from '@jackdaw/base';
import type { LeaderEpochCache } from '../epochs/leader-epoch-cache.ts';
import type { ProducerState } from '../producers/producer-state.ts';
import type { SegmentList } from '../segment/segment-list.ts';

export interface LogState {
  readonly segments: SegmentList;
  readonly epochs: LeaderEpochCache;
  readonly producers: ProducerState;
}

export function assertConsistent({ segments, epochs, producers }: LogState): void {
  const { first, active, startOffset, endOffset, context } = segments;
  const { path } = context.directory;
  assert(first.baseOffset <= startOffset, 'the log start offset is not below the first segment', path);
  assert(startOffset <= endOffset, 'the log start offset is not above the log end offset (B14)', path);
  assert(active.isActive, 'the last segment is the active one', path);
  assert(active.indexes.nextOffset <= endOffset, 'no batch lies beyond the log end offset (B2)', path);
  assert(producers.endOffset === endOffset, 'the producer state is that of the log end offset (B5)', path);
  assert((epochs.entries.at(-1)?.startOffset ?? 0) <= endOffset, 'no leader epoch starts beyond the log end offset (B6)', path);
}
