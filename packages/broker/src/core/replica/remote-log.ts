/**
 * The extension point for records that have left the disk. A replica of a tiered topic has a `RemoteLog`, from which its bounds
 * and reader take what lies below the local log start offset. The `tier` folder implements it on the leader.
 *
 * No method waits for the store. One that needs a download starts it and returns `pending`, and the caller asks again. So a slow
 * store holds up no other partition of a request, and a download outlives the request that started it (H5).
 */
import type { Offset } from '@jackdaw/base';
import type { ReadOptions, ReadResult, RetentionOutlook, TimestampOffset } from '@jackdaw/log';
import type { Manifest } from '@jackdaw/tier';

export type RemoteDelay =
  /** `whenReady` resolves when it is worth asking again, and within a fraction of a second at the latest. */
  | { readonly kind: 'pending'; readonly whenReady: Promise<void> }
  /** The last attempt failed, or this replica cannot use the store. The records still exist (H4). */
  | { readonly kind: 'unavailable' }
  /** The records are corrupt, or the tier has a gap in their place. */
  | { readonly kind: 'corrupt' };

export type RemoteRead =
  | Extract<ReadResult, { kind: 'data' }>
  /** The tier has no records between the fetch offset and the local log start offset, so the read continues on disk. */
  | { readonly kind: 'local' }
  | RemoteDelay;

export interface RemoteSearch {
  readonly timestampMs: number;
  /** Records below this offset do not match. */
  readonly fromOffset: Offset;
  readonly maxDecompressedBytes: number;
}

export type RemoteMatch = { readonly kind: 'searched'; readonly match: TimestampOffset | null } | RemoteDelay;

/** The reason why a leader does not have a complete manifest. */
export interface ManifestFailure {
  readonly reason: string;
  /** True if the store works, and the manifest is missing, corrupt or has a gap. Only an operator can repair that. */
  readonly isLost: boolean;
}

export interface RemoteLog {
  /** Null on a follower, and until the leader has written the manifest in its epoch, or has found it incomplete. */
  readonly manifest: Manifest | null;
  /** Null if there is a complete manifest, and during the first attempt to get it. */
  readonly manifestFailure: ManifestFailure | null;
  /** Reads from an offset below the local log start offset. `owner` is the user whose share of the cache the read uses. */
  read(options: ReadOptions, owner: string): RemoteRead;
  /** Finds the first record with at least the timestamp, in the pieces that start below the local log start offset. */
  search(search: RemoteSearch, owner: string): RemoteMatch;
  /** Starts deleting the records before `offset` from both tiers. The log start offset advances once the manifest has it. */
  deleteBefore(offset: Offset): void;
  /** Returns null while the manifest is unknown. */
  retentionOutlook(offset: Offset): RetentionOutlook | null;
}

export const unavailable = { kind: 'unavailable' } as const;

/** The remote log of a follower, and of a leader that has no store. */
export const unknownRemoteLog: RemoteLog = {
  manifest: null,
  manifestFailure: { reason: 'tiered storage is not running on this broker', isLost: false },
  read: () => unavailable,
  search: () => unavailable,
  deleteBefore: () => undefined,
  retentionOutlook: () => null,
};
