/**
 * Scenarios for a KIP-848 consumer group whose members and subscriptions keep changing. Meanwhile, the coordinator crashes at
 * various steps of a rebalance, pauses, is isolated, or experiences a clock jump.
 *
 * The scenarios have their own random number generator, so that they do not change the plans of runs that do not use them.
 */
import type { Prng } from '@jackdaw/base';
import { pick } from '../faults/context.ts';
import { fastFailover, busy, redundant, faultsOf, topicsOf, type Scenario } from './scenarios.ts';

/** Returns group settings with intervals short enough for a simulated run. */
function timesOf(prng: Prng): Record<string, string> {
  return {
    'group.consumer.min.heartbeat.interval.ms': '50',
    'group.consumer.heartbeat.interval.ms': pick(prng, ['50', '150', '300']),
    'group.consumer.min.session.timeout.ms': '500',
    'group.consumer.session.timeout.ms': pick(prng, ['800', '1500']),
    'group.consumer.assignment.interval.ms': pick(prng, ['0', '100', '500']),
    'offsets.topic.num.partitions': '2',
  };
}

const members = (prng: Prng) => ({
  ...busy,
  maxRecords: 60,
  groupMembers: 0,
  roughMembers: 0,
  assignedMembers: prng.between(2, 4),
});

const killedCoordinators: Scenario = (prng) => ({
  faults: faultsOf(
    prng,
    [400, 1_100, 1_800, 2_500, 3_200].map((atMs) => ['kill-in-rebalance', 'coordinator', atMs, atMs + 400, 300] as const),
  ),
  settings: { ...fastFailover, ...redundant, ...timesOf(prng) },
  topics: topicsOf(prng, 3, 3),
  workload: members(prng),
  isAlone: true,
});

const wrongClocks: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['clock-jump', 'coordinator', 500, 900],
    ['pause', 'coordinator', 1_200, 1_600, prng.between(300, 1_500)],
    ['clock-jump', 'coordinator', 2_000, 2_400],
    ['clock-jump', 'any', 2_600, 3_000],
    ['pause', 'coordinator', 3_200, 3_500, prng.between(300, 800)],
  ]),
  settings: { ...fastFailover, ...redundant, ...timesOf(prng) },
  topics: topicsOf(prng, 3, 3),
  workload: members(prng),
  isAlone: true,
});

const partedCoordinators: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['isolate', 'coordinator', 500, 900, 900],
    ['client-cut', 'any', 1_300, 1_700, 700],
    ['stop', 'coordinator', 2_000, 2_300, 300],
    ['isolate', 'follower', 2_600, 2_900, 600],
    ['kill-in-rebalance', 'coordinator', 3_200, 3_500, 300],
  ]),
  settings: { ...fastFailover, ...redundant, ...timesOf(prng) },
  topics: topicsOf(prng, 3, 3),
  workload: members(prng),
  isBuggy: prng.chance(0.5),
});

export const assignedScenarios: readonly Scenario[] = [killedCoordinators, wrongClocks, partedCoordinators];

/** The scenarios of `assignedScenarios`, with a streams group in place of the KIP-848 consumer group. */
export const streamsScenarios: readonly Scenario[] = assignedScenarios.map((scenario) => (prng, plan) => {
  const drawn = scenario(prng, plan);
  const settings = Object.entries(drawn.settings ?? {}).map(
    ([key, value]) => [key.replace('group.consumer.', 'group.streams.'), value] as const,
  );
  return {
    ...drawn,
    settings: {
      ...Object.fromEntries(settings),
      'group.streams.num.standby.replicas': '1',
      'group.streams.initial.rebalance.delay.ms': pick(prng, ['0', '200']),
    },
    workload: { ...drawn.workload, assignedMembers: 0, streamsProcesses: prng.between(2, 3) },
  };
});
