/**
 * Scenarios for delayed topics, scheduled records and retries, with clock jumps and a broker that fails at a chosen step of a
 * delivery. The broker is killed, loses power, pauses or is isolated.
 *
 * For a delayed topic, the fault hits the partition leader while the visible end offset is advancing. For scheduled records, it
 * hits the leader of the schedule partition or of the target partition during a delivery round, or between the batches of an
 * append.
 */
import { sometimes, type Prng } from '@jackdaw/base';
import type { Partition } from '@jackdaw/broker';
import { batchBaseOffset, isControlBatch } from '@jackdaw/protocol';
import { readNote, type RoundNote, type ScheduleNote } from '@jackdaw/schedule';
import { batchesOnDisk } from '../checks/committed-batches.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { FaultAction, FaultKind } from '../faults/actions.ts';
import { pick, type FaultContext } from '../faults/context.ts';
import { holdDown } from '../faults/process-faults.ts';
import { isolated, when } from '../faults/steps.ts';
import type { SimNode } from '../node/sim-node.ts';
import { leadershipOf } from '../workload/leaders.ts';
import { delayedTopic, laterTopics, type WorkloadPlan } from '../workload/plan.ts';
import { fastFailover, faultsOf, redundant, scripted, topicsOf, type Change, type Scenario } from './scenario.ts';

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

export const delayedTopics: Scenario = {
  name: 'delivery/delay',
  reaches: ['fault: a broker fails while a visible end moves'],
  draw: scripted((prng) => {
    const faults = strikes(prng, 'fail-in-release', [...harmless, 'power-cut-all', 'power-cut-all', 'power-cut-all']);
    return changeOf(prng, { deliveryDelayMs: pick(prng, [30, 200, 700]) }, faults);
  }),
};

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

export const changedDelays: Scenario = {
  name: 'delivery/changed-delay',
  reaches: ['broker: delivery delay removed'],
  draw: scripted((prng) =>
    changeOf(prng, { deliveryDelayMs: pick(prng, [200, 700]), changesDelay: true }, strikes(prng, 'fail-in-release', harmless)),
  ),
};

interface LeaderReplica {
  readonly node: SimNode;
  readonly localReplica: Partition;
}

const fastPollMs = 0.25;
const releaseSteps = ['due', 'stored', 'shown'] as const;

export function failInRelease(context: FaultContext): void {
  const { cluster, prng } = context;
  const step = pick(prng, releaseSteps);
  const hitsLeader = prng.chance(0.8);
  const visible = new Map<Partition, number>();
  // If the workload changes a delay, fail a broker only while another replica is in sync. Invariant A28 allows the visible end
  // to move back if all replicas crash just as a delay is added.
  const minIsrSize = cluster.plan.workload.changesDelay === true ? 2 : 1;
  const isThere = ({ localReplica }: LeaderReplica): boolean => {
    const { dueOffset = 0, visibleOffset = 0 } = localReplica.visibility.ends ?? {};
    const before = visible.get(localReplica) ?? visibleOffset;
    visible.set(localReplica, visibleOffset);
    if (localReplica.desired.state.isr.length < minIsrSize) return false;
    if (step === 'shown') return visibleOffset > before;
    return (step === 'due' ? dueOffset : localReplica.visibility.storedDueOffset) > visibleOffset;
  };
  let found: LeaderReplica | undefined;
  when(context, {
    pollMs: fastPollMs,
    isDue: () => (found = leaderReplicas(cluster, [delayedTopic]).find(isThere)) !== undefined,
    onDue: () => {
      sometimes('fault: a broker fails while a visible end moves');
      hit(context, hitsLeader && found !== undefined ? found.node : pick(prng, cluster.running));
    },
  });
}

function leaderReplicas({ running }: SimCluster, topics: readonly string[]): LeaderReplica[] {
  const leader: LeaderReplica[] = [];
  for (const node of running) {
    for (const topic of topics) {
      for (const localReplica of node.services?.replicas.ofTopic(topic) ?? [])
        if (localReplica.leader !== null) leader.push({ node, localReplica });
    }
  }
  return leader;
}

