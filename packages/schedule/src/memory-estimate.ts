/** Estimated memory of pending records on the leader of their partition, in bytes. */
import type { PlannedRecord } from './notes.ts';
import type { Repetition } from './repetition.ts';

/** A pending record takes 16 bytes in arrays that grow by 50%, so about 20 on average. */
export const recordBytes = 20;
/** A record in an open transaction is stored as an object until the transaction commits. */
export const stagedRecordBytes = 150;
/** The size of an entry in a set or map of offsets. */
export const offsetEntryBytes = 40;
/** A record that its target has rejected, with a reason of typical length. */
export const failureBytes = 250;
export const routeBytes = 2_000;

/** Returns the memory for a `deliver-id`, which has an entry in two maps. */
export function idBytes(id: string | null): number {
  return id === null ? 0 : 100 + id.length;
}

/** Returns the memory for a repeating record, which is stored as objects, and for one undelivered occurrence. */
export function repeatingBytes(id: string, repeat: Repetition): number {
  return 600 + id.length + ('cron' in repeat ? repeat.cron.length + repeat.timeZone.length : 0);
}

/**
 * Returns the memory to reserve for a batch, including a route for each target but the first. Most batches have one target,
 * whose route already exists.
 */
export function plannedBytes(records: readonly PlannedRecord[], isTransactional: boolean): number {
  const targets = new Set<string>();
  return recordsBytes(records, isTransactional, targets) + routeBytes * Math.max(0, targets.size - 1);
}

/**
 * Returns the memory of the records without their routes, and adds their targets to `targets`. Cancellations take none, unless
 * they are held until their transaction commits.
 */
export function recordsBytes(records: readonly PlannedRecord[], isTransactional: boolean, targets: Set<string>): number {
  let bytes = 0;
  for (const { dueMs, target, id, repeat } of records) {
    const isCancellation = id !== null && dueMs < 0;
    if (!isCancellation) targets.add(target);
    if (repeat !== undefined) bytes += repeatingBytes(id ?? '', repeat);
    else if (isTransactional) bytes += stagedRecordBytes + idBytes(id);
    else if (!isCancellation) bytes += recordBytes + idBytes(id);
  }
  return bytes;
}
