/** The ids with which a queue's delayed and repeating jobs reach its job topic, where they are deduplicated. */
import { utf8Encode } from '@jackdaw/base';
import { dedupIdHeader, idMarkers, overlapIdPrefix, skipOverlapHeader, type RecordHeader } from '@jackdaw/protocol';
import { occurrenceHeader, valueOf } from './plan-record.ts';

/** Returns the id that the job takes in the job topic, or null. */
export function deliveredIdOf(headers: readonly RecordHeader[]): Uint8Array | null {
  const deliverId = valueOf(headers, 'deliver-id');
  if (valueOf(headers, occurrenceHeader) === null) return valueOf(headers, dedupIdHeader) ?? deliverId;
  if (deliverId === null || valueOf(headers, skipOverlapHeader) === null) return null;
  return Uint8Array.from([...utf8Encode(overlapIdPrefix), ...deliverId]);
}

/**
 * Returns the `jackdaw-dedup-id` headers with which a due job is written to the job topic. Usually that is one header, the id.
 *
 * In two cases the job topic may already know the id, although the job is no duplicate. A marker from `idMarkers` then comes
 * first, and relaxes the topic's check:
 * - The job is a replacement: it has a `deliver-id`, but has no `jackdaw-dedup-id` and does not repeat.
 * - An earlier job with this id was cancelled (`isFreed`).
 */
export function idHeadersOf(headers: readonly RecordHeader[], isFreed: boolean): RecordHeader[] {
  const id = deliveredIdOf(headers);
  if (id === null) return [];
  const isReplacement = valueOf(headers, dedupIdHeader) === null && valueOf(headers, occurrenceHeader) === null;
  const marker = isReplacement ? idMarkers.replacement : idMarkers.freed;
  return (isFreed || isReplacement ? [utf8Encode(marker), id] : [id]).map((value) => ({ key: dedupIdHeader, value }));
}
