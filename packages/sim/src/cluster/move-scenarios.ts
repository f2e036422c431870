/**
 * Scenarios in which partitions are reassigned continuously while source brokers, destination brokers and the controller fail.
 *
 * The scenarios have their own random number generator, so that they do not change the plans of runs that do not use them.
 */
import { fastFailover, busy, redundant, faultsOf, topicsOf, type Scenario } from './scenarios.ts';

const moving = { ...busy, hasMover: true, groupMembers: 2, hasCommitter: true };

/** Brokers crash and restart during reassignments. */
const killedMoves: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['kill', 'follower', 600, 1_000, 600],
    ['kill', 'leader', 1_500, 2_000, 600],
    ['kill', 'controller', 2_500, 3_000, 600],
    ['kill', 'any', 3_300, 3_700, 600],
  ]),
  settings: { ...fastFailover, ...redundant, 'replica.lag.time.max.ms': '500' },
  topics: topicsOf(prng, 2),
  workload: moving,
});

/** Brokers are slow but do not crash, so that reassignments complete just after the ISR has shrunk. */
const slowMoves: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['pause', 'follower', 500, 900, 500],
    ['slow-link', 'follower', 1_300, 1_700, 700],
    ['pause', 'leader', 2_300, 2_700, 500],
    ['isolate', 'follower', 3_100, 3_500, 500],
  ]),
  settings: { ...fastFailover, ...redundant, 'broker.session.timeout.ms': '3000', 'replica.lag.time.max.ms': '300' },
  topics: topicsOf(prng, prng.between(1, 2)).map((topic) => ({ ...topic, minInsyncReplicas: prng.between(1, 2) })),
  workload: moving,
});

export const moveScenarios: readonly Scenario[] = [killedMoves, slowMoves];
