/**
 * Tests that the catalogue of coverage points matches the `sometimes` calls in the sources.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { pointsOfTests, sometimesCatalogue } from '../../src/batch/sometimes-catalogue.ts';
import { scenarios } from '../../src/scenarios/table.ts';

const points = [...sometimesCatalogue.keys(), ...Object.values(pointsOfTests).flat()];
const packages = fileURLToPath(new URL('../../../../', import.meta.url));

/** Maps each name passed to the function `mark` to the source files that use it. */
function marksIn(mark: string): Map<string, string[]> {
  const call = new RegExp(`\\b${mark}\\(([^;{]*?)\\)`, 'g');
  const found = new Map<string, string[]>();
  for (const name of readdirSync(packages).filter((entry) => !entry.startsWith('.'))) {
    for (const file of sourcesOf(`${packages}${name}/src/`)) {
      for (const [, argument = ''] of readFileSync(file, 'utf8').matchAll(call)) {
        for (const [, single, double] of argument.matchAll(/'([^']*: [^']*)'|"([^"]*: [^"]*)"/g)) {
          const text = single ?? double ?? '';
          found.set(text, [...(found.get(text) ?? []), file]);
        }
      }
    }
  }
  return found;
}

function sourcesOf(directory: string): string[] {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  return names.filter((name) => name.endsWith('.ts')).map((name) => directory + name);
}

test('the catalogue lists exactly the coverage points in the sources', () => {
  const marked = [...marksIn('sometimes').keys()].sort();
  assert.deepEqual(points.toSorted(), marked);
});

test('each coverage point that is left to a test file is reached by it', () => {
  const printPoints = `import { setProbes } from '${new URL('../../../../base/dist/src/index.js', import.meta.url).href}';
    setProbes({ sometimes: (name) => console.log(name), buggify: () => false });`;
  for (const [file, expected] of Object.entries(pointsOfTests)) {
    const args = ['--import', `data:text/javascript,${encodeURIComponent(printPoints)}`, packages + file];
    const output = execFileSync(process.execPath, args, { encoding: 'utf8', env: {}, maxBuffer: 64 << 20 });
    for (const point of expected) assert.ok(output.includes(`${point}\n`), `${file} does not reach "${point}"`);
  }
});

test('the rarest coverage points are a small subset of the catalogue', () => {
  assert.ok([...sometimesCatalogue.values()].filter((seeds) => seeds > 1_000).length < points.length / 8);
});

test('each scripted scenario declares coverage points of the catalogue', () => {
  for (const { name, reaches } of scenarios) {
    assert.ok(reaches.length > 0 || name.startsWith('random/'), name);
    for (const point of reaches) assert.ok(sometimesCatalogue.has(point), `${name}: ${point}`);
  }
});

test('each coverage point and buggify name is used only once in the sources', () => {
  for (const mark of ['sometimes', 'buggify']) {
    for (const [name, files] of marksIn(mark)) assert.equal(files.length, 1, `${name}: ${files.join(', ')}`);
  }
});

test('each component has a minimum number of coverage points', () => {
  assert.ok(points.length >= 130, `${points.length} rare places`);
  for (const part of ['raft', 'replication', 'log', 'controller', 'groups', 'broker', 'fault']) {
    const count = points.filter((name) => name.startsWith(`${part}: `)).length;
    assert.ok(count >= 10, `${count} rare places in ${part}`);
  }
  assert.ok(marksIn('buggify').size >= 15);
});
