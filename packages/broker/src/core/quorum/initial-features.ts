/**
 * The feature levels that `jackdaw server format` writes next to the quorum's log (Kafka's `--release-version` and `--feature`).
 *
 * The first active controller of a new cluster uses them instead of the highest levels. After that, the file has no effect.
 */
import { join } from 'node:path';
import { utf8Decode } from '@jackdaw/base';
import { readSmallFile, StorageError, type Fs } from '@jackdaw/log';

export const initialFeaturesFile = 'initial-features.json';

export function initialFeaturesText(levels: ReadonlyMap<string, number>): string {
  return `${JSON.stringify({ version: 1, levels: Object.fromEntries(levels) })}\n`;
}

/** Returns no levels if the file does not exist. Throws a `corrupt` StorageError if it is invalid. */
export function readInitialFeatures(fs: Fs, directory: string): ReadonlyMap<string, number> {
  const path = join(directory, initialFeaturesFile);
  const bytes = readSmallFile(fs, path);
  const levels = bytes === null ? new Map<string, number>() : parse(utf8Decode(bytes));
  if (levels === null) throw new StorageError('corrupt', path, `${path} cannot be read; run format again or remove the file`);
  return levels;
}

function parse(text: string): ReadonlyMap<string, number> | null {
  try {
    const { version, levels } = JSON.parse(text) as { version?: unknown; levels: Record<string, number> };
    return version === 1 && Object.values(levels).every(Number.isInteger) ? new Map(Object.entries(levels)) : null;
  } catch {
    return null;
  }
}