function hit(context: FaultContext, node: SimNode): void {
  const { cluster, prng, action, book } = context;
  const how = pick(prng, ['killed', 'killed', 'killed', 'power', 'paused', 'cut off'] as const);
  cluster.note(node.host, `is ${how}`);
  // Pause or isolate the broker for long enough that it loses its leadership.
  if (how === 'paused') node.pause(3 * action.durationMs);
  else if (how === 'cut off') book.undoAfter(3 * action.durationMs, isolated(context, node));
  else {
    holdDown(context, node);
    node.kill(how, how === 'power' ? 'random' : 'processOnly');
  }
}

export const scheduledRecords: Scenario = {
  name: 'delivery/schedules',
  reaches: ['fault: the leader of a schedule fails in a round', 'fault: the leader of a target fails in a round'],
  draw: scripted((prng) =>
    changeOf(prng, { schedulers: prng.between(1, 2) }, strikes(prng, 'fail-in-round', [...harmless, 'power-cut-all'])),
  ),
};

export const retriedPayments: Scenario = {
  name: 'delivery/retries',
  reaches: ['fault: the leader of a schedule fails in a round'],
  draw: scripted((prng) => changeOf(prng, { hasRetries: true }, strikes(prng, 'fail-in-round', [...harmless, 'power-cut-all']))),
};

/** The last control record in a schedule partition, and the partition's most recent delivery round. */
interface Tail {
  readonly logEndOffset: number;
  readonly offset: number;
  readonly kind: ScheduleNote['kind'] | null;
  readonly round: RoundNote | null;
}

const roundSteps = ['written', 'round appended', 'round committed', 'at the target', 'settled', 'taking over'] as const;
type RoundStep = (typeof roundSteps)[number];

export function failInRound(context: FaultContext): void {
  const { cluster, prng } = context;
  const targetStep = pick(prng, roundSteps);
  const hitsTarget = prng.chance(0.35);
  const tails = new Map<Partition, Tail>();
  const tailOf = (leader: LeaderReplica): Tail => {
    const known = tails.get(leader.localReplica);
    const tail = known !== undefined && known.logEndOffset === leader.localReplica.log?.logEndOffset ? known : readTail(leader);
    tails.set(leader.localReplica, tail);
    return tail;
  };
  const strikeAt = (step: RoundStep): void => {
    let found: LeaderReplica | undefined;
    const isThere = (leader: LeaderReplica): boolean => isAt(cluster, step, { led: leader, tail: tailOf(leader) });
    when(context, {
      pollMs: fastPollMs,
      isDue: () => (found = leaderReplicas(cluster, [laterTopics.schedules, laterTopics.retries]).find(isThere)) !== undefined,
      onDue: () => {
        if (found === undefined) return;
        const target = hitsTarget && step === targetStep ? targetsOf(cluster, tailOf(found).round)[0] : undefined;
        if (target === undefined) sometimes('fault: the leader of a schedule fails in a round');
        else sometimes('fault: the leader of a target fails in a round');
        cluster.note(found.localReplica.name, `is at the step '${step}'`);
        hit(context, (target ?? found).node);
        if (step !== targetStep) strikeAt(targetStep);
      },
    });
  };
  // To strike while a new leader is taking over, first make the current leader fail at another step.
  strikeAt(targetStep === 'taking over' ? 'at the target' : targetStep);
}

function isAt(
  cluster: SimCluster,
  step: RoundStep,
  { led: leader, tail }: { readonly led: LeaderReplica; readonly tail: Tail },
): boolean {
  const isCommitted = tail.offset < leader.localReplica.highWatermark;
  switch (step) {
    case 'written':
    case 'settled':
      return tail.kind === step && !isCommitted;
    case 'round appended':
      return tail.kind === 'round' && !isCommitted;
    case 'round committed':
      return tail.kind === 'round' && isCommitted;
    case 'at the target':
      return tail.kind === 'round' && isCommitted && targetsOf(cluster, tail.round).some(isAppending);
    case 'taking over':
      return leader.localReplica.leader?.isHighWatermarkReady === false;
  }
}

