/**
 * Renders the ratios between Jackdaw and its baseline within each round. The two turns of a round are adjacent, so these ratios
 * vary less than the values do when the machine's speed drifts.
 */
import type { BenchRecord } from './bench-record.ts';
import { median } from './statistics.ts';
import { markdown, ratioCell } from './table.ts';

/** Returns the lines of the report's section, or none if no metric has more than one pair. */
export function pairedSection({ sides, figures }: BenchRecord): string[] {
  const rows = figures.flatMap(({ label, unit, better, roundRatios: ratios = [] }) => {
    if (better === 'neither' || ratios.length < 2) return [];
    const wins = ratios.filter((ratio) => (better === 'more' ? ratio > 1 : ratio < 1)).length;
    return [[label, unit, ratioCell(median(ratios)), `${wins} of ${ratios.length}`, ratios.map(ratioCell).join(' ')]];
  });
  if (rows.length === 0) return [];
  const title = `Paired ratios, Jackdaw ÷ ${sides.find(({ isPeer }) => isPeer)?.title}:`;
  return ['', title, '', markdown([['figure', 'unit', 'median', 'better in', 'rounds'], ...rows])];
}
