/** The CI runner fails instead of silently checking less, and docs/internals/testing.md describes all of its suites. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { pathToFileURL } from 'node:url';
import { chooseRows, table as faultTable } from '../faults/table.ts';
import { programsOfStep, steps, suiteNames } from './ci-steps.ts';
import { root } from './manual.ts';

const needsBash = { skip: process.platform === 'win32' && 'needs bash' };
/** macOS ships with bash 3.2 and without `timeout`. */
const hasRunnerTools = spawnSync('bash', ['-c', '((BASH_VERSINFO[0] >= 4)) && timeout --version']).status === 0;
const needsRunner = { skip: needsBash.skip || (!hasRunnerTools && '.ci/run needs bash 4 or later and GNU timeout') };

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

test('a CI step whose program or script is missing fails', needsRunner, (context) => {
  const emptyTree = mkdtempSync(join(tmpdir(), 'jackdaw-ci-'));
  context.after(() => rmSync(emptyTree, { recursive: true }));
  cpSync(`${root}.ci`, join(emptyTree, '.ci'), { recursive: true });
  const { status, output } = run(join(emptyTree, '.ci/run'), ['simulator: seeds', 'upgrade from 0.8.0']);
  assert.equal(status, 1);
  assert.match(output, /packages\/sim\/src\/main\.ts does not exist/);
  assert.match(output, /^0 passed, 2 failed/m);
});

/** Returns a directory with a copy of the runner, whose table begins with a gate and continues with these lines. */
function treeWith(context: TestContext, gateSteps: readonly string[]) {
  const tree = mkdtempSync(join(tmpdir(), 'jackdaw-ci-'));
  context.after(() => rmSync(tree, { recursive: true }));
  cpSync(`${root}.ci`, join(tree, '.ci'), { recursive: true });
  writeFileSync(join(tree, '.ci/steps.sh'), ['suite gate test', ...gateSteps, ''].join('\n'));
  return tree;
}

function runGate(context: TestContext, gateSteps: readonly string[], args: readonly string[] = []) {
  return run(join(treeWith(context, gateSteps), '.ci/run'), args);
}

function stepsInSummary(output: string) {
  return [...output.matchAll(/^(.+?) +\d+ s +\d+ s CPU/gm)].map(([, name]) => name);
}

test('a skipped step fails the run only with --strict', needsRunner, (context) => {
  const gateSteps = ['step "needs Java" 1 skip no Java'];
  const lenient = runGate(context, gateSteps);
  assert.deepEqual([lenient.status, lenient.output.endsWith('0 passed, 0 failed, 1 skipped\n')], [0, true]);
  const strict = runGate(context, gateSteps, ['--strict']);
  assert.deepEqual([strict.status, strict.output.endsWith('0 passed, 1 failed, 0 skipped\n')], [1, true]);
});

test('a step that skips a part fails with --strict', needsRunner, (context) => {
  const gateSteps = ['verdict: kept; SKIPPED: bridge', 'ℹ skipped 2', '﹣ a suite # needs root', 'ℹ skipped 0'].map(
    (line, i) => `step s${i} 1 echo '${line}'`,
  );
  assert.match(runGate(context, gateSteps).output, /passed, but partly skipped[^]*^4 passed, 0 failed/m);
  assert.match(runGate(context, gateSteps, ['--strict']).output, /^1 passed, 3 failed/m);
});

test('--resume repeats only the steps that have not passed in full', needsRunner, (context) => {
  const tree = treeWith(context, ['step once 1 mkdir made', 'step fixed 1 test -e fix']);
  const resume = (...args: string[]) => run(join(tree, '.ci/run'), ['--resume', ...args]);
  assert.match(resume('--product', '0').output, /^1 passed, 1 failed/m);
  rmSync(join(tree, 'made'), { recursive: true });
  assert.match(resume().output, /^1 passed, 1 failed/m);
  assert.ok(existsSync(join(tree, 'made')));
  writeFileSync(join(tree, 'fix'), '');
  assert.match(resume().output, /^once .* passed at \S+ with TEST_SEED=\d+\nfixed .* passed\n2 passed, 0 failed/m);
});

test('every fault belongs to a step', () => {
  const commands = [...steps.values()].filter((command) => command.includes('test/faults/main.js'));
  const scheduled = chooseRows(commands.flatMap((command) => /--only (\S+)/.exec(command)?.[1]?.split(',') ?? []));
  assert.deepEqual(
    faultTable.filter((row) => !scheduled.includes(row)).map(({ name }) => name),
    [],
  );
});

test('--release is strict, and continues from the results and checkpoints in .ci/release alone', needsRunner, (context) => {
  const tree = treeWith(context, [
    'step once 1 mkdir made',
    'step long 1 echo $(checkpoint --resume seeds.json)',
    'step "needs Java" 1 skip no Java',
  ]);
  const runner = join(tree, '.ci/run');
  rmSync(join(tree, '.ci/release'), { recursive: true, force: true });
  assert.match(run(runner, ['--release']).output, /^--resume \.ci\/release\/seeds\.json$[^]*^2 passed, 1 failed/m);
  rmSync(join(tree, 'tmp'), { recursive: true });
  assert.match(run(runner, ['--release']).output, /^2 passed, 1 failed/m);
  const rows = readFileSync(join(tree, '.ci/release/results.tsv'), 'utf8').trimEnd().split('\n');
  assert.deepEqual(
    rows.map((row) => row.split('\t', 2).join(': ')),
    ['step: result', 'once: passed', 'long: passed', 'needs Java: FAILED (skipped, with --strict)'],
  );
  assert.doesNotMatch(run(runner, ['long']).output, /seeds\.json/);
});

