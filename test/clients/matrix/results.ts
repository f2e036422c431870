/** Reads and writes results.json, which has the latest results for each version of each client. */
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Row } from './client.ts';
import { clients } from './table.ts';

export const root = fileURLToPath(new URL('../../../../', import.meta.url));
const file = `${root}test/clients/matrix/results.json`;
export const currentRelease: string = (JSON.parse(readFileSync(`${root}package.json`, 'utf8')) as { version: string }).version;

export function readResults(): Row[] {
  return JSON.parse(readFileSync(file, 'utf8')) as Row[];
}

export function writeResults(rows: readonly Row[]): void {
  writeFileSync(file, `[\n${rows.map((row) => `  ${JSON.stringify(row)}`).join(',\n')}\n]\n`);
}

/**
 * Merges new rows over older ones for the same version. The result is in table order, without versions that were removed from
 * the table.
 */
export function merge(before: readonly Row[], news: readonly Row[]): Row[] {
  const byVersion = new Map<string, Row>();
  for (const row of [...before, ...news]) {
    const key = `${row.client} ${row.version}`;
    byVersion.set(key, mergeRow(byVersion.get(key), row));
  }
  return clients.flatMap(({ name, versions }) =>
    versions.flatMap(({ version }) => {
      const row = byVersion.get(`${name} ${version}`);
      return row === undefined ? [] : [row];
    }),
  );
}

/** Merges two rows. A partial run updates only the features that it tested, and keeps the older release. */
function mergeRow(before: Row | undefined, row: Row): Row {
  const isWhole = Object.keys(before?.features ?? {}).every((name) => name in row.features);
  if (before === undefined || isWhole) return row;
  return { ...before, features: { ...before.features, ...row.features } };
}
