/**
 * Computes and lists the progress of mirrored topics.
 */
import { mirrorLag, problemOf, type MirroredTopic } from '@jackdaw/client';
import type { Listing } from '../output/output.ts';
import { formatDuration } from '../input/quantities.ts';

export interface TopicRate {
  /** Offsets copied per second since the previous sample. Null for the first sample. */
  readonly rate: number | null;
}

export type MirrorRow = MirroredTopic & TopicRate;

export function withRates(now: readonly MirroredTopic[], before: readonly MirroredTopic[], elapsedMs: number): MirrorRow[] {
  const ends = new Map(before.map((one) => [one.topic, endOf(one)]));
  return now.map((one) => {
    const end = ends.get(one.topic);
    return { ...one, rate: end === undefined || elapsedMs <= 0 ? null : Math.max(0, endOf(one) - end) / (elapsedMs / 1_000) };
  });
}

function endOf({ partitions }: MirroredTopic): number {
  return partitions.reduce((sum, { logEndOffset }) => sum + logEndOffset, 0);
}

export function mirrorListing(rows: readonly MirrorRow[]): Listing<MirrorRow> {
  const timeLeft = (row: MirrorRow): string | null => {
    const missing = mirrorLag(row);
    if (missing === null || missing === 0 || row.rate === null || row.rate === 0) return null;
    return formatDuration((missing / row.rate) * 1_000);
  };
  return {
    rows,
    columns: [
      { header: 'MIRROR', value: ({ mirror }) => mirror },
      { header: 'TOPIC', value: ({ topic }) => topic },
      { header: 'STATE', value: ({ state }) => state },
      { header: 'PARTITIONS', align: 'right', value: ({ partitionCount }) => partitionCount },
      { header: 'MISSING', align: 'right', value: mirrorLag },
      { header: 'RECORDS/S', align: 'right', value: ({ rate }) => (rate === null ? null : Math.round(rate)) },
      { header: 'LEFT', align: 'right', value: timeLeft },
      { header: 'PROBLEM', value: problemOf, tone: () => 'bad' },
    ],
    name: ({ topic }) => topic,
    data: ({ partitions, partitionCount, rate, ...row }) => ({
      ...row,
      missing: mirrorLag({ ...row, partitions, partitionCount }),
      recordsPerSecond: rate,
      partitions,
    }),
    whenEmpty: 'no mirrored topics',
  };
}
