/**
 * Scenarios for a KIP-848 consumer group or a streams group whose members and subscriptions keep changing. Meanwhile, the
 * coordinator crashes at various steps of a rebalance, pauses, is isolated, or experiences a clock jump.
 */
import { sometimes, type Prng } from '@jackdaw/base';
import { pick, type FaultContext } from '../faults/context.ts';
import { holdDown } from '../faults/process-faults.ts';
import { when } from '../faults/steps.ts';
import { viewOfGroup } from '../workload/assigned-owners.ts';
import { coordinationOf } from '../workload/leaders.ts';
import { assignedGroup } from '../workload/plan.ts';
import { busy, fastFailover, faultsOf, redundant, scripted, topicsOf, type DrawChange, type Scenario } from './scenario.ts';

const members = (prng: Prng) => ({
  ...busy,
  maxRecords: 60,
  groupMembers: 0,
  roughMembers: 0,
  assignedMembers: prng.between(2, 4),
});

const killedCoordinators: DrawChange = (prng) => ({
  faults: faultsOf(
    prng,
    [400, 1_100, 1_800, 2_500, 3_200].map((atMs) => ['kill-in-rebalance', 'coordinator', atMs, atMs + 400, 300] as const),
  ),
  settings: { ...fastFailover, ...redundant, ...timesOf(prng) },
  topics: topicsOf(prng, 3, 3),
  workload: members(prng),
  isAlone: true,
});

export const consumerGroupKills: Scenario = {
  name: 'groups/consumer-kills',
  reaches: ['fault: the coordinator of an assigned group dies in a rebalance'],
  draw: scripted(killedCoordinators),
};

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

const wrongClocks: DrawChange = (prng) => ({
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

export const consumerGroupClockJumps: Scenario = {
  name: 'groups/consumer-clock-jumps',
  reaches: ['groups: consumer waits for partitions of others'],
  draw: scripted(wrongClocks),
};

const partedCoordinators: DrawChange = (prng) => ({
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

export const consumerGroupIsolation: Scenario = {
  name: 'groups/consumer-isolation',
  reaches: ['groups: consumer waits for partitions of others'],
  draw: scripted(partedCoordinators),
};

export const liveResets: Scenario = {
  name: 'groups/live-resets',
  reaches: [
    'workload: a seek after a live reset is stored',
    'workload: a stale map rejoins after a live reset',
    'workload: a stale transaction after a live reset is aborted',
  ],
  draw: scripted((prng) => ({
    faults: faultsOf(
      prng,
      [1_000, 2_000, 3_000].map((atMs) => [pick(prng, ['kill', 'stop'] as const), 'coordinator', atMs, atMs + 500, 300] as const),
    ),
    settings: {
      ...fastFailover,
      ...redundant,
      'group.consumer.assignment.interval.ms': '0',
      'offsets.topic.num.partitions': '2',
    },
    topics: topicsOf(prng, 3),
    workload: { ...members(prng), assignedMembers: 0, hasLiveResets: true, maxRecords: 20 },
    isAlone: true,
  })),
};

export const streamsGroupKills: Scenario = {
  name: 'groups/streams-kills',
  reaches: ['fault: the coordinator of an assigned group dies in a rebalance'],
  draw: scripted(withStreamsGroup(killedCoordinators)),
};

/** Replaces the KIP-848 consumer group with a streams group. */
function withStreamsGroup(drawChange: DrawChange): DrawChange {
  return (prng) => {
    const drawn = drawChange(prng);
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
  };
}

export const streamsGroupClockJumps: Scenario = {
  name: 'groups/streams-clock-jumps',
  reaches: ['groups: streams member waits for tasks of others'],
  draw: scripted(withStreamsGroup(wrongClocks)),
};

export const streamsGroupIsolation: Scenario = {
  name: 'groups/streams-isolation',
  reaches: ['groups: streams member waits for tasks of others'],
  draw: scripted(withStreamsGroup(partedCoordinators)),
};

const steps = ['Assigning', 'Reconciling', 'Empty', 'other epoch'] as const;
const fastPollMs = 0.2;

/**
 * Kills the coordinator of the KIP-848 or streams group at a chosen step of a rebalance: while a change is being written,
 * before the target assignment is computed, or while members are revoking or waiting for partitions.
 */
export function killInRebalance(context: FaultContext): void {
  const { cluster, prng } = context;
  const step = pick(prng, steps);
  const epoch = viewOfGroup(cluster)?.generationId;
  when(context, {
    pollMs: fastPollMs,
    isDue: () => {
      const group = viewOfGroup(cluster);
      // Fire as soon as the change is visible in memory, before it is in the log.
      return group !== undefined && (step === 'other epoch' ? group.generationId !== epoch : group.state === step);
    },
    onDue: () => {
      const coordinator = coordinationOf(cluster, assignedGroup);
      if (coordinator === null) return;
      const node = cluster.node(coordinator.nodeId);
      if (!node.isRunning) return;
      sometimes('fault: the coordinator of an assigned group dies in a rebalance');
      holdDown(context, node);
      node.kill('killed', 'processOnly');
    },
  });
}
