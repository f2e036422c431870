/**
 * RecordManifest, ReportStoreAhead and AlterStore, which keep the metadata and the object store in step (H12).
 *
 * A cluster records each manifest revision, restore point and heartbeat before it writes it. A later one in the store was
 * therefore written by another copy of the cluster, or by this one before its disks were rolled back. Only an operator knows
 * which.
 */
import {
  storeActions,
  type AlterStoreRequest,
  type AlterStoreResponseDraft,
  type RecordManifestRequest,
  type ReportStoreAheadRequest,
} from '@jackdaw/protocol';
import { supportsStoreRecords } from '../features.ts';
import type { MetadataImage } from '../image.ts';
import type { MetadataRecord } from '../records.ts';
import { anyRevision, type ManifestMark } from '../tier-image.ts';
import { apiError, noError, type ApiError } from './api-error.ts';
import type { OperationResult } from './operation.ts';

type Result = OperationResult<AlterStoreResponseDraft>;

const unsupported = apiError('UNSUPPORTED_VERSION', 'This needs jackdaw.version 8. Run `jackdaw cluster features upgrade`.');

export function recordManifest(image: MetadataImage, { generation, topicId, partition, ...mark }: RecordManifestRequest): Result {
  if (!supportsStoreRecords(image)) return rejected(unsupported);
  if (image.tiers.active.get(topicId) !== generation || image.partition(topicId, partition)?.leaderEpoch !== mark.leaderEpoch) {
    return rejected(apiError('FENCED_LEADER_EPOCH', 'The partition has another leader epoch, or its tier was turned off.'));
  }
  if (image.storeState.foreignObject !== null) {
    return rejected(apiError('INVALID_REQUEST', "The object store is ahead of the cluster's metadata."));
  }
  const former = image.tiers.manifestOf(topicId, partition);
  return accepted([{ type: 'tierManifest', topicId, partition, ...(former !== null && isLate(mark, former) ? former : mark) }]);
}

/** A request that timed out may arrive after the same leader's next one. */
function isLate(mark: ManifestMark, former: ManifestMark): boolean {
  if (mark.leaderEpoch !== former.leaderEpoch || mark.revision > former.revision) return false;
  return mark.revision < former.revision || (mark.startOffset <= former.startOffset && mark.endOffset <= former.endOffset);
}

export function reportStoreAhead(image: MetadataImage, { foreignObject }: ReportStoreAheadRequest): Result {
  if (!supportsStoreRecords(image)) return rejected(unsupported);
  if (image.storeState.foreignObject !== null) return accepted([]);
  return accepted([{ type: 'storeState', ...image.storeState, foreignObject, acceptsAnyPoint: false }]);
}

export function alterStore(image: MetadataImage, { action }: AlterStoreRequest): Result {
  if (!supportsStoreRecords(image)) return rejected(unsupported);
  if (action === storeActions.claim) return accepted([...claimRecords(image)]);
  if (action !== storeActions.startBackupOver) {
    return rejected(apiError('INVALID_REQUEST', `The action ${action} is unknown. Use 0 or 1.`));
  }
  if (image.backupId === null) return rejected(apiError('INVALID_REQUEST', 'The cluster has no backup.'));
  return accepted([
    { type: 'storeState', ...image.storeState, acceptsAnyPoint: true },
    { type: 'backup', backupId: image.backupId, pointSequence: 0 },
  ]);
}

/** The record that lets the cluster write again comes last, so that an interrupted claim can be repeated. */
function* claimRecords(image: MetadataImage): Generator<MetadataRecord> {
  if (image.storeState.foreignObject === null) return;
  for (const topicId of image.tiers.active.keys()) {
    for (const partition of image.topicsById.get(topicId)?.partitions.keys() ?? []) {
      const { startOffset = 0, endOffset = 0 } = image.tiers.manifestOf(topicId, partition) ?? {};
      yield { type: 'tierManifest', topicId, partition, leaderEpoch: -1, revision: anyRevision, startOffset, endOffset };
    }
  }
  yield { type: 'storeState', ...image.storeState, foreignObject: null, acceptsAnyPoint: image.backupId !== null, heartbeat: 0 };
}

export function failedStoreRequest(error: ApiError): AlterStoreResponseDraft {
  return { throttleTimeMs: 0, ...error };
}

function accepted(records: MetadataRecord[]): Result {
  return { records, response: { throttleTimeMs: 0, ...noError }, events: [] };
}

function rejected(error: ApiError): Result {
  return { records: [], response: failedStoreRequest(error), events: [] };
}
