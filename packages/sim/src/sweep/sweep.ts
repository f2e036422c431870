/**
 * The bit-flip sweep corrupts every kind of file that a broker stores, flipping one bit per trial. Trials run with one replica
 * and with three, and both after a clean shutdown and after a power loss. `trial.ts` describes what must hold afterwards.
 */
import { Prng } from '@jackdaw/base';
import type { MemoryFs } from '@jackdaw/log';
import { pick } from '../faults/context.ts';
import { batchesIn } from '../faults/damage-faults.ts';
import { fileKinds, kindOfFile } from './file-kinds.ts';
import { buildStoppedCluster, type Scenario } from './stopped-cluster.ts';
import { inOwnTurn } from './sweep-cluster.ts';
import { noFlip, runTrial, type Flip, type TrialResult } from './trial.ts';

export interface SweepOptions {
  readonly seed: number;
  /**
   * The number of trials per file kind and scenario. Segments and the journal, which hold the records, get four times as many.
   */
  readonly flipsPerKind: number;
  /** If set, only the trials whose names contain this string are run. */
  readonly only?: string | undefined;
  readonly onTrial?: (trial: Trial) => void;
}

export interface Trial extends Flip, Omit<TrialResult, 'lines'> {
  readonly name: string;
  readonly kind: string;
  readonly scenario: string;
  readonly lines?: readonly string[];
}

const scenarios: readonly Scenario[] = [
  { replicas: 1, stop: 'clean stop' },
  { replicas: 1, stop: 'power cut' },
  { replicas: 3, stop: 'clean stop' },
  { replicas: 3, stop: 'power cut' },
];

/**
 * Runs the sweep. Rejects if a broker stores an unknown kind of file, or if a required kind of file does not appear in any
 * scenario.
 */
export async function runSweep({ seed, flipsPerKind, only, onTrial }: SweepOptions): Promise<Trial[]> {
  const trials: Trial[] = [];
  const unseen = new Set([...fileKinds].filter(([, { isRequired }]) => isRequired).map(([kind]) => kind));
  const prng = new Prng(seed);
  for (const { replicas, stop } of scenarios) {
    const stopped = await inOwnTurn(() => buildStoppedCluster({ replicas, stop }, seed));
    const disk = stopped.disks[0]?.disk as MemoryFs;
    const scenario = `${replicas === 1 ? '1 replica' : '3 replicas'}, ${stop}`;
    const control = await inOwnTurn(() => runTrial(stopped, noFlip));
    if (control.outcome !== 'harmless') throw new Error(`${scenario}, without damage: ${control.failure ?? control.outcome}`);
    for (const [kind, paths] of filesByKind(disk)) {
      unseen.delete(kind);
      for (let left = flipsPerKind * (kind === '.log' || kind === '.jackdaw-journal' ? 4 : 1); left > 0; left--) {
        // Mostly pick the first journal file, because the second one is still empty.
        const path = kind === '.jackdaw-journal' && prng.chance(0.9) ? (paths[0] as string) : pick(prng, paths);
        const flip = { path, bit: pickBit(prng, disk, path) };
        const name = `seed ${seed}, ${scenario}: ${path} bit ${flip.bit}`;
        if (only !== undefined && !name.includes(only)) continue;
        const { lines, ...result } = await inOwnTurn(() => runTrial(stopped, flip));
        const trial = { name, kind, scenario, ...flip, ...result };
        onTrial?.({ ...trial, lines });
        trials.push(trial);
      }
    }
  }
  if (unseen.size > 0) throw new Error(`the sweep's workload no longer produces these files: ${[...unseen].join(', ')}`);
  return trials;
}

function filesByKind(disk: MemoryFs): Map<string, string[]> {
  const byKind = new Map<string, string[]>();
  for (const { path, sizeBytes } of disk.files()) {
    const kind = kindOfFile(path);
    if (sizeBytes > 0) byKind.set(kind, [...(byKind.get(kind) ?? []), path]);
  }
  return byKind;
}

/** In a checkpoint, mostly turn one digit of an offset into another, because any other corruption is trivially detected. */
function pickBit(prng: Prng, disk: MemoryFs, path: string): number {
  const text = /checkpoint$|due-offsets$/.test(path) ? Buffer.from(disk.contentOf(path) ?? []).toString('latin1') : '';
  const digits = [...text.matchAll(/(?<= \d*)\d(?=\d*\n)/g)].map(({ index }) => index);
  if (digits.length > 0 && prng.chance(0.7)) return pick(prng, digits) * 8 + prng.below(3);
  return pickByte(prng, disk, path) * 8 + prng.below(8);
}

/**
 * Chooses the position to corrupt, favoring the bytes that matter most: the header fields that a batch's CRC does not cover,
 * and the last batch or entry of a file.
 */
function pickByte(prng: Prng, disk: MemoryFs, path: string): number {
  const sizeBytes = disk.contentOf(path)?.length ?? 0;
  if (/\.log(\.swap)?$/.test(path)) {
    const batches = batchesIn(disk, path);
    const index = prng.chance(0.4) ? batches.length - 1 : prng.below(batches.length);
    const [start, end] = [batches[index] ?? 0, batches[index + 1] ?? sizeBytes];
    // The low bytes of base offset, length and epoch give the most plausible wrong values.
    if (prng.chance(0.35)) return start + pick(prng, [7, 11, 15, 15]);
    return start + prng.below(prng.chance(0.4) ? 21 : end - start);
  }
  if (path.includes('.jackdaw-journal')) {
    // Pick a byte in the journal's header or in its frames, and skip the padding between them.
    const [headerBytes, firstFrame] = [40, 4096];
    return sizeBytes <= firstFrame || prng.chance(0.15)
      ? prng.below(headerBytes)
      : firstFrame + prng.below(sizeBytes - firstFrame);
  }
  return prng.chance(0.3) ? sizeBytes - 1 - prng.below(Math.min(12, sizeBytes)) : prng.below(sizeBytes);
}
