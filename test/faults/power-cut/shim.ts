/**
 * Builds powerfail.c, preloads it into a broker, and simulates a power failure from its journal.
 */
import { existsSync, mkdirSync, readdirSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Prng } from '@jackdaw/base';
import type { LaunchCommand } from '@jackdaw/harness';
import { compileLibrary, withLibrary } from '../preload/compile.ts';
import type { BrokerLayout } from '../sides/side.ts';
import { readJournal } from './journal.ts';
import { cutPower, type UndoReport } from './undo.ts';

const source = fileURLToPath(new URL('../../../../test/faults/power-cut/powerfail.c', import.meta.url));

/** Compiles the library into the directory and returns its path. Throws if compilation fails. */
export function buildShim(directory: string): string {
  return compileLibrary(source, directory);
}

export interface ShimOptions {
  readonly library: string;
  /** Simulates a disk that ignores fsync. */
  readonly isLying: boolean;
}

/** Returns the broker's command with the library preloaded. */
export function underShim({ library, isLying }: ShimOptions, broker: BrokerLayout, command: LaunchCommand): LaunchCommand {
  const { journal, stash } = pathsOf(broker);
  mkdirSync(stash, { recursive: true });
  return withLibrary(command, library, {
    POWERFAIL_ROOT: broker.dataDir,
    POWERFAIL_JOURNAL: journal,
    POWERFAIL_STASH: stash,
    ...(isLying ? { POWERFAIL_IGNORE_SYNC: '1' } : {}),
  });
}

/** Simulates a power failure for a killed broker by discarding some of its unsynced writes. */
export function cutPowerOf(broker: BrokerLayout, prng: Prng): UndoReport {
  const { journal, stash } = pathsOf(broker);
  if (!existsSync(journal)) throw new Error(`${journal} is not there: the library did not get under the broker`);
  const report = cutPower(readJournal(journal), filesBelow(broker.dataDir), prng);
  // Everything that remains on disk counts as durable, so the next power cut starts with an empty journal.
  rmSync(journal);
  rmSync(stash, { recursive: true });
  return report;
}

function pathsOf({ dataDir }: BrokerLayout): { readonly journal: string; readonly stash: string } {
  return { journal: join(dirname(dataDir), 'powerfail.journal'), stash: join(dirname(dataDir), 'powerfail.stash') };
}

function filesBelow(directory: string): Map<number, string> {
  const files = readdirSync(directory, { withFileTypes: true, recursive: true }).filter((entry) => entry.isFile());
  return new Map(files.map(({ parentPath, name }) => [statSync(join(parentPath, name)).ino, join(parentPath, name)]));
}
