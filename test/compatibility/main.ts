/**
 * Runs each scenario on two builds, and fails if the new one lacks a result of the old one.
 *
 *   main.js OLD [NEW] [--only SCENARIO]    two built trees; NEW defaults to this one
 *
 * The complete results are saved in tmp/compatibility.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { findBreaks } from './compare.ts';
import { runScenario } from './run-scenario.ts';
import { scenarios } from './scenario.ts';
import { root } from './this-build.ts';

const { positionals, values } = parseArgs({ allowPositionals: true, options: { only: { type: 'string' } } });
const [oldBuild, newBuild = root] = positionals.map((path) => resolve(path));
const selected = [...scenarios].filter(([name]) => name === (values.only ?? name));
if (oldBuild === undefined || selected.length === 0)
  throw new Error(`usage: main.js OLD [NEW] [--only ${[...scenarios.keys()].join('|')}]`);
// These variables would configure the brokers, or direct the commands at another cluster.
for (const name of Object.keys(process.env)) if (/^(JACKDAW|KAFKA)_/.test(name)) Reflect.deleteProperty(process.env, name);
mkdirSync(`${root}tmp/compatibility`, { recursive: true });

for (const [name, steps] of selected) {
  const [before, after] = await Promise.all([runScenario(oldBuild, steps), runScenario(newBuild, steps)]);
  writeFileSync(`${root}tmp/compatibility/${name}.json`, JSON.stringify({ before, after }, null, 1));
  // A step that fails on both builds would compare nothing.
  const failed = newBuild === root ? after.filter(({ isAsExpected }) => !isAsExpected) : [];
  const problems = [
    ...failed.map(
      ({ step, status, output, errors }) => `${step}\n      ended with ${status}: ${(errors || output).slice(0, 300)}`,
    ),
    ...findBreaks(before, after),
  ];
  const added = before.filter(({ isAsExpected }) => !isAsExpected);
  for (const step of new Set(added.map((result) => result.step.replace(/ -o \w+$/, '')))) console.log(`new   ${step}`);
  for (const problem of problems) console.log(`FAIL  ${problem}`);
  console.log(`${name}: ${before.length - added.length} results compared, ${problems.length} problem(s)`);
  if (problems.length > 0) process.exitCode = 1;
}
