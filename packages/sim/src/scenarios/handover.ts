/**
 * Scenarios in which a partition changes its leader under steady writes (A32, A33).
 *
 * Most have one controlled fault, and list the promises that hold under it. All are short and have few partitions, so that a
 * thousand seeds are affordable. Their faults are in `faults/handover-faults.ts`.
 */
import type { Prng } from '@jackdaw/base';
import { drawSettings, withDefaultTimeouts } from '../cluster/draw-settings.ts';
import type { RunPlan, TopicPlan } from '../cluster/plan.ts';
import type { FaultAction, FaultKind } from '../faults/actions.ts';
import { pick } from '../faults/context.ts';
import { stillWorkload, type SteadyWritersPlan, type WorkloadPlan } from '../workload/plan.ts';
import { fastFailover, redundant, scripted, type Scenario } from './scenario.ts';

export const plannedMoves: Scenario = {
  name: 'handover/planned',
  reaches: ['broker: leadership handed over', 'broker: write held during a handover'],
  draw: (prng, plan) =>
    controlled(prng, plan, {
      faults: [fault(prng, 'move-leader', 700)],
      writers: {
        acksOneIntervalMs: 15,
        acksAllIntervalMs: 15,
        responseDelayMs: prng.between(0, 30),
        promises: ['NoAcksOneLoss', 'NoFailedAppend', 'NoOvertaking'],
      },
      workload: { hasCommitter: true, commitPauseMs: 10 },
    }),
};

export const interruptedMoves: Scenario = {
  name: 'handover/interrupted',
  reaches: [
    'fault: a handover is interrupted before the old leader knows of it',
    'fault: a handover is interrupted before the successor knows of it',
    'fault: a handover is interrupted while the tail is in flight',
    'fault: a handover is interrupted while the tail is committed',
    'fault: a handover is interrupted after the old leader has resigned',
    'broker: handover timed out',
    'broker: successor took over without a handover',
  ],
  draw: (prng, plan) => interrupted(prng, plan, fault(prng, 'interrupt-handover', pick(prng, [100, 400, 400, 1_700])), {}),
};

export const deletedTopics: Scenario = {
  name: 'handover/deleted-topic',
  reaches: ['fault: a topic is deleted in a handover'],
  // The history checker lets a topic that sets its retention lose records.
  draw: (prng, plan) => interrupted(prng, plan, fault(prng, 'delete-in-handover', 400), { 'retention.ms': '-1' }),
};

export const sickLeaders: Scenario = {
  name: 'handover/sick-disk',
  reaches: ['broker: leadership handed over', 'broker: leader learns of its successor from a follower'],
  draw: (prng, plan) =>
    controlled(prng, plan, {
      faults: [fault(prng, 'sicken-leader', 6_000)],
      // A lag counts only while a client waits for the commit.
      writers: { acksOneIntervalMs: 50, acksAllIntervalMs: 400, promises: ['NoAcksOneLoss'] },
    }),
};

export const brokenLinks: Scenario = {
  name: 'handover/broken-link',
  reaches: ['broker: leadership handed over', 'controller: far end of a broken link passed over'],
  draw: (prng, plan) => {
    const writers = { promises: ['NoAcksOneLoss'] } as const;
    if (prng.chance(0.6)) {
      // The fault outlasts the verdict and the limit of a handover.
      const cut = fault(prng, 'cut-leader-link', 7_200);
      return controlled(prng, plan, { faults: [{ ...cut, target: 'controller' }], writers });
    }
    // The controller blames the leader for a link to a follower only if that follower leads a partition with writes too.
    return controlled(prng, plan, {
      faults: [{ ...fault(prng, 'cut-leader-link', 4_500), target: 'follower' }],
      topic: { partitions: 3 },
      workload: { idempotentSenders: 1, pauseMs: 100 },
      writers,
    });
  },
};

