/**
 * Tests the bans in .oxlintrc.json on sample files. An override replaces a rule's options instead of adding to them, so a small
 * edit can lift a ban unnoticed.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { root } from './source-tree.ts';

const pure = 'packages/raft/src';
const library = 'packages/log/src';
const command = 'packages/cli/src';
const tests = 'packages/raft/test';
const everywhere = [pure, library, command, tests];

/** Each sample, and the directories in which the linter must reject it. It must accept the sample in the others. */
const samples: readonly (readonly [string, readonly string[]])[] = [
  ['export const a = new Buffer(1);', everywhere],
  ["export const a = 'b'.substr(1);", everywhere],
  ['export const a = 1 as any;', everywhere],
  ['export const a = JSON.parse(JSON.stringify({}));', [pure, library]],
  ['process.exit(1);', [pure, library]],
  ["process.on('SIGINT', () => {});", [pure, library]],
  ['console.log(1);', [pure, library, command]],
  ['export const a = Date.now();', [pure]],
  ['export const a = Math.random();', [pure]],
  ['export const a = performance.now();', [pure]],
  ['setTimeout(() => {}, 1);', [pure]],
  ['setInterval(() => {}, 1);', [pure]],
  ['export const a = process.pid;', [pure]],
  ['export const a = Buffer.alloc(1);', [pure]],
  ['export async function a() {}', [pure]],
  ['export const a = new Promise(() => {});', [pure]],
  ["export const a = 'Date.now()'; // Date.now()", []],
];
const focusedTests = ['test', 'it', 'suite', 'describe'].flatMap((name) =>
  ['only', 'todo'].map((modifier) => `import { ${name} } from 'node:test'; ${name}.${modifier}('a');`),
);

test('the linter rejects each banned construct exactly where it is banned', () => {
  const cases = samples.flatMap(([text, bannedIn]) =>
    everywhere.map((directory) => ({ directory, text, isBanned: bannedIn.includes(directory) })),
  );
  for (const text of focusedTests) cases.push({ directory: tests, text, isBanned: true });
  const rejected = rejectedFiles(new Map(cases.map(({ directory, text }, i) => [`${directory}/${i}.ts`, text])));
  const wrong = cases.filter(({ directory, isBanned }, i) => rejected.has(`${directory}/${i}.ts`) !== isBanned);
  assert.deepEqual(wrong, []);
});

test('the linter rejects an import cycle that consists only of types', () => {
  const importing = (name: string): string => `import type { T as U } from './${name}.ts'; export interface T { next: U }`;
  const files = new Map([
    [`${library}/a.ts`, importing('b')],
    [`${library}/b.ts`, importing('a')],
  ]);
  assert.deepEqual(rejectedFiles(files), new Set(files.keys()));
});

/** Lints the files with the repository's configuration, without types, and returns the paths that have errors. */
function rejectedFiles(files: ReadonlyMap<string, string>): Set<string> {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-lint-'));
  try {
    const config = JSON.parse(readFileSync(`${root}.oxlintrc.json`, 'utf8')) as object;
    writeFileSync(join(directory, '.oxlintrc.json'), JSON.stringify({ ...config, options: {} }));
    for (const path of everywhere) mkdirSync(join(directory, path), { recursive: true });
    for (const [path, text] of files) writeFileSync(join(directory, path), text);
    const args = [`${root}node_modules/oxlint/bin/oxlint`, '--format', 'json'];
    const { stdout } = spawnSync(process.execPath, args, { cwd: directory, encoding: 'utf8' });
    const { diagnostics } = JSON.parse(stdout) as { diagnostics: { filename: string }[] };
    return new Set(diagnostics.map(({ filename }) => filename.replaceAll('\\', '/')));
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
