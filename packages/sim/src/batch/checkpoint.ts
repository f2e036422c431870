/**
 * The progress of a batch, kept in a file so that `--resume` can continue after an interruption. A seed that failed is not saved,
 * so it runs again.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { errorMessageOf } from '@jackdaw/base';
import type { BatchCommand } from './command-line.ts';
import type { Checkpoint, Tally } from './tally.ts';

type Range = [first: number, last: number];
type BatchSeeds = Pick<BatchCommand, 'profile' | 'scenario' | 'seeds' | 'firstSeed'>;

interface Saved {
  readonly batch: string;
  readonly passed: readonly Range[];
  readonly sometimes: Readonly<Record<string, number>>;
}

/** Returns undefined if there is no such file, and an error message if it is malformed or belongs to another batch. */
export function readCheckpoint(file: string, batch: BatchSeeds): Checkpoint | string | undefined {
  if (!existsSync(file)) return undefined;
  try {
    const saved = JSON.parse(readFileSync(file, 'utf8')) as Saved;
    if (saved.batch !== describe(batch)) return `${file} is the progress of ${saved.batch}, not of ${describe(batch)}; delete it`;
    const passed = saved.passed.flatMap(([first, last]) => Array.from({ length: last - first + 1 }, (_, i) => first + i));
    return { passed: new Set(passed), sometimes: new Map(Object.entries(saved.sometimes)) };
  } catch (error) {
    return `cannot resume from ${file}: ${errorMessageOf(error)}; delete it`;
  }
}

export function writeCheckpoint(file: string, batch: BatchSeeds, tally: Tally): void {
  const passed: Range[] = [];
  for (const seed of tally.passedSeeds().toSorted((a, b) => a - b)) {
    const range = passed.at(-1);
    if (range?.[1] === seed - 1) range[1] = seed;
    else passed.push([seed, seed]);
  }
  const saved: Saved = { batch: describe(batch), passed, sometimes: Object.fromEntries(tally.sometimes) };
  writeFileSync(`${file}.tmp`, `${JSON.stringify(saved, null, 2)}\n`);
  renameSync(`${file}.tmp`, file);
}

function describe({ profile, scenario, seeds, firstSeed }: BatchSeeds): string {
  return `${seeds} ${profile} seeds from ${firstSeed}${scenario === '' ? '' : ` of the scenario ${scenario}`}`;
}