export const isolatedLeaders: Scenario = {
  name: 'handover/isolated-leader',
  reaches: [
    'broker: held acks=1 writes resumed',
    'broker: held acks=1 writes rejected',
    'broker: batch kept from overtaking a rejected one',
  ],
  draw: (prng, plan) => {
    // The controller replaces a silent leader after 1.5 s, and that leader rejects its held writes 0.25 s later.
    const { target, fromMs, toMs } = pick(prng, [
      { target: 'leader', fromMs: 400, toMs: 1_550 },
      { target: 'leader', fromMs: 1_550, toMs: 1_750 },
      { target: 'leader', fromMs: 1_750, toMs: 2_400 },
      // After 4 s the replication streams have ended, so no follower can notify the leader of its successor.
      { target: 'leader', fromMs: 4_200, toMs: 4_400 },
      { target: 'any', fromMs: 1_850, toMs: 2_000 },
    ] as const);
    return controlled(prng, plan, {
      faults: [{ ...fault(prng, 'isolate-leader', prng.between(fromMs, toMs)), target }],
      // A connection that has ended takes about a second to come back.
      afterMs: fromMs > 1_500 ? 1_400 : 500,
      writers: {
        acksOneIntervalMs: 20,
        responseDelayMs: 30,
        trustsLastLeader: true,
        promises: ['IsolatedLeaderStops', 'NoOvertaking'],
      },
    });
  },
};

export const failedFollowers: Scenario = {
  name: 'handover/failed-followers',
  reaches: ['fault: every follower of a leader fails'],
  draw: (prng, plan) => {
    const isAlone = prng.chance(0.25);
    return controlled(prng, plan, {
      faults: [fault(prng, isAlone ? 'isolate-leader' : 'fail-followers', 700)],
      topic: isAlone ? { replicationFactor: 1, minInsyncReplicas: 1 } : {},
      writers: { promises: ['AcksOneDoesNotWait'] },
    });
  },
};

export const deadLeaders: Scenario = {
  name: 'handover/dead-leader',
  reaches: ['controller: replica with fewer records passed over'],
  draw: (prng, plan) => {
    const death = prng.chance(0.5) ? fault(prng, 'kill', 1_500) : fault(prng, 'power-cut', 2_500);
    // A follower reports its uncommitted records within half a second.
    const laterMs = prng.between(600, 800);
    return controlled(prng, plan, {
      faults: [fault(prng, 'starve-successor', laterMs + death.durationMs + 100), { ...death, atMs: death.atMs + laterMs }],
      // The reports would die with a leader that is also the controller.
      isControllerApart: true,
      writers: { promises: ['MostRecordsElected', 'FailoverDoesNotWait'] },
    });
  },
};

export const busyLeaders: Scenario = {
  name: 'handover/busy-leader',
  reaches: ['broker: writes yield to replication'],
  draw: (prng, random) => {
    const isKilled = prng.chance(0.5);
    const end = fault(prng, isKilled ? 'kill' : 'stop', isKilled ? 500 : 9_000);
    const plan = controlled(prng, random, {
      faults: [fault(prng, 'throttle-leader', 1_600 + end.durationMs), { ...end, atMs: end.atMs + 1_600 }],
      isControllerApart: true,
      writers: { acksOneIntervalMs: 7, promises: [isKilled ? 'ReplicationKeepsPace' : 'NoAcksOneLoss'] },
      workload: { maxRecords: 300 },
    });
    // The leader sends each follower one batch in a turn, while about six arrive.
    return { ...plan, settings: { ...plan.settings, 'replica.fetch.max.bytes': '1' } };
  },
};

