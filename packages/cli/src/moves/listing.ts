/**
 * Formats reassignments as rows with their source, target, progress and estimated remaining time.
 */
import { formatBytes, formatDuration } from '../input/quantities.ts';
import type { Listing } from '../output/output.ts';
import type { Move } from './plan.ts';
import { secondsLeft, shareOf, type MoveProgress } from './progress.ts';

export const whenNoneMoves = 'no reassignments in progress';

export function planListing(moves: readonly Move[], status: (move: Move) => string): Listing<Move> {
  return {
    rows: moves,
    columns: [
      { header: 'PARTITION', value: nameOf },
      { header: 'FROM', value: ({ from }) => from.join(',') },
      { header: 'TO', value: ({ to }) => to.join(','), tone: () => 'accent' },
      { header: 'STATUS', value: status },
    ],
    name: nameOf,
    data: (move) => ({ ...move, status: status(move) }),
  };
}

export function progressListing(moves: readonly MoveProgress[]): Listing<MoveProgress> {
  return {
    rows: moves,
    columns: [
      { header: 'PARTITION', value: nameOf },
      { header: 'FROM', value: (move) => sourcesOf(move).join(',') },
      { header: 'TO', value: (move) => targetsOf(move).join(',') },
      { header: 'MOVED', align: 'right', value: movedText },
      { header: '%', align: 'right', value: percentText, tone: () => 'accent' },
      { header: 'RATE', align: 'right', value: ({ bytesPerSecond }) => rateText(bytesPerSecond) },
      { header: 'LEFT', align: 'right', value: (move) => leftText(secondsLeft(move)) },
      { header: 'ADDING', value: ({ adding }) => adding.join(','), wide: true },
      { header: 'REMOVING', value: ({ removing }) => removing.join(','), wide: true },
    ],
    name: nameOf,
    data: (move) => ({
      topic: move.topic,
      partition: move.partition,
      from: sourcesOf(move),
      to: targetsOf(move),
      adding: move.adding,
      removing: move.removing,
      movedBytes: move.movedBytes,
      totalBytes: move.totalBytes,
      percent: percentOf(move),
      bytesPerSecond: move.bytesPerSecond === null ? null : Math.round(move.bytesPerSecond),
      secondsLeft: secondsLeft(move),
      waitsFor: move.waitsFor,
    }),
    kafka: () => kafkaLines(moves),
    whenEmpty: whenNoneMoves,
  };
}

/** Summarizes the progress of all reassignments in one line. */
export function summary(moves: readonly MoveProgress[]): string {
  const sum = (read: (move: MoveProgress) => number | null): number =>
    moves.reduce((total, move) => total + (read(move) ?? 0), 0);
  const totalBytes = sum((move) => move.totalBytes);
  const movedBytes = sum((move) => move.movedBytes);
  const rate = moves.some(({ bytesPerSecond }) => bytesPerSecond !== null) ? sum((move) => move.bytesPerSecond) : null;
  const left = rate === null || rate === 0 ? null : Math.max(0, totalBytes - movedBytes) / rate;
  const parts = [`${moves.length} partition(s) moving`, `${formatBytes(movedBytes)} of ${formatBytes(totalBytes)}`];
  if (rate !== null) parts.push(rateText(rate));
  if (left !== null) parts.push(`${leftText(left)} left`);
  return parts.join(', ');
}

function nameOf({ topic, partition }: { readonly topic: string; readonly partition: number }): string {
  return `${topic}-${partition}`;
}

function sourcesOf({ replicas, adding }: MoveProgress): number[] {
  return replicas.filter((id) => !adding.includes(id));
}

function targetsOf({ replicas, removing }: MoveProgress): number[] {
  return replicas.filter((id) => !removing.includes(id));
}

function movedText({ movedBytes, totalBytes }: MoveProgress): string {
  return totalBytes === null ? formatBytes(movedBytes) : `${formatBytes(movedBytes)} of ${formatBytes(totalBytes)}`;
}

function percentOf(move: MoveProgress): number | null {
  const share = shareOf(move);
  return share === null ? null : Math.floor(share * 100);
}

function percentText(move: MoveProgress): string {
  const percent = percentOf(move);
  return percent === null ? '?' : String(percent);
}

function rateText(bytesPerSecond: number | null): string {
  return bytesPerSecond === null ? '' : `${formatBytes(Math.round(bytesPerSecond))}/s`;
}

function leftText(seconds: number | null): string {
  return seconds === null ? '' : formatDuration(Math.ceil(seconds) * 1_000);
}

/** Formats reassignments like kafka-reassign-partitions --list. */
function kafkaLines(moves: readonly MoveProgress[]): string[] {
  if (moves.length === 0) return ['No partition reassignments found.'];
  const rows = moves.map((move) => {
    const adding = move.adding.length === 0 ? '' : ` adding: ${move.adding.join(',')}.`;
    const removing = move.removing.length === 0 ? '' : ` removing: ${move.removing.join(',')}.`;
    return `${nameOf(move)}: replicas: ${move.replicas.join(',')}.${adding}${removing}`;
  });
  return ['Current partition reassignments:', ...rows];
}
