/** Checks that every test that docs/internals/guards.md cites for a guard exists in the named file. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { root, sourceFiles } from '../tidy/source-tree.ts';

interface Citation {
  readonly file: string;
  readonly name: string;
}

const rows = readFileSync(`${root}docs/internals/guards.md`, 'utf8')
  .split('\n')
  .flatMap((line) => {
    const [, guard = '', tests = ''] = /^\| (.+) \| (.+) \|$/.exec(line) ?? [];
    return guard === '' || guard === 'guard' ? [] : [{ guard, tests: citationsOf(tests) }];
  });

/** Parses a list of citations in the form `file: title; title; file: title`. */
function citationsOf(text: string): Citation[] {
  let file = '';
  return text.split('; ').map((part) => {
    const [, named = '', name = part] = /^([\w-]+(?:\/[\w-]+)+): (.+)$/.exec(part) ?? [];
    if (named !== '') file = named;
    return { file, name };
  });
}

/** Whether a test title in the source contains `name`. The page omits the variable parts of titles. */
function hasTest(text: string, name: string): boolean {
  return [...text.matchAll(/^ *test\(\s*(['"`])(.*)\1,/gm)].some(([, , found = '']) => found.includes(name));
}

/** A citation has the end of the file's path, without `.test.ts` or `.slow.test.ts`. */
const isCited = (path: string, file: string): boolean => path.replace('.slow.', '.').endsWith(`/${file}.test.ts`);

test('every guard has its test', () => {
  const missing = rows.flatMap(({ guard, tests }) =>
    tests
      .filter(({ file, name }) => !sourceFiles.some(({ path, text }) => isCited(path, file) && hasTest(text, name)))
      .map(({ file, name }) => `${guard}: no test "${name}" in ${file}`),
  );
  assert.deepEqual(missing, []);
  assert.ok(rows.length > 40);
});
