/**
 * The cursor of a list of jobs, which has an end offset for every partition and must fit into a URL.
 *
 * For each topic, it has the topic's id and then the offsets of partitions 0, 1, … in base 36, as in `ID.1z..4`. A partition
 * without more jobs has no offset. The ids ensure that a cursor finds nothing in a queue that was deleted and created again.
 */
import { QueueError } from './queue-error.ts';

export interface CursorPartition {
  readonly topicId: string;
  readonly partition: number;
}

export function encodeCursor(ends: readonly (CursorPartition & { readonly endOffset: number })[]): string {
  const topics = Array.from(
    Map.groupBy(ends, ({ topicId }) => topicId),
    ([topicId, partitions]) => {
      const offsets: string[] = [];
      for (const { partition, endOffset } of partitions) offsets[partition] = endOffset.toString(36);
      return `${topicId}.${offsets.join('.')}`;
    },
  );
  return topics.join();
}

/** Returns a function that gives a partition's end offset, or 0 if the partition has no more jobs. */
export function decodeCursor(cursor: string): (partition: CursorPartition) => number {
  const ends = new Map<string, number>();
  for (const part of cursor.split(',')) {
    const [topicId = '', ...offsets] = part.split('.');
    if (!/^[\w-]{22}$/.test(topicId) || offsets.length === 0 || !offsets.every((text) => /^[\da-z]{0,10}$/.test(text))) {
      throw new QueueError('USAGE', `"${cursor.slice(0, 100)}" is not a cursor`, {
        hint: 'pass the one that came with the last page',
      });
    }
    for (const [partition, text] of offsets.entries()) ends.set(`${topicId}:${partition}`, Number.parseInt(text || '0', 36));
  }
  return ({ topicId, partition }) => ends.get(`${topicId}:${partition}`) ?? 0;
}