test('every simulator profile has a step with enough seeds to require all of its coverage points', async () => {
  const { profiles } = (await import(pathToFileURL(`${root}packages/sim/dist/src/batch/profiles.js`).href)) as {
    profiles: Record<string, { requiredPoints?: ReadonlyMap<string, number> }>;
  };
  const batches = [...steps.values()].filter(
    (command) => command.includes('sim/dist/src/main.js') && !command.includes('--scenario'),
  );
  for (const [name, { requiredPoints }] of Object.entries(profiles)) {
    const sizes = batches
      .filter((command) => (/--profile (\w+)/.exec(command)?.[1] ?? 'cluster') === name)
      .map((command) => Number(/--seeds \D*(\d+)/.exec(command)?.[1]));
    assert.ok(Math.max(...sizes) >= Math.max(1, ...(requiredPoints?.values() ?? [])), name);
  }
});

test('one step runs every mutant', () => {
  const commands = [...steps.values()].filter((command) => command.includes('test/mutants/main.js'));
  assert.equal(commands.filter((command) => !/--(only|sample|tries|seeds|minutes|with)\b/.test(command)).length, 1);
});

test('a background step runs beside the next step, and its failure fails the run', needsRunner, (context) => {
  const { status, output } = runGate(context, [
    `background_step waits 1 bash -c 'until [[ -e flag ]]; do sleep 0.01; done; echo saw the flag; exit 3'`,
    'step signals 1 touch flag',
  ]);
  assert.equal(status, 1);
  assert.match(output, /saw the flag[^]*^waits .* s CPU {2}FAILED \(exit code 3\)\nsignals .* passed$/m);
});

const rotatingSteps = [
  'step first 1 touch gate-passed',
  'suite product test',
  `step waits 1 bash -c 'test -e gate-passed; until [[ -e flag ]]; do sleep 0.01; done'`,
  'step signals 1 touch flag',
  'spare_step sizes 1 echo "size $(sized 100 10), part $(part 4)"',
  'turn 1/2 step even 1 true',
  'turn 2/2 step odd 1 false',
  'suite packaging test deploy',
  'step image 1 true',
];

test('--product runs the gate, and then one rotation of the other steps side by side', needsRunner, (context) => {
  const even = runGate(context, rotatingSteps, ['--product', '6']);
  assert.deepEqual([even.status, stepsInSummary(even.output)], [0, ['first', 'waits', 'signals', 'sizes', 'even']]);
  assert.deepEqual(even.output.match(/^size .*/gm), ['size 10, part 3/4']);
  assert.match(even.output, /in another rotation: odd\n/);
  const odd = runGate(context, rotatingSteps, ['--product', '7']);
  assert.deepEqual([odd.status, stepsInSummary(odd.output).at(-1)], [1, 'odd']);
});

test('without --product, every step of a suite runs in full', needsRunner, (context) => {
  const { output } = runGate(context, ['suite product test', ...rotatingSteps.slice(3)], ['--suite', 'product']);
  assert.deepEqual(stepsInSummary(output), ['signals', 'sizes', 'even', 'odd']);
  assert.match(output, /^size 100, part 1\/1$/m);
});

test('eight rotations cover every part and every turn', () => {
  const table = readFileSync(`${root}.ci/steps.sh`, 'utf8');
  const parts = [...table.matchAll(/^turn (\d+)\/(\d+)|\(part (\d+)\)/gm)];
  assert.ok(parts.length > 10);
  for (const [text, index = '1', ofTurn, ofPart] of parts) {
    const count = Number(ofTurn ?? ofPart);
    assert.ok(8 % count === 0 && Number(index) >= 1 && Number(index) <= count, text);
  }
});

test('--changed runs only the suites whose inputs differ from the commit', needsRunner, (context) => {
  const tree = treeWith(context, rotatingSteps);
  const git = (...args: string[]) =>
    run('git', ['-C', tree, '-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args]);
  writeFileSync(join(tree, 'deploy'), 'old');
  for (const args of [['init'], ['add', '.'], ['commit', '--no-gpg-sign', '-m', 'base']]) assert.equal(git(...args).status, 0);
  const changed = () => run(join(tree, '.ci/run'), ['--changed', 'HEAD']);
  assert.deepEqual(changed(), { status: 0, output: "No suite's inputs have changed since HEAD.\n" });
  writeFileSync(join(tree, 'deploy'), 'new');
  assert.deepEqual(stepsInSummary(changed().output), ['image']);
  assert.equal(run(join(tree, '.ci/run'), ['--changed', 'no-such-commit']).status, 2);
});

test('every input of a suite exists', needsBash, () => {
  const check = 'suite() { for path in "${@:3}"; do compgen -G "$path" >/dev/null || echo "$path"; done; }';
  const ignored =
    'for name in step background_step await_background_steps spare_step turn sized part checkpoint; ' +
    'do eval "$name() { :; }"; done';
  assert.deepEqual(run('bash', ['-c', `${check}; ${ignored}; source .ci/steps.sh`]), { status: 0, output: '' });
});

test('a misspelled suite or step is rejected before anything runs', needsRunner, () => {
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

test('docs/internals/testing.md lists exactly the suites that exist', () => {
  const section = /## CI suites\n([^]*?)\n## /.exec(readFileSync(`${root}docs/internals/testing.md`, 'utf8'))?.[1] ?? '';
  const documented = [...section.matchAll(/^\| `(\w+)` \|/gm)].map(([, name]) => name);
  assert.deepEqual(['setup', ...documented], suiteNames);
});
