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
  /**
   * The offset that the mirror last copied for this partition. Null if this broker has not copied one since it became the
   * mirror's coordinator.
   */
  readonly previous: CopiedOffset | null;
  /** The end of the copied records that are replicated. */
  readonly copiedEndOffset: number;
  readonly logEndOffset: number;
}

/**
 * Returns the offset that the group should have in this cluster, or null if the group has started consuming here and keeps its
 * own offset.
 */
export function offsetToCommit({ source, local, previous, copiedEndOffset, logEndOffset }: OffsetFacts): number | null {
  // A local offset beyond the log end cannot come from a consumer. Release 0.3.0's mirror stored such offsets, so overwrite it.
  if (local === null || local > logEndOffset) return Math.min(source, copiedEndOffset);
  // Do not let `copiedEndOffset` lower the group's local offset, because a new leader's high watermark can be stale.
  const offset = Math.min(source, Math.max(copiedEndOffset, local));
  if (offset === local || local === previous?.offset) return offset;
  return offset > local && source !== previous?.source ? offset : null;
}

/**
 * Whether to store a share group's partition without a start offset, to match the source. When read locally, such a partition
 * looks the same as an unknown one, so the write cannot be verified. It is therefore made once, and again in the promotion's
 * final round.
 */
export function mustClearStartOffset(local: number | null, previous: CopiedOffset | null, isLast: boolean): boolean {
  return local === null ? previous === null || isLast : local === previous?.offset;
}
