/** Estimated memory of pending records on the leader of their partition, in bytes. */
import type { PlannedRecord } from './notes.ts';

/** Sixteen bytes in arrays that grow by half. */
export const recordBytes = 20;
/** A record of an open transaction is an object until the transaction commits. */
export const stagedRecordBytes = 150;
/** An entry in a set or map of offsets. */
export const offsetEntryBytes = 40;
export const routeBytes = 2_000;

/** A `deliver-id` has an entry in two maps. */
export function idBytes(id: string | null): number {
  return id === null ? 0 : 100 + id.length;
}

/** What a batch adds. Cancellations add nothing, unless they have to wait for their transaction. */
export function plannedBytes(records: readonly PlannedRecord[], isTransactional: boolean): number {
  let bytes = 0;
  for (const { dueMs, id } of records) {
    if (isTransactional) bytes += stagedRecordBytes + idBytes(id);
    else if (id === null || dueMs >= 0) bytes += recordBytes + idBytes(id);
  }
  return bytes;
}
