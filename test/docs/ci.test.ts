/** The CI runner fails instead of silently checking less, and CONTRIBUTING.md describes all of its suites. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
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

/** Runs a copy of the runner whose gate has these steps. */
function runGate(context: TestContext, gateSteps: readonly string[], args: readonly string[] = []) {
  const tree = mkdtempSync(join(tmpdir(), 'jackdaw-ci-'));
  context.after(() => rmSync(tree, { recursive: true }));
  cpSync(`${root}.ci`, join(tree, '.ci'), { recursive: true });
  writeFileSync(join(tree, '.ci/steps.sh'), ['suite gate test', ...gateSteps, ''].join('\n'));
  return run(join(tree, '.ci/run'), args);
}

test('a skipped step fails the run only with --strict', needsBash, (context) => {
  const gateSteps = ['step "needs Java" 1 skip no Java'];
  const lenient = runGate(context, gateSteps);
  assert.deepEqual([lenient.status, lenient.output.endsWith('0 passed, 0 failed, 1 skipped\n')], [0, true]);
  const strict = runGate(context, gateSteps, ['--strict']);
  assert.deepEqual([strict.status, strict.output.endsWith('0 passed, 1 failed, 0 skipped\n')], [1, true]);
});

test('a background step runs beside the next step, and its failure fails the run', needsBash, (context) => {
  const { status, output } = runGate(context, [
    `background_step waits 1 bash -c 'until [[ -e flag ]]; do sleep 0.01; done; echo saw the flag; exit 3'`,
    'step signals 1 touch flag',
  ]);
  assert.equal(status, 1);
  assert.match(output, /saw the flag[^]*^waits .* s CPU {2}FAILED \(exit code 3\)\nsignals .* passed$/m);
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
