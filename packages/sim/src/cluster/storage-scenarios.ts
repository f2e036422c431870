/**
 * Scenarios that test the state of a broker's disk after a crash. They cover partially written batches, and truncations that
 * had not reached the disk when the crash occurred.
 */
import type { Prng } from '@jackdaw/base';
import { fastFailover, busy, redundant, faultsOf, planWith, topicsOf, type Scenario } from './scenarios.ts';
import type { RunPlan } from './plan.ts';

export function withStorageScenario(prng: Prng, plan: RunPlan): RunPlan {
  return planWith(prng, plan, scenarios[prng.below(scenarios.length)] as Scenario);
}

/**
 * Makes all batches the same size. If a crash undoes a truncation, a stale batch can then start exactly at the new end of the
 * log.
 */
const even = {
  ...busy,
  idempotentSenders: 1,
  plainSenders: 2,
  weakSenders: 2,
  maxBurst: 1,
  compression: 0,
  recordBytes: 60,
  isKeyless: true,
  pauseMs: 25,
};
const cuts = { ...fastFailover, ...redundant, 'log.flush.offset.checkpoint.interval.ms': '100' };

const cutAndCrash: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['cut-and-crash', 'leader', 300, 500, 200],
    ['cut-and-crash', 'leader', 2_200, 2_500, 200],
  ]),
  settings: cuts,
  topics: topicsOf(prng, 3, 2),
  workload: { ...even, maxRecords: 300 },
  always: prng.chance(0.5) ? ['log: segment rolled early'] : [],
});

/**
 * Makes the broker append to a single segment, usually with one write per batch. A power loss can then drop any batch while
 * keeping the batch that follows it.
 */
const cutAndCrashByBatches: Scenario = (prng, plan) => {
  const change = cutAndCrash(prng, plan);
  return { ...change, settings: { ...change.settings, 'replica.fetch.max.bytes': '150' }, always: [] };
};

const scenarios: readonly Scenario[] = [
  cutAndCrash,
  cutAndCrashByBatches,
  cutAndCrashByBatches,
  // The power fails while multi-sector batches are being written.
  (prng) => ({
    faults: faultsOf(prng, [
      ['slow-disk', 'leader', 200, 300, 1_200],
      ['slow-disk', 'any', 200, 300, 1_200],
      ['power-cut-all', 'any', 700, 1_300, 100],
      ['slow-disk', 'leader', 2_600, 2_800, 1_200],
      ['power-cut', 'leader', 3_000, 3_300, 100],
    ]),
    settings: { ...fastFailover, ...redundant },
    topics: topicsOf(prng, 3, 2),
    workload: { ...busy, plainSenders: 2, weakSenders: 2, recordBytes: prng.between(600, 3_000), compression: 0 },
  }),
];
