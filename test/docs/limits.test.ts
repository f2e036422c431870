/** Checks that docs/reference/limits.md matches the table of limits, and that the table matches the code. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { limitSections, limitTable, type Limit } from '@jackdaw/base';
import { limitsMarkdown } from '@jackdaw/broker';
import { root, sourceFiles } from '../tidy/source-tree.ts';

const rows = Object.entries<Limit>(limitTable);

test('the page is up to date; node packages/broker/dist/src/runtime/config/docs-main.js regenerates it', () => {
  const page = readFileSync(`${root}docs/reference/limits.md`, 'utf8');
  assert.equal(page, limitsMarkdown(page));
});

test('no two sections have a row of the same name', () => {
  assert.equal([...limitSections.values()].flatMap((section) => Object.keys(section)).length, rows.length);
});

test('every pool, ceiling and fixed limit is used outside the table', () => {
  const code = sourceFiles
    .filter(({ path }) => /^packages\/\w+\/src\//.test(path) && !path.startsWith('packages/base/src/limits/'))
    .map(({ text }) => text)
    .join('\n');
  const unused = rows.filter(([name, { kind }]) => kind !== 'kafka' && !code.includes(`'${name}'`) && !code.includes(`.${name}`));
  assert.deepEqual(
    unused.map(([name]) => name),
    [],
  );
});
