/**
 * The bit-flip sweep corrupts every kind of file that a broker stores, flipping one bit per trial. Trials run with one replica
 * and with three, and both after a clean shutdown and after a power loss. `trial.ts` describes what must hold afterwards.
 */
import { errorMessageOf, Prng } from '@jackdaw/base';
import type { MemoryFs } from '@jackdaw/log';
import { pick } from '../faults/context.ts';
import { batchesIn } from '../faults/damage-faults.ts';
import { inOwnTurn } from '../kernel/own-turn.ts';
import { Trace } from '../kernel/trace.ts';
import type { Profile } from '../profile.ts';
import type { RunOptions, RunResult } from '../run.ts';
import { fileKinds, kindOfFile } from './file-kinds.ts';
import { buildStoppedCluster, type Scenario } from './stopped-cluster.ts';
import { noFlip, runTrial, type TrialResult } from './trial.ts';

export interface SweepPlan {
  readonly seed: number;
  /** If set, only the trials whose names contain this string are run. */
  readonly only?: string;
}

interface Trial extends TrialResult {
  readonly name: string;
  readonly kind: string;
}

export const sweepProfile: Profile<SweepPlan> = { draw: (seed) => ({ seed }), run: runSweep, seedTimeoutSeconds: 600 };

const scenarios: readonly Scenario[] = [
  { replicas: 1, stop: 'clean stop' },
  { replicas: 1, stop: 'power cut' },
  { replicas: 3, stop: 'clean stop' },
  { replicas: 3, stop: 'power cut' },
];

/** Runs all trials of a seed, and reports the failed ones together. Each kind of file and outcome counts as a coverage point. */
export async function runSweep(plan: SweepPlan, { story }: RunOptions = {}): Promise<RunResult> {
  const trace = new Trace();
  const sometimes = new Map<string, number>();
  const totals = { events: 0, virtualMs: 0 };
  const failures: string[] = [];
  let lastLines: readonly string[] = [];
  try {
    for await (const { name, kind, outcome, failure, lines, hash, events, virtualMs } of runTrials(plan)) {
      for (const line of [name, ...lines]) story?.(line);
      trace.text(hash);
      totals.events += events;
      totals.virtualMs += virtualMs;
      const point = `${kind}: ${outcome}`;
      sometimes.set(point, (sometimes.get(point) ?? 0) + 1);
      if (failure === undefined) continue;
      if (failures.length === 0) lastLines = lines;
      failures.push(`${name}: ${failure}`);
    }
    if (sometimes.size === 0) failures.push('no trial was run');
  } catch (error) {
    failures.push(errorMessageOf(error));
  }
  const failure = failures.length === 0 ? null : { check: 'BitFlip', detail: failures.join('\n'), lastLines };
  return { seed: plan.seed, failure, hash: trace.hash, ...totals, sometimes, counts: null };
}

/**
 * Runs one trial for each kind of file in each scenario, and four for segments and the journal, which hold the records. Throws if
 * a broker stores an unknown kind of file, or if a required kind of file does not appear in any scenario.
 */
async function* runTrials({ seed, only }: SweepPlan): AsyncGenerator<Trial> {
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
      for (let left = kind === '.log' || kind === '.jackdaw-journal' ? 4 : 1; left > 0; left--) {
        // Mostly pick the first journal file, because the second one is still empty.
        const path = kind === '.jackdaw-journal' && prng.chance(0.9) ? (paths[0] as string) : pick(prng, paths);
        const flip = { path, bit: pickBit(prng, disk, path) };
        const name = `${scenario}: ${path} bit ${flip.bit}`;
        if (only !== undefined && !name.includes(only)) continue;
        yield { name, kind, ...(await inOwnTurn(() => runTrial(stopped, flip))) };
      }
    }
  }
  if (unseen.size > 0) throw new Error(`the sweep's workload no longer produces these files: ${[...unseen].join(', ')}`);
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
    // Bytes 7, 11 and 15 are the least significant bytes of the base offset, the length and the leader epoch. The CRC does not
    // cover those fields, and a small change to them is the hardest to detect.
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
