/**
 * Checks that the mutant catalogue matches the sources, because a mutant that no longer applies would silently prove nothing.
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { choose, readCatalogue, repository, sample } from './catalogue.ts';
import { orderOf } from './seed-order.ts';
import { applyHunks, MutantError, parseMutant, type Mutant } from './mutant.ts';

const header = 'bug: a bug\nseen: somewhere\nbreaks: A1, F15\n';
const named = (name: string): Mutant => ({
  name,
  bug: '',
  seen: '',
  breaks: [],
  needs: [],
  plan: '',
  outside: '',
  test: '',
  files: [],
});
const hunk = '--- find\n  one();\n--- put\n  two();\n--- end\n';

test('every mutant applies to the sources, each hunk exactly once', () => {
  for (const mutant of readCatalogue()) {
    for (const file of mutant.files) applyHunks(mutant.name, file, readFileSync(repository + file.path, 'utf8'));
  }
});

test('the catalogue has at least forty mutants, and no two make the same change', () => {
  const catalogue = readCatalogue();
  assert.ok(catalogue.length >= 40, `${catalogue.length} mutants`);
  const changes = new Map<string, string>();
  for (const { name, files } of catalogue) {
    const change = JSON.stringify(files);
    assert.equal(changes.get(change), undefined, `${name} and ${changes.get(change)} are the same`);
    changes.set(change, name);
  }
});

test('a mutant file is parsed into its headers, files and hunks', () => {
  const mutant = parseMutant('m', `${header}\nfile: packages/x/src/a.ts\n${hunk}file: packages/y/src/b.ts\n${hunk}${hunk}`);
  assert.deepEqual(mutant.breaks, ['A1', 'F15']);
  assert.deepEqual(
    mutant.files.map(({ path, hunks }) => [path, hunks.length]),
    [
      ['packages/x/src/a.ts', 1],
      ['packages/y/src/b.ts', 2],
    ],
  );
  assert.deepEqual(mutant.files[0]?.hunks[0], { find: '  one();', put: '  two();' });
});

test('a mutant that the simulator cannot detect names the test that does', () => {
  const mutant = parseMutant(
    'm',
    `${header}outside: no sockets\ntest: packages/x/test/a.test.ts\nneeds: a: b; c: d\nfile: a.ts\n${hunk}`,
  );
  assert.deepEqual([mutant.outside, mutant.test, mutant.needs], ['no sockets', 'packages/x/test/a.test.ts', ['a: b', 'c: d']]);
});

test('every test, saved plan and scenario that a mutant names exists', () => {
  for (const { name, test: testFile, plan, needs } of readCatalogue()) {
    for (const path of [testFile, plan]) assert.ok(existsSync(repository + path), `${name}: there is no ${path}`);
    for (const [, scenario, subject] of needs.flatMap((need) => [...need.matchAll(/^scenario (([a-z]*).*)/g)])) {
      const source = readFileSync(`${repository}packages/sim/src/scenarios/${subject}.ts`, 'utf8');
      assert.ok(source.includes(`name: '${scenario}'`), `${name}: there is no scenario ${scenario}`);
    }
  }
});

test('a sample depends only on its key, and has only mutants that are quick to kill', () => {
  const catalogue = [
    named('unknown'),
    { ...named('by-fault'), needs: ['fault kill'] },
    { ...named('by-test'), test: 'a.test.ts' },
    { ...named('by-plan'), plan: 'a.json' },
    { ...named('by-scenario'), needs: ['scenario a/b'] },
  ];
  const names = (key: string) => sample(catalogue, 2, key).map(({ name }) => name);
  assert.equal(names('a').length, 2);
  assert.deepEqual(names('a'), names('a'));
  assert.deepEqual(new Set(['a', 'b', 'c', 'd', 'e', 'f'].flatMap(names)), new Set(['by-test', 'by-plan', 'by-scenario']));
});

test('seeds that meet the needs of a mutant run first, or else those that maximize coverage', () => {
  const run = (seed: number, ...reached: string[]) => {
    return { seed, failure: null, hash: '', cpuMs: 1, sometimes: reached.map((name) => [name, 1] as const) };
  };
  const plan = (maxRecords: number, ...kinds: string[]) => {
    const faults = kinds.map((kind) => ({ kind }));
    return {
      scenario: `s/${maxRecords}`,
      faults,
      settings: { 'log.roll.ms': '200' },
      chaosMs: 0,
      nodes: [1, 2],
      workload: { maxRecords },
    };
  };
  const guides = [run(1, 'a: a'), run(2, 'a: a', 'b: b'), run(3, 'c: c'), run(4, 'a: a', 'b: b', 'd: d')];
  const plans = new Map([plan(9), plan(5, 'kill'), plan(7, 'kill', 'kill'), plan(1)].map((one, i) => [i + 1, one]));
  const order = (...needs: string[]) => orderOf({ plans, guides, needs });
  assert.deepEqual(order(), [4, 3, 1, 2]);
  assert.deepEqual(order('b: b'), [4, 2, 3, 1]);
  assert.deepEqual(order('fault kill', 'setting log.roll.ms=200', 'plan nodes.length=2'), [3, 2, 4, 1]);
  assert.deepEqual(order('fault kill', 'scenario s/9'), [1, 3, 2, 4]);
});

test('a mutant file with a missing or unknown part is rejected', () => {
  const file = 'file: packages/x/src/a.ts\n';
  const wrong: [string, RegExp][] = [
    [`bug: b\nbreaks: A1\n${file}${hunk}`, /no header seen/],
    [`${header}fix: f\n${file}${hunk}`, /fix is no header/],
    [`bug: b\nseen: s\nbreaks: Z1\n${file}${hunk}`, /Z1 is no statement/],
    [`${header}outside: o\n${file}${hunk}`, /belong together/],
    [`${header}${hunk}`, /a hunk before any file/],
    [`${header}${file}`, /a file without hunks/],
    [`${header}${file}--- find\none\n--- put\ntwo\n`, /without --- end/],
    [`${header}${file}--- find\none\n--- put\none\n--- end\n`, /changes nothing/],
    [`${header}${file}${hunk}stray\n`, /neither a header/],
  ];
  for (const [text, message] of wrong) assert.throws(() => parseMutant('m', text), message);
});

test('a hunk that matches nowhere or more than once is rejected', () => {
  const file = { path: 'a.ts', hunks: [{ find: 'one', put: 'two' }] };
  assert.equal(applyHunks('m', file, 'zero one three'), 'zero two three');
  assert.throws(() => applyHunks('m', file, 'zero'), /does not have: one/);
  assert.throws(() => applyHunks('m', file, 'one and one'), /more than once: one/);
});

test('a full name selects one mutant, and a substring selects several', () => {
  const catalogue = [named('vote'), named('vote-twice'), named('torn')];
  const names = (selectors: string[]) => choose(catalogue, selectors).map(({ name }) => name);
  assert.deepEqual(names(['vote']), ['vote']);
  assert.deepEqual(names(['twice', 'torn']), ['vote-twice', 'torn']);
  assert.deepEqual(names([]), ['vote', 'vote-twice', 'torn']);
  assert.throws(() => choose(catalogue, ['other']), MutantError);
});
