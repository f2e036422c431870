/**
 * The state of one group in one partition as a share coordinator holds it, and how records change it.
 *
 * The same few functions serve requests and the loading of the log, so that a coordinator knows after a move what the one before
 * knew.
 */
import { applyBatches, combineBatches } from './state-batches.ts';
import type { ShareStateKey, ShareStateUpdate, ShareStateValue, WriteShareState } from './types.ts';

/** Immutable, so that the one before can come back. */
export interface StateEntry {
  readonly key: ShareStateKey;
  readonly value: ShareStateValue;
  /** The highest epoch of a leader that was seen. A state that is begun anew forgets its own. */
  readonly leaderFence: number;
  /** Since the last snapshot. */
  readonly updates: number;
}

export function withSnapshot(key: ShareStateKey, value: ShareStateValue, before: StateEntry | undefined): StateEntry {
  return { key, value, leaderFence: Math.max(value.leaderEpoch, before?.leaderFence ?? 0), updates: 0 };
}

/** −1 stands for what stays as it is. */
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

/** `snapshotEpoch`: one more than that of a state which stood there before. */
export function newState(
  { stateEpoch, startOffset }: Pick<ShareStateValue, 'stateEpoch' | 'startOffset'>,
  snapshotEpoch: number,
  wallMs: number,
): ShareStateValue {
  return {
    ...{ snapshotEpoch, stateEpoch, startOffset },
    leaderEpoch: 0,
    deliveryCompleteCount: startOffset === -1 ? -1 : 0,
    createTimestamp: wallMs,
    writeTimestamp: wallMs,
    stateBatches: [],
  };
}

/** What a leader has written, beside what is known: a write that was passed by a later one moves nothing back. */
export function updateOf(value: ShareStateValue, written: WriteShareState): ShareStateUpdate {
  const { snapshotEpoch, leaderEpoch } = value;
  const { startOffset, deliveryCompleteCount } = written.startOffset < value.startOffset ? value : written;
  const isSameStart = written.startOffset === value.startOffset;
  return {
    ...{ snapshotEpoch, leaderEpoch, startOffset },
    deliveryCompleteCount: isSameStart ? Math.max(deliveryCompleteCount, value.deliveryCompleteCount) : deliveryCompleteCount,
    stateBatches: combineBatches(written.stateBatches, startOffset),
  };
}
