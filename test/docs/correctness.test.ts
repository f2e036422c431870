/** Checks that every invariant cited by number in the repository is defined exactly once in docs/internals/correctness.md. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { root, sourceFiles } from '../tidy/source-tree.ts';

const label = '[A-H]\\d{1,2}';
const list = `${label}(?:(?:, | and )${label})*`;
/** Matches citations in comments and documents, such as "(A14, B3)", and in test titles, such as "'A14: …". */
const citations = new RegExp(`\\((${list})[);,:]|['"\`](${list}): `, 'g');

const defined = [
  ...readFileSync(`${root}docs/internals/correctness.md`, 'utf8').matchAll(new RegExp(`^\\| (${label}) \\|`, 'gm')),
].map(([, name]) => name ?? '');

function labelsIn(text: string): string[] {
  return [...text.matchAll(citations)].flatMap(([whole]) => whole.match(new RegExp(label, 'g')) ?? []);
}

test('every invariant cited by a source file, test or mutant is defined', () => {
  const catalogue = `${root}test/mutants/catalogue/`;
  const broken = readdirSync(catalogue).map((name) => {
    const [, labels = ''] = /^breaks: (.*)$/m.exec(readFileSync(catalogue + name, 'utf8')) ?? [];
    return { path: name, cited: labels.split(', ') };
  });
  const cited = [...sourceFiles.map(({ path, text }) => ({ path, cited: labelsIn(text) })), ...broken];
  assert.ok(cited.reduce((sum, one) => sum + one.cited.length, 0) > 1_000);
  const missing = cited.flatMap(({ path, cited: labels }) =>
    labels.filter((name) => !defined.includes(name)).map((name) => `${path} cites ${name}`),
  );
  assert.deepEqual(missing, []);
});

test('no invariant is defined twice', () => {
  assert.equal(new Set(defined).size, defined.length);
  assert.ok(defined.length > 90);
});
