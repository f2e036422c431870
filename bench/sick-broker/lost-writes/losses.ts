/** Counts the acknowledged records that a topic lacks, and the records that it has twice. */
import { periodMs } from './writers.ts';

export interface Losses {
  readonly acknowledged: number;
  readonly lost: number;
  /** How long the producer took to write the lost records of the partition that lost the most. */
  readonly lostSeconds: number;
  /** The number of extra copies, whether or not the record was acknowledged. */
  readonly duplicates: number;
}

type ValuesByPartition = readonly (readonly string[])[];

export function countLosses(acknowledged: ValuesByPartition, stored: ValuesByPartition): Losses {
  const distinct = stored.map((values) => new Set(values));
  const lost = acknowledged.map((values, partition) => values.filter((value) => distinct[partition]?.has(value) !== true));
  return {
    acknowledged: acknowledged.flat().length,
    lost: lost.flat().length,
    lostSeconds: (Math.max(...lost.map((values) => values.length)) * periodMs) / 1_000,
    duplicates: stored.flat().length - distinct.reduce((sum, { size }) => sum + size, 0),
  };
}
