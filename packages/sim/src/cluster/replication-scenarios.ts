/**
 * Scenarios that test whether leaders and the controller track the state of replicas correctly. They cover unreplicated records
 * at the end of a log, delayed ISR changes, fenced brokers that restart, and min ISR changes while the ISR is empty. The steps
 * are in faults/replication-scenarios.ts.
 */
import { fastFailover, busy, redundant, faultsOf, topicsOf, type Scenario } from './scenarios.ts';

const relayedTails: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['relay-tail', 'any', 200, 500],
    ['relay-tail', 'any', 2_500, 3_000],
  ]),
  settings: { ...fastFailover, ...redundant, 'replica.lag.time.max.ms': '3000' },
  topics: topicsOf(prng, 2),
  workload: { ...busy, weakSenders: 1, hasTrimmer: false, maxRecords: 400 },
});

const clearedElrs: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['clear-elr', 'any', 200, 700],
    ['clear-elr', 'any', 2_200, 2_700],
  ]),
  settings: { ...fastFailover, 'jackdaw.durability': 'fsync' },
  topics: topicsOf(prng, 1, 4).map((topic) => ({ ...topic, minInsyncReplicas: 1 })),
  workload: busy,
});

const fencedRestarts: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['fenced-restart', 'any', 200, 600],
    ['fenced-restart', 'any', 2_300, 2_700],
  ]),
  settings: { ...fastFailover, ...redundant, 'replica.lag.time.max.ms': '3000' },
  topics: topicsOf(prng, 2),
  workload: { ...busy, weakSenders: 1 },
});

const lateIsrChanges: Scenario = (prng) => ({
  faults: faultsOf(prng, [['late-isr-change', 'any', 100, 400]]),
  settings: { ...fastFailover, ...redundant, 'broker.session.timeout.ms': '9000', 'replica.lag.time.max.ms': '300' },
  topics: topicsOf(prng, 3, 6),
  workload: { ...busy, weakSenders: 1, maxRecords: 400 },
  isControllerApart: true,
});

export const replicationScenarios: readonly Scenario[] = [relayedTails, clearedElrs, fencedRestarts, lateIsrChanges];
