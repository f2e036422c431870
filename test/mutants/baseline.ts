/**
 * The simulator's results for each seed without any mutant, which are the control for every kill. They can be cached in a file,
 * because they cost as much as a surviving mutant. A file from different code is no longer a valid control, but still helps to
 * order the seeds.
 */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ScratchTree } from './scratch-tree.ts';
import type { SeedRun } from './seed-runner.ts';

interface Saved {
  readonly code: string;
  readonly runs: readonly SeedRun[];
  readonly guides?: readonly SeedRun[];
}

export interface Baseline {
  readonly runs: readonly SeedRun[];
  /** Whether the runs were made with the current code. */
  readonly isCurrent: boolean;
  /** Runs of other seeds with some mutant applied. They are not controls, but hint at the code that each seed reaches. */
  readonly guides: readonly SeedRun[];
}

export function readBaseline(file: string | undefined, tree: ScratchTree): Baseline {
  if (file === undefined || !existsSync(file)) return { runs: [], isCurrent: true, guides: [] };
  const { code, runs, guides = [] } = JSON.parse(readFileSync(file, 'utf8')) as Saved;
  return { runs, isCurrent: code === codeOf(tree), guides };
}

export function writeBaseline(file: string | undefined, tree: ScratchTree, { runs, guides }: Omit<Baseline, 'isCurrent'>): void {
  if (file === undefined) return;
  const saved: Saved = { code: codeOf(tree), runs, guides };
  writeFileSync(file, JSON.stringify(saved));
}

/** Returns a hash of all compiled package code. */
function codeOf(tree: ScratchTree): string {
  const hash = createHash('sha256');
  for (const name of readdirSync(tree.path('packages')).toSorted()) {
    const directory = tree.path(join('packages', name, 'dist', 'src'));
    if (!existsSync(directory)) continue;
    const files = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.js'));
    for (const file of files.toSorted()) hash.update(`${name}/${file}\n`).update(readFileSync(join(directory, file)));
  }
  return hash.digest('hex');
}
