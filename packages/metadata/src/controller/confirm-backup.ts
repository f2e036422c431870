/**
 * ConfirmBackup: gives the cluster its backup id, and commits an entry that the backup leader then waits for.
 *
 * The cluster id cannot name a backup, because it may be derived from the voters. A cluster that was recreated on empty disks
 * would continue its predecessor's backup, and delete it once the window had passed.
 */
import type { ConfirmBackupRequest, ConfirmBackupResponseDraft } from '@jackdaw/protocol';
import { supportsStoreRecords } from '../features.ts';
import type { MetadataImage } from '../image.ts';
import type { MetadataRecord } from '../records.ts';
import { noError, type ApiError } from './api-error.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

export function confirmBackup(
  image: MetadataImage,
  { proposedId, pointSequence }: ConfirmBackupRequest,
  { nextIndex }: ControllerContext,
): OperationResult<ConfirmBackupResponseDraft> {
  // Never lower the restore point sequence number, because the request may come from a former backup leader that is behind.
  // Below `jackdaw.version` 8, which has a command for that, 1 means that the backup starts over in an empty store.
  const latest = pointSequence === 1 && !supportsStoreRecords(image) ? 1 : Math.max(pointSequence, image.backupSequence);
  // The record is written even if it changes nothing. Only a commit shows that this controller has not been replaced.
  const records: MetadataRecord[] = [{ type: 'backup', backupId: image.backupId ?? proposedId, pointSequence: latest }];
  if (pointSequence > 0 && image.storeState.acceptsAnyPoint) {
    records.push({ type: 'storeState', ...image.storeState, acceptsAnyPoint: false });
  }
  return { records, response: { ...noError, metadataOffset: nextIndex }, events: [] };
}

export function failedConfirmBackup(error: ApiError): ConfirmBackupResponseDraft {
  return { ...error, metadataOffset: -1 };
}
