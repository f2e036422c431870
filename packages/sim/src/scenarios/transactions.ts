/**
 * Workloads and scenarios for transactions. Coordinators and leaders crash between the steps of a transaction, requests arrive
 * late, and the cluster uses an old transaction protocol version or changes the version during the run.
 */
import type { Prng } from '@jackdaw/base';
import type { FaultKind } from '../faults/actions.ts';
import { pick } from '../faults/context.ts';
import type { WorkloadPlan } from '../workload/plan.ts';
import { busy, fastFailover, faultsOf, redundant, scripted, topicsOf, type Scenario } from './scenario.ts';

const transacting: Partial<WorkloadPlan> = {
  ...busy,
  plainSenders: 0,
  weakSenders: 0,
  hastySenders: 0,
  groupMembers: 0,
  roughMembers: 0,
  hasTrimmer: false,
  transactors: 2,
  copiers: 2,
  pauseMs: 30,
};

const killers: readonly FaultKind[] = ['kill', 'kill', 'kill-at-effect', 'power-cut', 'stop', 'isolate', 'pause'];

/** A series of failures, so that transactions are interrupted at different steps. */
export const killedTransactionCoordinators: Scenario = {
  name: 'transactions/kills',
  reaches: ['transactions: decision carried out by another coordinator'],
  draw: scripted((prng) => ({
    faults: faultsOf(
      prng,
      [0, 1, 2, 3, 4].map((at) => {
        const target = prng.chance(0.7) ? 'coordinator' : 'leader';
        return [pick(prng, killers), target, 300 + at * 700, 900 + at * 700, prng.between(100, 600)] as const;
      }),
    ),
    settings: { ...fastFailover, ...redundant },
    topics: topicsOf(prng, 3),
    workload: { ...transacting, ...drawProtocol(prng) },
  })),
};

function drawProtocol(prng: Prng): Partial<WorkloadPlan> {
  if (prng.chance(0.6)) return { transactionVersion: 2, lateRequests: prng.chance(0.5) ? 0 : 0.02 + prng.float() * 0.1 };
  return { transactionVersion: prng.chance(0.7) ? 0 : 1, raisesTransactionVersion: prng.chance(0.5) };
}

/** No crashes, so that any failure is caused by late requests. */
export const lateTransactionRequests: Scenario = {
  name: 'transactions/late-requests',
  reaches: ['transactions: request waits for the one before'],
  draw: scripted((prng) => ({
    faults: [],
    settings: { ...fastFailover, ...redundant, 'request.timeout.ms': '500' },
    topics: topicsOf(prng, 3),
    workload: { ...transacting, transactionVersion: 2, lateRequests: 0.15 },
    rpc: { loss: 0, duplicates: 0, reordering: 0, lateCalls: prng.chance(0.7) ? 0.1 : 0 },
    isAlone: true,
  })),
};

/** Coordinators rewrite their logs continuously while they fail over. */
export const rewrittenLogs: Scenario = {
  name: 'transactions/snapshots',
  reaches: ['broker: coordinator log trimmed after a snapshot'],
  draw: scripted((prng) => ({
    faults: faultsOf(
      prng,
      [0, 1, 2].map(
        (at) => [prng.chance(0.5) ? 'kill' : 'stop', 'coordinator', 1_000 + at * 1_000, 1_500 + at * 1_000, 300] as const,
      ),
    ),
    settings: { ...fastFailover, ...redundant },
    topics: topicsOf(prng, 3),
    workload: { ...transacting, ...drawProtocol(prng) },
    isBuggy: true,
    always: ['broker: coordinator snapshot taken early'],
  })),
};

/** Randomly chooses the transactional clients to add to an ordinary workload. */
export function drawTransactions(prng: Prng): Partial<WorkloadPlan> {
  const transactors = prng.between(0, 2);
  return { transactors, copiers: transactors === 0 ? 2 : prng.below(3), ...drawProtocol(prng) };
}

/**
 * Randomly chooses the probability that an inter-broker transaction request or response is delayed (`lateCalls`). The
 * probability is 0 in most runs.
 */
export function drawLateCalls(prng: Prng): number {
  return prng.chance(0.15) ? 0.05 + prng.float() * 0.3 : 0;
}
