/**
 * The share coordinator's state for one share partition, and how records change it.
 *
 * Request handling and log replay use the same functions, so a new coordinator rebuilds exactly its predecessor's state.
 */
import { applyBatches, combineBatches } from './state-batches.ts';
import type { ShareStateKey, ShareStateUpdate, ShareStateValue, WriteShareState } from './types.ts';

/** Immutable, so that a change can be rolled back by restoring the previous entry. */
export interface StateEntry {
  readonly key: ShareStateKey;
  readonly value: ShareStateValue;
  /** The highest leader epoch seen. Unlike the epoch in `value`, it survives reinitialization. */
  readonly leaderFence: number;
  /** The number of updates since the last snapshot. */
  readonly updates: number;
}

export function withSnapshot(key: ShareStateKey, value: ShareStateValue, before: StateEntry | undefined): StateEntry {
  return { key, value, leaderFence: Math.max(value.leaderEpoch, before?.leaderFence ?? 0), updates: 0 };
}

/** Applies an update. A start offset or leader epoch of −1 means unchanged. */
export function withUpdate({ key, value, leaderFence, updates }: StateEntry, update: ShareStateUpdate): StateEntry {
  const startOffset = update.startOffset === -1 ? value.startOffset : update.startOffset;
  const leaderEpoch = update.leaderEpoch === -1 ? value.leaderEpoch : update.leaderEpoch;
  const stateBatches = applyBatches(value.stateBatches, update.stateBatches, startOffset);
  const { deliveryCompleteCount } = update;
  return {
    key,
    value: { ...value, leaderEpoch, startOffset, deliveryCompleteCount, stateBatches },
    leaderFence: Math.max(leaderFence, leaderEpoch),
    updates: updates + 1,
  };
}

/** Creates an initial state. `snapshotEpoch` must be one higher than that of any state that it replaces. */
export function newState(
  { stateEpoch, startOffset }: Pick<ShareStateValue, 'stateEpoch' | 'startOffset'>,
  snapshotEpoch: number,
  wallMs: number,
): ShareStateValue {
  return {
    snapshotEpoch,
    stateEpoch,
    startOffset,
    leaderEpoch: 0,
    deliveryCompleteCount: startOffset === -1 ? -1 : 0,
    createTimestamp: wallMs,
    writeTimestamp: wallMs,
    stateBatches: [],
  };
}

/** Converts a leader's write to an update. A write that arrives out of order never moves the start offset backward. */
export function updateOf(value: ShareStateValue, written: WriteShareState): ShareStateUpdate {
  const { snapshotEpoch, leaderEpoch } = value;
  const { startOffset, deliveryCompleteCount } = written.startOffset < value.startOffset ? value : written;
  const isSameStart = written.startOffset === value.startOffset;
  return {
    snapshotEpoch,
    leaderEpoch,
    startOffset,
    deliveryCompleteCount: isSameStart ? Math.max(deliveryCompleteCount, value.deliveryCompleteCount) : deliveryCompleteCount,
    stateBatches: combineBatches(written.stateBatches, startOffset),
  };
}
