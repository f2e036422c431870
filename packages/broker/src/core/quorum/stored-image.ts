/** Replays a node's stored metadata log without starting the quorum. */
import { decodeRecordBatch, MetadataImage } from '@jackdaw/metadata';
import type { Entry, RaftStorage, Voters } from '@jackdaw/raft';

/**
 * Returns the image after all stored entries, even those not known to be committed, because the stored commit index may be behind
 * what the node had applied.
 */
export function latestStoredImage(storage: RaftStorage): MetadataImage {
  return storedImageUpTo(storage, Infinity);
}

export function committedStoredImage(storage: RaftStorage): MetadataImage {
  return storedImageUpTo(storage, storage.initialState().commitIndex);
}

function storedImageUpTo(storage: RaftStorage, lastIndex: number): MetadataImage {
  const snapshot = storage.snapshot();
  const image =
    snapshot === null ? new MetadataImage() : MetadataImage.fromRecords(decodeRecordBatch(snapshot.data), snapshot.metadata);
  for (const entry of entriesAfterSnapshot(storage)) {
    const { index, term } = entry;
    if (index > lastIndex) break;
    image.applyEntry({ index, term, records: entry.kind === 'normal' ? decodeRecordBatch(entry.data) : [] });
  }
  return image;
}

/** Returns null if the voters are static. */
export function latestStoredVoters(storage: RaftStorage): Voters | null {
  return entriesAfterSnapshot(storage).findLast((entry) => entry.kind === 'voters')?.voters ?? storage.snapshotMetadata().voters;
}

function entriesAfterSnapshot(storage: RaftStorage): readonly Entry[] {
  return storage.entries(storage.snapshotMetadata().index + 1, storage.lastIndex() + 1, Infinity);
}
