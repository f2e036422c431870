/** Checks that every test that docs/internals/guards.md cites for a guard exists in the named file. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { root, sourceFiles } from '../tidy/source-tree.ts';

interface Citation {
  readonly file: string;
  readonly name: string;
}

/** The page's entries have the form "- `file`: title; title". */
const citations = [...readFileSync(`${root}docs/internals/guards.md`, 'utf8').matchAll(/^- `(.+?)`: (.+)$/gm)].flatMap(
  ([, file = '', titles = '']): Citation[] => titles.split('; ').map((name) => ({ file, name })),
);

/** Whether a test title in the source contains `name`. An ellipsis stands for a variable part of the title. */
function hasTest(text: string, name: string): boolean {
  const parts = name.split('…');
  const titles = [...text.matchAll(/^ *test\(\s*(['"`])(.*)\1,/gm)].map(([, , title = '']) => title);
  return titles.some((title) => parts.every((part) => title.includes(part)));
}

/** A citation has the end of the file's path, without `.test.ts` or `.slow.test.ts`. */
const isCited = (path: string, file: string): boolean => path.replace('.slow.', '.').endsWith(`/${file}.test.ts`);

test('every guard has its test', () => {
  const missing = citations
    .filter(({ file, name }) => !sourceFiles.some(({ path, text }) => isCited(path, file) && hasTest(text, name)))
    .map(({ file, name }) => `no test "${name}" in ${file}`);
  assert.deepEqual(missing, []);
  assert.ok(citations.length > 100);
});
