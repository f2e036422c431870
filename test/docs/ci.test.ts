/** The CI runner fails instead of silently checking less, and CONTRIBUTING.md describes all of its suites. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { programsOfStep, steps, suiteNames } from './ci-steps.ts';
import { root } from './manual.ts';

const needsBash = { skip: process.platform === 'win32' && 'needs bash' };

function run(file: string, args: readonly string[]) {
  const { status, stdout, stderr } = spawnSync(file, args, { cwd: root, encoding: 'utf8' });
  return { status, output: stdout + stderr };
}

test('every program that a CI step starts exists', () => {
  const programs = [...steps.keys()].flatMap(programsOfStep);
  assert.ok(programs.length > 30);
  assert.deepEqual(
    programs.filter((program) => !existsSync(root + program)),
    [],
  );
});

test('a CI step whose program or script is missing fails', needsBash, (context) => {
  const emptyTree = mkdtempSync(join(tmpdir(), 'jackdaw-ci-'));
  context.after(() => rmSync(emptyTree, { recursive: true }));
  cpSync(`${root}.ci`, join(emptyTree, '.ci'), { recursive: true });
  const { status, output } = run(join(emptyTree, '.ci/run'), ['simulator: seeds', 'upgrade from 0.1.0']);
  assert.equal(status, 1);
  assert.match(output, /packages\/sim\/src\/main\.ts does not exist/);
  assert.match(output, /^0 passed, 2 failed/m);
});

test('a misspelled suite or step is rejected before anything runs', needsBash, () => {
  assert.deepEqual(run(`${root}.ci/run`, ['--suite', 'fuzz', 'fuz']), {
    status: 2,
    output: "no suite is named 'fuz'; .ci/run --list shows them\n",
  });
  assert.deepEqual(run(`${root}.ci/run`, ['lint', 'lnit']), {
    status: 2,
    output: "no step matches 'lnit'; .ci/run --list shows them\n",
  });
});

test('the test runner rejects an argument that selects no test file', () => {
  const { status, output } = run(process.execPath, ['scripts/run-tests.mjs', 'prng', 'no-such-test']);
  assert.equal(status, 1);
  assert.match(output, /no test file has "no-such-test" in its path/);
});

test('CONTRIBUTING.md lists exactly the suites that exist', () => {
  const section = /## CI suites\n([^]*?)\n## /.exec(readFileSync(`${root}CONTRIBUTING.md`, 'utf8'))?.[1] ?? '';
  const documented = [...section.matchAll(/^\| `(\w+)` \|/gm)].map(([, name]) => name);
  assert.deepEqual(['setup', ...documented], suiteNames);
});
