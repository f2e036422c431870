/**
 * Stores the inputs that once triggered a bug, as `regressions/<target>-<hash>.json`. The fuzzer writes a file for each
 * finding, and `regressions.slow.test.ts` checks that the bug stays fixed.
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Finding } from './engine/finding.ts';

const directory = fileURLToPath(new URL('../../../test/fuzz/regressions/', import.meta.url));

export interface Regression {
  readonly file: string;
  readonly target: string;
  /** The failure that the input caused before the bug was fixed. */
  readonly broke: string;
  readonly input: Uint8Array;
}

export function loadRegressions(): Regression[] {
  return readdirSync(directory)
    .filter((name) => name.endsWith('.json'))
    .toSorted()
    .map((file) => {
      const { target, broke, input } = JSON.parse(readFileSync(join(directory, file), 'utf8')) as Record<string, string>;
      return { file, target: target ?? '', broke: broke ?? '', input: Buffer.from(input ?? '', 'base64') };
    });
}

/** Saves a finding as a regression file, and returns the file's name. */
export function saveRegression({ target, key, input }: Finding): string {
  const hash = createHash('sha256').update(key).digest('hex').slice(0, 8);
  const file = `${target}-${hash}.json`;
  const content = { target, broke: key.slice(target.length + 2), input: Buffer.from(input).toString('base64') };
  writeFileSync(join(directory, file), `${JSON.stringify(content, null, 2)}\n`);
  return file;
}
