/**
 * Summarizes a development cluster's data, for the warning shown before it is deleted.
 */
import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { formatBytes } from '../input/quantities.ts';
import type { DevBroker } from './state-format.ts';

export interface Contents {
  /** The topic names, excluding internal topics. */
  readonly topics: readonly string[];
  /** A summary of the topic count and disk usage. */
  readonly text: string;
}

export function contentsOf(brokers: readonly DevBroker[]): Contents {
  const topics = new Set<string>();
  let bytes = 0;
  for (const { dataDir } of brokers) {
    for (const name of namesIn(dataDir)) {
      const topic = /^(?!__)([A-Za-z0-9._-]+)-\d+$/.exec(name)?.[1];
      if (topic !== undefined) topics.add(topic);
    }
    bytes += diskSpaceOf(dataDir);
  }
  const sorted = [...topics].toSorted();
  return { topics: sorted, text: `${sorted.length} topic(s), ${formatBytes(bytes)}` };
}

function namesIn(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}

/** Returns disk usage from allocated blocks, because index files are sparse. Files deleted during the scan count as zero. */
function diskSpaceOf(path: string): number {
  const stat = lstatSync(path, { throwIfNoEntry: false });
  if (stat === undefined) return 0;
  const own = stat.blocks === undefined ? stat.size : stat.blocks * 512;
  return stat.isDirectory() ? namesIn(path).reduce((sum, name) => sum + diskSpaceOf(join(path, name)), own) : own;
}
