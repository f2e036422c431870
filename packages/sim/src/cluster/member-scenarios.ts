/**
 * Scenarios in which the cluster is reconfigured while nodes fail. Nodes join, voters are added and removed, brokers are
 * drained and later return, and logs move between disks.
 *
 * The scenarios have their own random number generator, so that they do not change the plans of runs that do not use them.
 */
import { pick } from '../faults/context.ts';
import { fastFailover, busy, redundant, faultsOf, topicsOf, votersOfConfiguration, type Scenario } from './scenarios.ts';

/** Voters, including the quorum leader, are added and removed, and new nodes become voters. */
const changedVoters: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['join', 'any', 50, 400],
    ['join', 'any', 50, 900],
    [prng.chance(0.5) ? 'kill' : 'pause', 'controller', 1_000, 1_400, prng.between(300, 1_500)],
    [prng.chance(0.5) ? 'stop' : 'isolate', 'any', 1_600, 2_700, prng.between(300, 1_500)],
    [prng.chance(0.5) ? 'kill' : 'isolate', 'controller', 3_000, 3_600, 400],
  ]),
  settings: { ...fastFailover, ...redundant, 'controller.quorum.auto.join.enable': String(prng.chance(0.4)) },
  topics: topicsOf(prng, 3, 1),
  workload: { ...busy, maxRecords: 100, changesVoters: true, hasAdmin: true },
  isAlone: true,
  newcomers: prng.between(1, 2),
  always: prng.chance(0.3) ? [votersOfConfiguration] : [],
});

const throttled = { 'leader.replication.throttled.replicas': '*', 'follower.replication.throttled.replicas': '*' };

/** Drains brokers one at a time, as an operator would. */
const emptiedBrokers: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['join', 'any', 50, 300],
    ['drain', 'any', 400, 900, 600],
    ['kill', 'any', 1_500, 2_500, 300],
    ['drain', 'any', 2_600, 3_200, 600],
  ]),
  settings: {
    ...fastFailover,
    ...redundant,
    'leader.replication.throttled.rate': '20000',
    'follower.replication.throttled.rate': '20000',
  },
  topics: topicsOf(prng, 3, 2).map((topic) => ({ ...topic, configs: prng.chance(0.5) ? throttled : {} })),
  workload: { ...busy, groupMembers: 1 },
  isAlone: true,
  newcomers: 1,
});

const copyLimit = 'replica.alter.log.dirs.io.max.bytes.per.second';

/** Replicas move between log directories while leaders change and logs are truncated. */
const movedLogs: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['pause', 'leader', 500, 1_000, 700],
    ['kill', 'leader', 1_500, 2_000, 400],
    ['isolate', 'leader', 2_400, 2_900, 500],
    ['kill', 'any', 3_300, 3_700, 300],
  ]),
  // Throttle the copy, so that the log changes while it is being moved.
  settings: { ...fastFailover, ...redundant, 'log.dirs': '/data,/more', [copyLimit]: pick(prng, ['2000', '20000']) },
  topics: topicsOf(prng, 3, 2),
  workload: { ...busy, weakSenders: 1, movesBetweenDisks: true, hasTrimmer: prng.chance(0.5) },
  isAlone: true,
});

export const memberScenarios: readonly Scenario[] = [changedVoters, changedVoters, emptiedBrokers, movedLogs, movedLogs];
