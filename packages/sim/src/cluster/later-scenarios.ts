/**
 * Scenarios for delayed delivery. They cover delayed topics, scheduled records and retries, with clock jumps and broker
 * failures at each step of a delivery.
 *
 * The scenarios have their own random number generator, so that they do not change the plans of runs that do not use them.
 */
import type { Prng } from '@jackdaw/base';
import type { FaultAction, FaultKind } from '../faults/actions.ts';
import { pick } from '../faults/context.ts';
import type { WorkloadPlan } from '../workload/plan.ts';
import { fastFailover, redundant, faultsOf, topicsOf, type Change, type Scenario } from './scenarios.ts';

/** A minimal background workload, which keeps these runs fast. */
const quiet: Partial<WorkloadPlan> = {
  idempotentSenders: 1,
  plainSenders: 0,
  hastySenders: 0,
  weakSenders: 0,
  readers: 1,
  pauseMs: 200,
  maxRecords: 10,
  groupMembers: 0,
  roughMembers: 0,
  transactors: 0,
  copiers: 0,
  hasEndObserver: false,
  hasCommitter: false,
  hasAdmin: false,
  hasTenant: false,
  hasTrimmer: false,
  hasProber: false,
  hasRepeater: false,
  hasSeeker: false,
  hasMover: false,
};

/** Faults that cannot destroy committed data. */
const harmless: readonly FaultKind[] = [
  ...(['kill', 'kill-at-effect', 'power-cut', 'stop', 'pause', 'isolate'] as const),
  ...(['one-way-in', 'bridge', 'reset-connections', 'slow-disk'] as const),
];

function changeOf(prng: Prng, workload: Partial<WorkloadPlan>, faults: readonly FaultAction[]): Change {
  const jumps = [300, 900, 1_500, 2_100, 2_700, 3_300].filter(() => prng.chance(0.6));
  return {
    faults: [
      ...faults,
      ...faultsOf(
        prng,
        jumps.map((atMs) => ['clock-jump', 'any', atMs, atMs + 600] as const),
      ),
    ],
    settings: {
      ...fastFailover,
      ...redundant,
      'unclean.leader.election.enable': 'false',
      ...(prng.chance(0.3) && { 'replica.selector.class': 'rack-aware' }),
    },
    topics: topicsOf(prng, 3, 1),
    workload: { ...quiet, ...workload },
    isAlone: true,
    isBuggy: prng.chance(0.3),
  };
}

/** Returns a series of faults. Most are of the `aimed` kind, which fires when a delivery reaches a specific step. */
function strikes(prng: Prng, aimed: FaultKind, others: readonly FaultKind[]): FaultAction[] {
  return faultsOf(
    prng,
    [600, 1_400, 2_200, 3_000, 3_700].map((atMs) => {
      return [prng.chance(0.7) ? aimed : pick(prng, others), 'leader', atMs, atMs + 300, 300] as const;
    }),
  );
}

const delays: Scenario = (prng) => {
  const faults = strikes(prng, 'fail-in-release', [...harmless, 'power-cut-all', 'power-cut-all', 'power-cut-all']);
  return changeOf(prng, { deliveryDelayMs: pick(prng, [30, 200, 700]) }, faults);
};

const changedDelays: Scenario = (prng) =>
  changeOf(prng, { deliveryDelayMs: pick(prng, [200, 700]), changesDelay: true }, strikes(prng, 'fail-in-release', harmless));

const schedules: Scenario = (prng) =>
  changeOf(prng, { schedulers: prng.between(1, 2) }, strikes(prng, 'fail-in-round', [...harmless, 'power-cut-all']));

const retries: Scenario = (prng) =>
  changeOf(prng, { hasRetries: true }, strikes(prng, 'fail-in-round', [...harmless, 'power-cut-all']));

/** The fault injection points that make a leader wait for each batch to be replicated before it sends the next. */
export const batchByBatch: readonly string[] = ['broker: one batch in a push', 'broker: small window of a replication stream'];

/**
 * A scenario in which a schedule partition's leader fails in the middle of an append, leaving control records without the client
 * batch that they describe. In most runs no record is due during the faults. Otherwise the new leader would append a delivery
 * round first, and the producer's retry would never directly follow the orphaned control records.
 */
const cutAppends: Scenario = (prng) => {
  const faults = strikes(prng, 'fail-in-append', harmless);
  const schedulers = prng.between(1, 2);
  if (prng.chance(0.25)) return { ...changeOf(prng, { schedulers, hasRetries: true }, faults), always: batchByBatch };
  // Passing `faults` again drops the clock jumps that `changeOf` adds, which could make records due early.
  return { ...changeOf(prng, { schedulers, extraScheduleDelayMs: 5_000 }, faults), faults, always: batchByBatch };
};

export const laterScenarios: readonly Scenario[] = [
  delays,
  delays,
  changedDelays,
  schedules,
  schedules,
  schedules,
  retries,
  retries,
  cutAppends,
];
