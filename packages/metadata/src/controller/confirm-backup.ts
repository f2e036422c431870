/**
 * ConfirmBackup: gives the cluster its backup id, and commits an entry that the backup leader then waits for.
 *
 * The cluster id cannot name a backup, because it may be derived from the voters. A cluster that was recreated on empty disks
 * would continue its predecessor's backup, and delete it once the window had passed.
 */
import type { ConfirmBackupRequest, ConfirmBackupResponseDraft } from '@jackdaw/protocol';
import type { MetadataImage } from '../image.ts';
import { noError, type ApiError } from './api-error.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

export function confirmBackup(
  image: MetadataImage,
  { proposedId, pointSequence }: ConfirmBackupRequest,
  { nextIndex }: ControllerContext,
): OperationResult<ConfirmBackupResponseDraft> {
  // Never lower the restore point sequence number, because the request may come from a former backup leader that is behind. The
  // exception is 1, which means that the backup starts over in an empty store.
  const latest = pointSequence === 1 ? 1 : Math.max(pointSequence, image.backupSequence);
  // The record is written even if it changes nothing. Only a commit shows that this controller has not been replaced.
  return {
    records: [{ type: 'backup', backupId: image.backupId ?? proposedId, pointSequence: latest }],
    response: { ...noError, metadataOffset: nextIndex },
    events: [],
  };
}

export function failedConfirmBackup(error: ApiError): ConfirmBackupResponseDraft {
  return { ...error, metadataOffset: -1 };
}
