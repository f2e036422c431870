/** Derives the id that workers see, which is the same for every attempt and redrive of a job. */
import { jobHeaders } from '@jackdaw/protocol';
import type { ConsumedRecord } from './records.ts';

/** The broker adds this header to each occurrence of a repeating record. It has the planned time in Unix milliseconds. */
export const occurrenceHeader = 'deliver-occurrence';

const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });

/**
 * Returns the record's `job-id` header, or `ID:TIME` for an occurrence of a repeating job. A record without that header is
 * identified by its position.
 */
export function jobIdOf(record: Pick<ConsumedRecord, 'partition' | 'offset' | 'headers'>, topicId: string): string {
  const textOf = (name: string): string => {
    const value = record.headers.findLast(({ key }) => key === name)?.value ?? null;
    return value === null ? '' : utf8.decode(value);
  };
  const id = textOf(jobHeaders.id);
  if (id === '') return `${topicId}:${record.partition}:${record.offset}`;
  const occurrence = textOf(occurrenceHeader);
  return occurrence === '' ? id : `${id}:${occurrence}`;
}
