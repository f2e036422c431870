/**
 * Tests the summary of a batch of seeds, and the seed queue.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { SeedQueue } from '../../src/batch/batch.ts';
import { readCheckpoint, writeCheckpoint } from '../../src/batch/checkpoint.ts';
import { failureLine, finalLines, isGood, type BatchEnd } from '../../src/batch/report.ts';
import { maxRunsPerScenario, ScenarioCoverage } from '../../src/batch/scenario-coverage.ts';
import type { SeedOutcome } from '../../src/batch/seed-outcome.ts';
import { Tally } from '../../src/batch/tally.ts';
import type { Scenario } from '../../src/scenarios/scenario.ts';

function outcome(seed: number, change: Partial<SeedOutcome> = {}): SeedOutcome {
  return {
    seed,
    failure: null,
    hash: `hash${seed}`,
    events: 10,
    virtualMs: 1_000,
    cpuMs: 5,
    sometimes: [['a: b', 2]],
    ...change,
  };
}

function batchEnd(required: Record<string, number> = {}, missedByScenarios: string[] = []): BatchEnd {
  return { profile: 'cluster', elapsedMs: 1_000, catalogue: new Map(Object.entries(required)), missedByScenarios };
}

test('coverage points are summed over all seeds, excluding repeated runs', () => {
  const tally = new Tally();
  for (const seed of [1, 2, 1]) tally.add(outcome(seed));
  assert.equal(tally.sometimes.get('a: b'), 4);
  assert.equal(tally.seeds, 2);
  assert.equal(tally.compared, 1);
  assert.deepEqual(tally.failures, []);
});

test('a seed whose second run differs fails the determinism check', () => {
  const tally = new Tally();
  tally.add(outcome(1));
  tally.add(outcome(1, { hash: 'another' }));
  assert.equal(tally.failures[0]?.check, 'Determinism');
  assert.equal(isGood(tally, batchEnd()), false);
});

test('a coverage point is required once the batch has its number of seeds', () => {
  const tally = new Tally();
  const end = batchEnd({ 'a: b': 200, 'c: d': 200, 'e: f': 1_000 });
  for (let seed = 1; seed < 200; seed++) tally.add(outcome(seed));
  assert.equal(isGood(tally, end), true);
  tally.add(outcome(200));
  assert.equal(isGood(tally, end), false);
  assert.equal(isGood(tally, batchEnd({ 'a: b': 200, 'e: f': 1_000 })), true);
  const lines = finalLines(tally, end);
  assert.ok(lines.includes('NEVER REACHED c: d'));
  assert.ok(lines.includes('not reached by so few seeds: e: f'));
});

test('a scenario gets further seeds until it reaches its points, and fails the batch if it never does', () => {
  const scenario = (name: string, point: string): Scenario => ({ name, reaches: [point], draw: (_prng, plan) => plan });
  const [rare, blind] = [scenario('x/rare', 'a: b'), scenario('x/blind', 'a: b')];
  const coverage = new ScenarioCoverage({ scenarios: [rare, blind], scenarioOf: (seed) => (seed % 2 === 0 ? rare : blind) });
  const run: number[] = [];
  for (let seeds = coverage.nextSeeds(10); seeds.length > 0; seeds = coverage.nextSeeds(10)) {
    assert.equal(coverage.missed.length, 0);
    for (const seed of seeds) coverage.add(outcome(seed, seed === 14 ? {} : { sometimes: [] }));
    run.push(...seeds);
  }
  assert.deepEqual(
    run.filter((seed) => seed % 2 === 0),
    [10, 12, 14],
  );
  assert.deepEqual(coverage.missed, [`a: b (in ${maxRunsPerScenario} runs of x/blind)`]);
  assert.equal(isGood(new Tally(), batchEnd({}, coverage.missed)), false);
});

test('a failure is printed as one machine-readable line', () => {
  assert.equal(failureLine({ seed: 7, check: 'LogMatching', detail: 'first\nsecond' }), 'FAILED seed 7 check LogMatching: first');
});

test('the queue yields each seed once, and repeats every nth seed after its first run', () => {
  const queue = new SeedQueue({ firstSeed: 1, seeds: 30, checkDeterminism: 10 }, () => true);
  const given: number[] = [];
  for (let chunk = queue.next(); chunk.length > 0; chunk = queue.next()) {
    given.push(...chunk);
    for (const seed of chunk) queue.onOutcome(seed);
  }
  const twice = given.filter((seed, index) => given.indexOf(seed) !== index);
  assert.deepEqual(twice, [1, 11, 21]);
  assert.equal(new Set(given).size, 30);
});

test('the queue skips the seeds that are not selected, and yields added seeds', () => {
  const queue = new SeedQueue({ firstSeed: 1, seeds: 3, checkDeterminism: 0 }, (seed) => seed % 5 === 0);
  assert.deepEqual(queue.next(), [5, 10, 15]);
  assert.equal(queue.addExtra([]), false);
  assert.equal(queue.addExtra([20, 25]), true);
  assert.deepEqual([queue.next(), queue.next(), queue.next()], [[20], [25], []]);
});

test('a resumed batch runs only the seeds that have not passed, and judges the coverage of all seeds', (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-sim-'));
  context.after(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'seeds.json');
  const batch = { profile: 'cluster', scenario: '', firstSeed: 1, seeds: 6, checkDeterminism: 0 } as const;
  assert.equal(readCheckpoint(file, batch), undefined);
  const first = new Tally();
  for (const seed of [1, 2, 5]) first.add(outcome(seed));
  first.add(outcome(3, { failure: { seed: 3, check: 'Crash', detail: '' } }));
  writeCheckpoint(file, batch, first);

  const checkpoint = readCheckpoint(file, batch);
  assert.ok(typeof checkpoint === 'object');
  const resumed = new Tally(checkpoint);
  const seeds = new SeedQueue(batch, () => true, resumed.resumedSeeds).next();
  assert.deepEqual(seeds, [3, 4, 6]);
  for (const seed of [...seeds, 1]) resumed.add(outcome(seed, { sometimes: [['c: d', 1]] }));
  assert.equal(resumed.seeds, 6);
  assert.deepEqual(resumed.missed(batchEnd({ 'a: b': 6, 'c: d': 6, 'e: f': 6 }).catalogue), ['e: f']);
  assert.equal(
    readCheckpoint(file, { ...batch, firstSeed: 7 }),
    `${file} is the progress of 6 cluster seeds from 1, not of 6 cluster seeds from 7; delete it`,
  );
  writeFileSync(file, '{');
  assert.match(readCheckpoint(file, batch) as string, /^cannot resume from .*; delete it$/);
});
