/** Every benchmark runs in a CI step, so that none can break unnoticed. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { programsOfStep, steps } from '../test/docs/ci-steps.ts';
import { root } from '../test/docs/manual.ts';
import { allRows, readPlan } from './interfaces/plan.ts';
import { headlineWorks } from './rows/headline.ts';
import { works } from './rows/table.ts';
import { readCommandLine } from './run/command-line.ts';
import { faults } from './sick-broker/faults.ts';

/** Returns the arguments of each step that starts the program. */
function callsOf(program: string): string[][] {
  return [...steps.values()].flatMap((command) => {
    const words = command.split(/ +/);
    const at = words.indexOf(`dist/bench/${program}.js`);
    return at < 0 ? [] : [words.slice(at + 1)];
  });
}

const requests = callsOf('main').map(readCommandLine);

test('every program in bench/ belongs to a step', () => {
  const started = new Set([...steps.keys()].flatMap(programsOfStep));
  const programs = readdirSync(`${root}bench`, { recursive: true, encoding: 'utf8' })
    .map((name) => name.replaceAll('\\', '/'))
    .filter((name) => /^(?:[\w-]+|[\w-]+\/main|standalone\/[\w-]+)\.ts$/.test(name));
  for (const name of ['main.ts', 'jobs/main.ts', 'standalone/tier.ts']) assert.ok(programs.includes(name), name);
  assert.deepEqual(
    programs.filter((name) => !started.has(`bench/${name}`)),
    [],
  );
});

test('every row and every headline workload belongs to a step', () => {
  // `--quick` ignores the rows on its command line.
  const scheduled = new Set(requests.flatMap(({ mode, works }) => (mode === 'run' || mode === 'headline' ? works : [])));
  assert.deepEqual(
    [...works, ...headlineWorks].filter((work) => !scheduled.has(work)).map(({ name }) => name),
    [],
  );
});

test('a step runs the micro-benchmarks', () => {
  assert.ok(requests.some(({ mode, hasMicro }) => mode === 'quick' || (mode === 'run' && hasMicro)));
});

test('every row of the interface benchmark belongs to a step', () => {
  const scheduled = new Set(callsOf('interfaces/main').flatMap((args) => readPlan(args).sections.flatMap(({ rows }) => rows)));
  assert.deepEqual(
    allRows.filter((row) => !scheduled.has(row)).map(({ name }) => name),
    [],
  );
});

test('every fault of the sick-broker benchmark belongs to a step', () => {
  const calls = callsOf('sick-broker/main');
  assert.ok(calls.some((args) => args.includes('lost-writes') && !args.includes('--only')));
  const scheduled = calls
    .filter((args) => !args.includes('lost-writes'))
    .flatMap((args) => /--only (\S+)/.exec(args.join(' '))?.[1]?.split(',') ?? []);
  assert.deepEqual(
    faults.map(({ name }) => name).filter((name) => !scheduled.includes(name)),
    [],
  );
});