export const backlogs: Scenario = {
  name: 'handover/backlog',
  reaches: ['broker: stopping leader holds writes for its backlog'],
  draw: (prng, plan) => {
    const isStop = prng.chance(0.5);
    const move = fault(prng, isStop ? 'stop' : 'move-leader', 11_000);
    // After 2 s, the followers need about 7 s to catch up.
    return controlled(prng, plan, {
      faults: [fault(prng, 'throttle-followers', 13_000), { ...move, atMs: move.atMs + 2_000 }],
      isControllerApart: true,
      writers: { acksOneIntervalMs: 20, promises: isStop ? ['NoAcksOneLoss', 'BacklogBeforeElection'] : ['NoAcksOneLoss'] },
      workload: { recordBytes: 1_000, maxRecords: 150 },
    });
  },
};

export const snapshots: Scenario = {
  name: 'handover/snapshot',
  reaches: ['broker: leader is elected again before it has seen its successor'],
  draw: (prng, plan) => ({
    // The fault outlasts a handover without progress, and ends before the controller would sideline a broker.
    ...controlled(prng, plan, { faults: [fault(prng, 'snapshot-in-handover', 1_200)], isControllerApart: true, writers: {} }),
    always: ['broker: metadata snapshot early', 'broker: no entries kept behind a snapshot'],
  }),
};

interface HandoverChange {
  readonly faults: readonly FaultAction[];
  /** How long the writers continue after the last fault has ended. Default: 0. */
  readonly afterMs?: number;
  readonly writers: Partial<SteadyWritersPlan>;
  readonly workload?: Partial<WorkloadPlan>;
  readonly topic?: Partial<TopicPlan>;
  readonly isControllerApart?: boolean;
}

/** Returns a plan with default timeouts, and with no faults but the given ones. */
function controlled(prng: Prng, random: RunPlan, change: HandoverChange): RunPlan {
  const { faults, afterMs = 0, isControllerApart = false } = change;
  const topics = [{ name: 't1', partitions: 1, replicationFactor: 3, minInsyncReplicas: 2, configs: {}, ...change.topic }];
  const plan = scripted(() => ({ faults, topics, isAlone: true, isControllerApart }))(prng, random);
  const steadyWriters = { acksOneIntervalMs: 35, acksAllIntervalMs: null, responseDelayMs: 0, promises: [], ...change.writers };
  const settings = withDefaultTimeouts(drawSettings(prng, { knobs: plan.knobs, brokers: 3, isPlain: true }));
  return {
    ...plan,
    settings: { ...settings, ...quickRun, 'controller.quorum.election.timeout.ms': '500', 'broker.heartbeat.interval.ms': '500' },
    workload: { ...stillWorkload, idempotentSenders: 0, readers: 0, steadyWriters, ...change.workload },
    chaosMs: Math.max(...faults.map(({ atMs, durationMs }) => atMs + durationMs)) + afterMs,
  };
}

/** Returns a plan that promises only the invariants of every run, and so keeps the random settings and fault injection points. */
function interrupted(prng: Prng, random: RunPlan, action: FaultAction, configs: TopicPlan['configs']): RunPlan {
  const plan = controlled(prng, random, {
    faults: [action],
    afterMs: 300,
    topic: { configs },
    writers: { acksOneIntervalMs: 40, acksAllIntervalMs: 40 },
    // The history of a topic that is created again would have two records at one offset.
    workload:
      action.kind === 'delete-in-handover' ? {} : { idempotentSenders: prng.below(2), readers: prng.below(2), pauseMs: 150 },
  });
  const settings = { ...random.settings, ...redundant, ...quickRun, ...(prng.chance(0.3) ? fastFailover : {}) };
  return { ...plan, settings, buggify: random.buggify, wrongVerdicts: random.wrongVerdicts ?? 0 };
}

const quickRun = {
  'offsets.topic.num.partitions': '1',
  'jackdaw.sideline.probation.ms': '0',
  'controlled.shutdown.enable': 'true',
  'unclean.leader.election.enable': 'false',
};

/** Returns a fault that hits the leader as soon as the writers are under way. */
function fault(prng: Prng, kind: FaultKind, durationMs: number): FaultAction {
  return { kind, target: 'leader', atMs: prng.between(150, 250), durationMs, number: prng.uint32() };
}
