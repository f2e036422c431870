/**
 * Decides which offset a group gets in a mirrored partition.
 *
 * An offset never lies beyond the copied records. After a forced promotion, the group would otherwise skip the new records that
 * are written below its offset (KAFKA-12635). A group that has consumed here is never rewound.
 */

/** What the mirror last stored for a group's partition. */
export interface CopiedOffset {
  readonly offset: number;
  /** The group's offset in the source cluster at that time. */
  readonly source: number;
}

export interface OffsetFacts {
  /** The group's offset in the source cluster. */
  readonly source: number;
  /** The group's offset here, or null if it has none. */
  readonly local: number | null;
  /** Null if this broker has not copied the offset since it became the coordinator. */
  readonly previous: CopiedOffset | null;
  /** The end of the copied records that are replicated. */
  readonly copiedEndOffset: number;
  readonly logEndOffset: number;
}

/** Returns the offset that the group should have, or null if the group has moved here and keeps its own. */
export function offsetToCommit({ source, local, previous, copiedEndOffset, logEndOffset }: OffsetFacts): number | null {
  // No consumer reads beyond the log end, so a mirror of release 0.3.0 stored such an offset.
  if (local === null || local > logEndOffset) return Math.min(source, copiedEndOffset);
  // A new leader's high watermark can be stale, which is no reason to move the group back.
  const offset = Math.min(source, Math.max(copiedEndOffset, local));
  if (offset === local || local === previous?.offset) return offset;
  return offset > local && source !== previous?.source ? offset : null;
}

/**
 * Whether to register a share group's partition without a start offset, because it has none at the source. Locally, that state
 * looks the same as an unknown partition, so it is written once, and again for the promotion.
 */
export function mustClearStartOffset(local: number | null, previous: CopiedOffset | null, isLast: boolean): boolean {
  return local === null ? previous === null || isLast : local === previous?.offset;
}
