/**
 * Scenarios in which a second process starts with the id of a running node while the active controller changes.
 *
 * The scenarios have their own random number generator, so that they do not change the plans of runs that do not use them.
 */
import { fastFailover, busy, redundant, faultsOf, topicsOf, type Scenario } from './scenarios.ts';

/**
 * Starts duplicate processes while the original processes stay healthy, so that the cluster has no reason to consider an
 * original dead.
 */
const copiedNodes: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['join', 'any', 50, 200],
    ['duplicate', 'any', 500, 900, prng.between(500, 2_500)],
    ['kill', 'controller', 1_300, 1_800, 400],
    ['duplicate', 'controller', 2_300, 2_600, prng.between(500, 1_500)],
    ['duplicate', 'follower', 2_300, 2_600, prng.between(500, 1_500)],
  ]),
  settings: { ...fastFailover, ...redundant, 'broker.session.timeout.ms': String(prng.chance(0.5) ? 600 : 3_000) },
  topics: topicsOf(prng, 3, 1),
  workload: { ...busy, maxRecords: 100 },
  isAlone: true,
  newcomers: 1,
});

export const duplicateScenarios: readonly Scenario[] = [copiedNodes];
