/** Turns a run's measurements into the curves that must be flat, and sets their tolerances and the warm-up. */
import { percentile } from '../faults/recorder.ts';
import type { Resources } from './brokers.ts';
import type { Curve, Point } from './flatness.ts';
import type { History, RecoveredFault, Sample } from './measurements.ts';
import { steadyBrokerId } from './plan.ts';

const resources = [
  { name: 'RSS, MB', of: (broker: Resources) => broker.rssBytes / 1e6, tolerance: { share: 0.15, amount: 30 } },
  { name: 'heap, MB', of: (broker: Resources) => broker.heapBytes / 1e6, tolerance: { share: 0.15, amount: 10 } },
  { name: 'descriptors', of: (broker: Resources) => broker.descriptors, tolerance: { share: 0.1, amount: 15 } },
];

/**
 * A restart hides a leak, so the steady broker is judged up to its first restart. The largest broker of each sample is judged
 * over the whole run, which shows state that grows and survives restarts.
 */
export function curvesOf({ samples, faults }: History): Curve[] {
  const endMs = samples.at(-1)?.atMs ?? 0;
  const restarts = faults.filter(({ restartsMs }) => restartsMs.length > 0);
  const steadyEndMs = restarts.find(({ nodeIds }) => nodeIds.includes(steadyBrokerId))?.atMs ?? endMs;
  const pointsOf = (of: (sample: Sample) => number): Point[] => samples.map((one) => ({ atMs: one.atMs, value: of(one) }));
  const resourceCurves = resources.flatMap(({ name, of, tolerance }): Curve[] => {
    const valuesOf = ({ brokers }: Sample): number[] => brokers.map((broker) => (broker === undefined ? NaN : of(broker)));
    const steady = pointsOf((sample) => valuesOf(sample)[steadyBrokerId - 1] ?? NaN);
    const largest = pointsOf((sample) => Math.max(...valuesOf(sample)));
    return [
      { name: `broker ${steadyBrokerId} ${name}`, points: steady, endMs: steadyEndMs, tolerance },
      { name: `largest ${name}`, points: largest, endMs, tolerance },
    ];
  });
  return [
    ...resourceCurves,
    { name: 'produce p50, ms', points: pointsOf(({ p50Ms }) => p50Ms), endMs, tolerance: { share: 0.5, amount: 5 } },
    { name: 'produce p99, ms', points: pointsOf(({ p99Ms }) => p99Ms), endMs, tolerance: { share: 1, amount: 25 } },
    { name: 'disk, MB', points: pointsOf(({ disk }) => disk.totalBytes / 1e6), endMs, tolerance: { share: 0.1, amount: 50 } },
    { name: 'restart, ms', points: restartPointsOf(restarts), endMs, tolerance: { share: 0.5, amount: 1_000 } },
  ];
}

/**
 * A clean restart skips log recovery, so it is several times faster than a restart after a kill. Clean restarts are scaled by the
 * ratio of the two medians, so that a quarter's median does not depend on which kinds of fault it had.
 */
function restartPointsOf(restarts: readonly RecoveredFault[]): Point[] {
  // One point for each fault, so that killing all brokers does not outweigh the other faults.
  const timeOf = ({ restartsMs }: RecoveredFault): number => Math.max(...restartsMs);
  const isClean = ({ kind }: RecoveredFault): boolean => kind === 'clean-restart';
  const medianOf = (faults: readonly RecoveredFault[]): number => percentile(faults.map(timeOf), 0.5);
  const kills = restarts.filter((fault) => !isClean(fault));
  const cleanScale = kills.length === 0 ? 1 : medianOf(kills) / medianOf(restarts.filter(isClean));
  return restarts.map((fault) => ({ atMs: fault.atMs, value: timeOf(fault) * (isClean(fault) ? cleanScale : 1) }));
}

/** The warm-up is the first tenth of the run. It lasts longer until the tier and the backup have filled and begun to delete. */
export function warmUpMsOf({ samples }: History, retentionBytes: number): number {
  const endMs = samples.at(-1)?.atMs ?? 0;
  return Math.max(endMs / 10, samples.find(({ writtenBytes }) => writtenBytes >= 2 * retentionBytes)?.atMs ?? endMs);
}
