/**
 * The extension point for hiding committed records from consumers. A partition reports its events to its `Visibility`, and
 * derives its bounds from the result. `delivery-delay.ts` implements it.
 */
import type { Offset } from '@jackdaw/base';
import type { DeliveryEnds } from '@jackdaw/replication';

export interface Visibility {
  /** The offset from which records are hidden: infinity if nothing is ever hidden, and null while it is unknown. */
  readonly hiddenFrom: Offset | null;
  /** The due and visible offsets that a leader pushes to its followers, or null if no records are ever hidden. */
  readonly ends: DeliveryEnds | null;
  /** The highest due offset that this replica has written to disk. Followers report it to the leader. */
  readonly storedDueOffset: Offset;
  /** Called when the log has been opened, and when the topic's config changes. */
  onConfig(): void;
  /** Called for each push from the leader, after its batches are appended. */
  onLeaderPush(ends: DeliveryEnds | null): void;
  /** Called on the leader of a mirrored partition with the offset up to which consumers of the source cluster can read. */
  onSourceVisibleEnd(offset: Offset): void;
  beforeRoleChange(): void;
  afterRoleChange(): void;
  onHighWatermark(): void;
  onTruncated(): void;
  /** Called when the replica is removed from this broker. */
  close(): void;
}

const ignore = (): void => undefined;

/** Shows every committed record. */
export const fullVisibility: Visibility = {
  hiddenFrom: Infinity,
  ends: null,
  storedDueOffset: 0,
  onConfig: ignore,
  onLeaderPush: ignore,
  onSourceVisibleEnd: ignore,
  beforeRoleChange: ignore,
  afterRoleChange: ignore,
  onHighWatermark: ignore,
  onTruncated: ignore,
  close: ignore,
};
