/**
 * Branded number types for quantities that are easy to confuse.
 *
 * The brand is an optional phantom property, so a plain number is accepted but a number with a different brand is a compile
 * error. It has no run-time cost.
 */

interface Brand<Name extends string> {
  readonly __brand?: Name;
}

/** The position of a record in a partition. */
export type Offset = number & Brand<'Offset'>;
/** Byte position inside one segment file. */
export type BytePosition = number & Brand<'BytePosition'>;
/** Increases with every leader change of a partition. -1 means no epoch. */
export type LeaderEpoch = number & Brand<'LeaderEpoch'>;
/** A Raft term. Used only in `raft` and `broker/quorum`. */
export type Term = number & Brand<'Term'>;
/** Index of an entry in the Raft log; the first is 1. */
export type RaftIndex = number & Brand<'RaftIndex'>;
/** The `node.id` of a broker or controller. -1 means no node. */
export type NodeId = number & Brand<'NodeId'>;

/** The largest supported offset. JavaScript numbers are exact only up to this value. */
export const maxSafeOffset: Offset = Number.MAX_SAFE_INTEGER;