function isAppending({ localReplica }: LeaderReplica): boolean {
  return localReplica.highWatermark < (localReplica.log?.logEndOffset ?? 0);
}

function readTail({ node, localReplica }: LeaderReplica): Tail {
  const logEndOffset = localReplica.log?.logEndOffset ?? 0;
  const notes = batchesOnDisk(node, localReplica, logEndOffset - 10).flatMap((batch) => {
    const note = isControlBatch(batch, 0) ? readNote(batch) : null;
    return note === null ? [] : [{ note, offset: batchBaseOffset(batch, 0) }];
  });
  const round = notes.map(({ note }) => note).findLast((note) => note.kind === 'round') ?? null;
  return { logEndOffset, offset: notes.at(-1)?.offset ?? -1, kind: notes.at(-1)?.note.kind ?? null, round };
}

function targetsOf(cluster: SimCluster, round: RoundNote | null): LeaderReplica[] {
  if (round === null) return [];
  return round.shipments.flatMap(({ partition }) => {
    const leader = leadershipOf(cluster, round.topic, partition);
    const node = leader === null ? null : cluster.node(leader.nodeId);
    const localReplica = node?.services?.replicas.get(round.topic, partition);
    return node === null || localReplica === undefined ? [] : [{ node, localReplica }];
  });
}

/** The fault injection points that make a leader wait for each batch to be replicated before it sends the next. */
export const batchByBatch: readonly string[] = ['broker: one batch in a push', 'broker: small window of a replication stream'];

/**
 * A scenario in which a schedule partition's leader fails in the middle of an append, leaving control records without the client
 * batch that they describe. In most runs no record is due during the faults. Otherwise the new leader would append a delivery
 * round first, and the producer's retry would never directly follow the orphaned control records.
 */
export const cutAppends: Scenario = {
  name: 'delivery/interrupted-append',
  reaches: ['fault: the leader of a schedule fails between the batches of an append'],
  draw: scripted((prng) => {
    const faults = strikes(prng, 'fail-in-append', harmless);
    const schedulers = prng.between(1, 2);
    if (prng.chance(0.25)) return { ...changeOf(prng, { schedulers, hasRetries: true }, faults), always: batchByBatch };
    // Passing `faults` again drops the clock jumps that `changeOf` adds, which could make records due early.
    return { ...changeOf(prng, { schedulers, extraScheduleDelayMs: 5_000 }, faults), faults, always: batchByBatch };
  }),
};

/**
 * Cuts a schedule partition leader's power when its followers have a control batch but not the client records that it describes.
 * The producer's retry is then appended after that orphaned control batch. The run must replicate one batch at a time.
 */
export function failInAppend(context: FaultContext): void {
  const { cluster, book, action } = context;
  const isBetweenBatches = (leader: LeaderReplica): boolean => {
    const { topicName, partition, bounds } = leader.localReplica;
    if (bounds.highWatermark === bounds.logEndOffset) return false;
    const followers = cluster.running.filter((node) => node !== leader.node);
    const ends = followers.map(({ services }) => services?.replicas.get(topicName, partition)?.bounds.logEndOffset ?? 0);
    if (Math.max(...ends) === 0 || new Set(ends).size > 1) return false;
    const [last] = batchesOnDisk(leader.node, leader.localReplica, Math.max(...ends) - 1);
    return (
      last !== undefined &&
      batchBaseOffset(last, 0) < Math.max(...ends) &&
      isControlBatch(last, 0) &&
      readNote(last)?.kind === 'written'
    );
  };
  let found: LeaderReplica | undefined;
  when(context, {
    pollMs: fastPollMs,
    isDue: () =>
      (found = leaderReplicas(cluster, [laterTopics.schedules, laterTopics.retries]).find(isBetweenBatches)) !== undefined,
    onDue: () => {
      if (found === undefined) return;
      sometimes('fault: the leader of a schedule fails between the batches of an append');
      cluster.note(found.localReplica.name, 'is cut between two batches');
      // Isolating the leader also stops the batches that it has already sent.
      book.undoAfter(action.durationMs, isolated(context, found.node));
      holdDown(context, found.node);
      found.node.kill('power', 'random');
    },
  });
}
