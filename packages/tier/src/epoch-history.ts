/**
 * The leader epochs of tiered records. A log forgets the epochs below its start, so the manifest keeps them (KIP-320).
 */
import { floorIndex, type LeaderEpoch, type Offset } from '@jackdaw/base';
import type { Reader, Writer } from '@jackdaw/protocol';
import { readList, writeList } from './envelope.ts';

/** The first offset of a leader epoch. In a list, both fields strictly increase. */
export interface EpochStart {
  readonly epoch: LeaderEpoch;
  readonly startOffset: Offset;
}

export const epochStartBytes = 12;

export function epochAt(epochs: readonly EpochStart[], offset: Offset): LeaderEpoch | null {
  return epochs[floorIndex(epochs, offset, ({ startOffset }) => startOffset)]?.epoch ?? null;
}

/** Returns the epochs that cover [startOffset, endOffset). The first one may start earlier. */
export function epochsBetween(epochs: readonly EpochStart[], startOffset: Offset, endOffset: Offset): EpochStart[] {
  const first = floorIndex(epochs, startOffset, (entry) => entry.startOffset);
  return epochs.slice(Math.max(0, first)).filter((entry) => entry.startOffset < endOffset);
}

/** Extends the local log's epochs backwards with the tier's. Where they disagree, the local log wins. */
export function joinEpochs(tiered: readonly EpochStart[], local: readonly EpochStart[]): EpochStart[] {
  const [first] = local;
  if (first === undefined) return [...tiered];
  const earlier = tiered.filter(({ epoch, startOffset }) => startOffset < first.startOffset && epoch <= first.epoch);
  return [...earlier, ...(earlier.at(-1)?.epoch === first.epoch ? local.slice(1) : local)];
}

/**
 * Returns the largest leader epoch that is at most `requested`, and its end offset. `requested` must be below the last of
 * `epochs`. If it precedes all of them, it is returned itself, with the first epoch's start offset as its end.
 */
export function endOfEpoch(
  epochs: readonly EpochStart[],
  requested: LeaderEpoch,
): { leaderEpoch: LeaderEpoch; endOffset: Offset } {
  const floor = floorIndex(epochs, requested, ({ epoch }) => epoch);
  return { leaderEpoch: epochs[floor]?.epoch ?? requested, endOffset: epochs[floor + 1]?.startOffset ?? -1 };
}

export function writeEpochs(writer: Writer, epochs: readonly EpochStart[]): void {
  writeList(writer, epochs, ({ epoch, startOffset }) => {
    writer.int32(epoch);
    writer.int64(startOffset);
  });
}

export function readEpochs(reader: Reader): EpochStart[] {
  return readList(reader, epochStartBytes, () => ({ epoch: reader.int32(), startOffset: reader.int64() }));
}
