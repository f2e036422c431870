/**
 * Additional scenarios for runs that would otherwise have no scenario. They have their own random number generators, so that
 * they do not change the plans of runs that do not use them.
 */
import { rotDown } from './disk-scenarios.ts';
import { cutVoters, failuresInStops } from './quorum-scenarios.ts';
import { fastFailover, busy, redundant, faultsOf, topicsOf, type Scenario } from './scenarios.ts';

/** A node is cut off from the quorum leader, and requests a vote from another node that is still in contact with the leader. */
const halfDeaf: Scenario = (prng) => ({
  faults: faultsOf(prng, [['bridge', 'any', 1_600, 2_200, 2_500]]),
  settings: fastFailover,
  workload: busy,
  isAlone: true,
});

/** The controller's wall clock jumps after a period in which all brokers were healthy. */
const jumpingController: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['clock-jump', 'controller', 3_200, 3_400],
    ['clock-jump', 'controller', 3_500, 3_700],
    ['clock-jump', 'controller', 3_800, 4_000],
  ]),
  settings: fastFailover,
  workload: busy,
  isAlone: true,
});

/** Aggressive retention deletes records that lagging followers have not fetched yet. */
const aggressiveRetention: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['pause', 'follower', 400, 900, 700],
    ['isolate', 'follower', 1_500, 2_000, 700],
    ['pause', 'follower', 2_700, 3_200, 700],
  ]),
  settings: {
    ...fastFailover,
    'log.index.interval.bytes': '0',
    'log.index.size.max.bytes': '16',
    'log.retention.check.interval.ms': '100',
    'replica.lag.time.max.ms': '2000',
    'broker.session.timeout.ms': '5000',
    'broker.disconnect.fencing.ms': '5000',
  },
  topics: topicsOf(prng, 3, 2).map((topic) => ({ ...topic, configs: { 'retention.bytes': '100' } })),
  workload: { ...busy, weakSenders: 1, groupMembers: 0, roughMembers: 0, hasSeeker: false, hasTrimmer: false, pauseMs: 30 },
});

/** A topic is deleted and recreated while one of its brokers is down but not yet fenced. */
const recreatedTopics: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['rebirth', 'any', 300, 500],
    ['rebirth', 'any', 2_300, 2_600],
  ]),
  settings: { ...fastFailover, ...redundant, 'broker.session.timeout.ms': '5000', 'broker.disconnect.fencing.ms': '5000' },
  workload: { ...busy, hasTenant: true },
});

/** Retention repeatedly empties a low-traffic partition while its leader changes. */
const emptiedPartition: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['stop', 'leader', 500, 900],
    ['kill', 'leader', 1_400, 1_800],
    ['isolate', 'leader', 2_300, 2_700],
    ['stop', 'leader', 3_200, 3_600],
  ]),
  settings: { ...fastFailover, ...redundant, 'log.retention.check.interval.ms': '100', 'replica.lag.time.max.ms': '300' },
  topics: topicsOf(prng, 3, 1).map((topic) => ({ ...topic, configs: { 'retention.ms': '30' } })),
  workload: {
    ...busy,
    groupMembers: 0,
    roughMembers: 0,
    hasSeeker: false,
    hasTrimmer: false,
    hasRepeater: false,
    pauseMs: 200,
    maxBurst: 2,
  },
});

/** Retention deletes all of a producer's records before a power loss, so that the producer's state exists only in snapshots. */
const forgottenProducers: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['power-cut-all', 'any', 700, 900, 100],
    ['power-cut-all', 'any', 2_000, 2_300, 100],
    ['power-cut-all', 'any', 3_300, 3_500, 100],
  ]),
  settings: {
    ...fastFailover,
    ...redundant,
    'log.index.interval.bytes': '0',
    'log.index.size.max.bytes': '16',
    'log.retention.check.interval.ms': '100',
  },
  topics: topicsOf(prng, 3, 1).map((topic) => ({ ...topic, configs: { 'retention.bytes': '100' } })),
  workload: {
    ...busy,
    weakSenders: 1,
    groupMembers: 0,
    roughMembers: 0,
    hasSeeker: false,
    hasTrimmer: false,
    hasRepeater: true,
    pauseMs: 30,
    maxRecords: 400,
  },
});

/** The scenarios to choose from if a run has not been given a scenario from any of the earlier lists. */
export const lastScenarios: readonly Scenario[] = [emptiedPartition, rotDown, cutVoters, failuresInStops, forgottenProducers];

export const extraScenarios: readonly Scenario[] = [halfDeaf, jumpingController, aggressiveRetention, recreatedTopics];
