/**
 * Tests the parsing of the simulator's command line.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readCommand } from '../../src/batch/command-line.ts';

const read = (...args: string[]): ReturnType<typeof readCommand> => readCommand(args, 4);

test('--seed selects a single run, and --seeds a batch on all cores', () => {
  assert.deepEqual(read('--seed', '42'), {
    kind: 'single',
    profile: 'cluster',
    source: { seed: 42 },
    isTraced: false,
    save: null,
  });
  assert.deepEqual(read('--seeds', '2000'), {
    kind: 'batch',
    profile: 'cluster',
    scenario: '',
    seeds: 2_000,
    firstSeed: 1,
    jobs: 4,
    stopsAtFailure: false,
    isQuiet: false,
    json: null,
    resume: null,
    checkDeterminism: 20,
    seedTimeoutMs: 60_000,
  });
});

test('a saved plan can be traced and minimized', () => {
  assert.deepEqual(read('--plan', 'p.json', '--trace'), {
    kind: 'single',
    profile: 'cluster',
    source: { file: 'p.json' },
    isTraced: true,
    save: null,
  });
  const short = { kind: 'minimise', source: { file: 'p.json' }, save: 'short.json', maxRuns: 50 };
  assert.deepEqual(read('--plan', 'p.json', '--minimise', '--save', 'short.json', '--max-runs', '50'), short);
});

test('invalid arguments are rejected', () => {
  for (const args of [
    [],
    ['--seed', 'x'],
    ['--seed', '1', '--seeds', '2'],
    ['--seeds', '0'],
    ['--seeds', '5', '--trace'],
    ['--seeds', '5', '--profile', 'toString'],
    ['--seeds', '5', '--scenario', 'none'],
    ['--seeds', '5', '--scenario', 'quorum', '--profile', 'tier'],
    ['--seed', '5', '--scenario', 'quorum'],
    ['--seed', '5', '--minimise', '--profile', 'tier'],
    ['-q'],
  ]) {
    assert.equal(read(...args).kind, 'wrong', args.join(' '));
  }
});
