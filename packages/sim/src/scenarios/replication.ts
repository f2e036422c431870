/**
 * Scenarios that test whether leaders and the controller track the state of replicas correctly. They cover diverging logs,
 * delayed and lost ISR changes, min ISR changes while the ISR is empty, followers that restart before the leader acts on their
 * position, and leaders that act on stale or unpersisted metadata.
 */
import { sometimes } from '@jackdaw/base';
import { alterConfigs } from '@jackdaw/client';
import type { PartitionRegistration } from '@jackdaw/metadata';
import type { PartitionLeader } from '@jackdaw/replication';
import { pickTarget, type FaultContext } from '../faults/context.ts';
import { holdDown } from '../faults/process-faults.ts';
import { block, isolated, pickPartition, readAll, when, type PickedPartition } from '../faults/steps.ts';
import { SimClient } from '../node/sim-client.ts';
import type { SimNode } from '../node/sim-node.ts';
import { busy, fastFailover, faultsOf, redundant, scripted, topicsOf, type Scenario } from './scenario.ts';

export const relayedLeaders: Scenario = {
  name: 'replication/alternating-leaders',
  reaches: ['fault: two replicas led in turns without each other'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['relay', 'any', 300, 700],
      ['relay', 'any', 2_500, 3_500],
    ]),
    settings: { ...fastFailover, ...redundant },
    topics: topicsOf(prng, 2),
    workload: { ...busy, weakSenders: 1, hasTrimmer: false },
  })),
};

/**
 * Makes two replicas take turns as leader, without either receiving the other's records. In the end, the follower's log has a
 * leader epoch that the leader's log lacks, and the leader's log has an earlier epoch that the follower's log lacks.
 */
export function relay(context: FaultContext): void {
  const { cluster, book } = context;
  const picked = pickPartition(context, ({ replicas, isr }) => replicas.length === 2 && isr.length === 2);
  if (picked === null) return;
  const { topicId, partition } = picked;
  const nodes = picked.state.replicas.map((id) => cluster.node(id));
  const first = nodes.find(({ id }) => id === picked.state.leader);
  const second = nodes.find(({ id }) => id !== picked.state.leader);
  if (first === undefined || second === undefined || nodes.some(({ id, broker }) => book.isHeld(id) || broker === null)) return;
  cluster.note('scheme', `${first.host} and ${second.host} lead ${picked.topic}-${partition} in turns`);
  /** Whether the node is the leader and has written records in its own epoch. */
  const hasLed = (node: SimNode): boolean => {
    const replica = node.services?.replicas.getById(topicId, partition);
    const log = replica?.log ?? null;
    if (replica?.leader === null || replica === undefined || log === null) return false;
    return log.logEndOffset > replica.leader.leaderEpochStartOffset;
  };
  const turn = (down: SimNode, up: SimNode, next: () => void): void => {
    book.hold(down.id);
    down.stop();
    when(context, { isDue: () => hasLed(up), onDue: next, otherwise: () => book.release(down.id) });
  };
  const swap = (down: SimNode, up: SimNode, next: () => void): void => {
    book.hold(down.id);
    down.stop();
    book.release(up.id);
    when(context, { isDue: () => hasLed(up), onDue: next, otherwise: () => book.release(down.id) });
  };
  const rounds = context.prng.between(1, 2);
  const lead = (round: number): void => {
    swap(second, first, () =>
      swap(first, second, () => {
        if (round < rounds) return lead(round + 1);
        sometimes('fault: two replicas led in turns without each other');
        book.release(first.id);
      }),
    );
  };
  turn(first, second, () => lead(1));
}

export const relayedTails: Scenario = {
  name: 'replication/unreplicated-tail',
  reaches: ['fault: a leader returns with unreplicated records'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['relay-tail', 'any', 200, 500],
      ['relay-tail', 'any', 2_500, 3_000],
    ]),
    settings: { ...fastFailover, ...redundant, 'replica.lag.time.max.ms': '3000' },
    topics: topicsOf(prng, 2),
    workload: { ...busy, weakSenders: 1, hasTrimmer: false, maxRecords: 400 },
  })),
};

interface Pair {
  readonly picked: PickedPartition;
  readonly leader: SimNode;
  readonly follower: SimNode;
  readonly controller: SimNode;
}

/**
 * Kills a leader that has unreplicated records. Its follower takes over and writes beyond the offsets of those records, and
 * then the original leader is elected again. As a result, the follower has a longer log than the leader, but fewer records from
 * the first epoch.
 */
export function relayTail(context: FaultContext): void {
  const { cluster, book } = context;
  const pair = pickPair(context);
  if (pair === null) return;
  const { picked, leader: first, follower: second } = pair;
  cluster.note('scheme', `${first.host} gets ahead of ${second.host} with ${picked.topic}-${picked.partition}`);
  const open = cut(context, first, second);
  const down = (node: SimNode): void => {
    book.hold(node.id);
    node.kill('killed', 'processOnly');
  };
  const firstIsBack = (): void => {
    sometimes('fault: a leader returns with unreplicated records');
    book.release(second.id);
  };
  const secondHasLed = (): void => {
    down(second);
    book.release(first.id);
    when(context, { isDue: () => roleOn(first, picked) !== null, onDue: firstIsBack, otherwise: () => book.release(second.id) });
  };
  when(context, {
    isDue: () => endOn(first, picked) >= endOn(second, picked) + tail,
    onDue: () => {
      const end = endOn(first, picked);
      down(first);
      open();
      when(context, { isDue: () => endOn(second, picked) > end, onDue: secondHasLed, otherwise: () => book.release(first.id) });
    },
    otherwise: open,
  });
}

/** Blocks traffic in both directions between two nodes. Returns a function that unblocks the traffic. */
function cut(context: FaultContext, a: SimNode, b: SimNode): () => void {
  return block(context, [
    [a.host, b.host],
    [b.host, a.host],
  ]);
}

function endOn(node: SimNode, { topicId, partition }: PickedPartition): number {
  return node.services?.replicas.getById(topicId, partition)?.log?.logEndOffset ?? 0;
}

function roleOn(node: SimNode, { topicId, partition }: PickedPartition): PartitionLeader | null {
  return node.services?.replicas.getById(topicId, partition)?.leader ?? null;
}

/** Picks a partition with two in-sync replicas, neither of which is on the controller's node. */
function pickPair(context: FaultContext): Pair | null {
  const { cluster, book } = context;
  const { controller } = cluster;
  if (controller === null) return null;
  const picked = pickPartition(
    context,
    ({ replicas, isr }) => replicas.length === 2 && isr.length === 2 && !replicas.includes(controller.id),
  );
  if (picked === null) return null;
  const leader = cluster.node(picked.state.leader);
  const follower = cluster.node(picked.state.replicas.find((id) => id !== leader.id) ?? leader.id);
  return [leader, follower].some(({ id, broker }) => book.isHeld(id) || broker === null)
    ? null
    : { picked, leader, follower, controller };
}

/** The number of unreplicated records, which is enough for several batches. */
const tail = 6;

export const clearedElrs: Scenario = {
  name: 'replication/cleared-elr',
  reaches: ['fault: the minimum of a partition without a leader is set'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['clear-elr', 'any', 200, 700],
      ['clear-elr', 'any', 2_200, 2_700],
    ]),
    settings: { ...fastFailover, 'jackdaw.durability': 'fsync' },
    topics: topicsOf(prng, 1, 4).map((topic) => ({ ...topic, minInsyncReplicas: 1 })),
    workload: busy,
  })),
};

/** Changes a topic's min ISR while its partition's only replica is down. */
export function clearElr(context: FaultContext): void {
  const { cluster, action, book } = context;
  const { controller } = cluster;
  const picked = pickPartition(context, ({ replicas, leader }) => replicas.length === 1 && leader !== controller?.id);
  if (picked === null || book.isHeld(picked.state.leader)) return;
  const node = cluster.node(picked.state.leader);
  book.hold(node.id);
  node.kill('killed', 'processOnly');
  const back = (): void => book.release(node.id);
  when(context, {
    isDue: () => stateOf(context, picked)?.isr.length === 0,
    onDue: () => {
      book.undoAfter(action.durationMs + 500, back);
      setMinimum(context, picked.topic);
    },
    otherwise: back,
  });
}

function stateOf({ cluster }: FaultContext, { topicId, partition }: PickedPartition): PartitionRegistration | null {
  return cluster.image?.partition(topicId, partition) ?? null;
}

function setMinimum({ cluster, prng }: FaultContext, topic: string): void {
  const client = new SimClient({
    name: 'operator',
    world: cluster.world,
    seed: prng.uint32(),
    bootstrap: cluster.bootstrap,
    settings: { connectTimeoutMs: 300, requestTimeoutMs: 1_000, retryBackoffMs: 50, deadlineMs: 2_000 },
  });
  const end = (): void => client.process.die('killed');
  client.spawn(async () => {
    const connection = await client.connect();
    const change = { key: 'min.insync.replicas', operation: 'set', value: '2' } as const;
    await alterConfigs(connection, { type: 'topic', name: topic }, [change]);
    sometimes('fault: the minimum of a partition without a leader is set');
    end();
  }, end);
}

export const fencedRestarts: Scenario = {
  name: 'replication/fenced-restart',
  reaches: ['fault: a broker serves again before its leader hears of its restart'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['fenced-restart', 'any', 200, 600],
      ['fenced-restart', 'any', 2_300, 2_700],
    ]),
    settings: { ...fastFailover, ...redundant, 'replica.lag.time.max.ms': '3000' },
    topics: topicsOf(prng, 2),
    workload: { ...busy, weakSenders: 1 },
  })),
};

/**
 * Causes the controller to fence a follower that is still reporting its position to the leader, and then restarts the follower.
 * The controller unfences the follower before the leader hears from the new process.
 */
export function fencedRestart(context: FaultContext): void {
  const { cluster, book } = context;
  const pair = pickPair(context);
  if (pair === null) return;
  const { picked, leader, follower, controller } = pair;
  cluster.note('scheme', `${follower.host} is fenced, restarts, and ${leader.host} does not hear of it`);
  const reach = cut(context, follower, controller);
  const isFenced = (): boolean => cluster.image?.brokers.get(follower.id)?.fenced !== false;
  const restart = (): void => {
    const hear = cut(context, follower, leader);
    book.hold(follower.id);
    follower.kill('killed', 'processOnly');
    reach();
    book.release(follower.id);
    when(context, {
      isDue: () => !isFenced(),
      onDue: () => {
        sometimes('fault: a broker serves again before its leader hears of its restart');
        book.undoAfter(unheardMs, hear);
      },
      otherwise: hear,
    });
  };
  when(context, {
    isDue: () => isFenced() && roleOn(leader, picked)?.follower(follower.id)?.hasReportedSinceLeft === true,
    onDue: restart,
    otherwise: reach,
  });
}

/**
 * How long the leader still hears nothing from the restarted follower after the controller has unfenced it. This is longer than
 * the interval at which the leader checks its followers.
 */
const unheardMs = 500;

export const lateIsrChanges: Scenario = {
  name: 'replication/late-isr-change',
  reaches: ['fault: a member of the ISR is fenced while a change of it is under way'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [['late-isr-change', 'any', 100, 400]]),
    settings: { ...fastFailover, ...redundant, 'broker.session.timeout.ms': '9000', 'replica.lag.time.max.ms': '300' },
    topics: topicsOf(prng, 3, 6),
    workload: { ...busy, weakSenders: 1, maxRecords: 400 },
    isControllerApart: true,
  })),
};

/**
 * Delays a leader's request to add a follower to the ISR. Before the request arrives, the controller fences and then unfences
 * another ISR member, which still cannot reach the leader.
 */
export function lateIsrChange(context: FaultContext): void {
  const { cluster } = context;
  let picked: PickedPartition | null = null;
  when(context, {
    isDue: () => {
      const away = cluster.controller?.id ?? -1;
      picked = pickPartition(context, ({ replicas, isr }) => isr.length === 3 && !replicas.includes(away));
      return picked !== null;
    },
    onDue: () => {
      if (picked !== null && cluster.controller !== null) delayJoin(context, picked, cluster.controller);
    },
  });
}

function delayJoin(context: FaultContext, picked: PickedPartition, controller: SimNode): void {
  const { cluster, book } = context;
  const { network } = cluster.world;
  const leader = cluster.node(picked.state.leader);
  const [joining, lost] = picked.state.replicas.filter((id) => id !== leader.id).map((id) => cluster.node(id));
  if (joining === undefined || lost === undefined) return;
  // The quorum must still have a majority without the partition leader and the fenced follower.
  const left = cluster.plan.voters.filter((id) => id !== leader.id && id !== lost.id);
  if (left.length * 2 <= cluster.plan.voters.length) return;
  cluster.note('scheme', `${leader.host} says too late that ${joining.host} is in sync, and ${lost.host} is not`);
  const join = cut(context, joining, leader);
  when(context, {
    isDue: () => stateOf(context, picked)?.isr.includes(joining.id) === false,
    onDue: () => {
      network.slow(leader.host, controller.host, lateMs);
      book.undoAfter(2 * lateMs, () => network.slow(leader.host, controller.host, 0));
      join();
      const isProposed = (): boolean => roleOn(leader, picked)?.maximalIsr.has(joining.id) === true;
      const onDue = (): void => fenceForAWhile(context, picked, { lost, leader, controller });
      when(context, { pollMs: 2, isDue: isProposed, onDue });
    },
    otherwise: join,
  });
}

interface Parties {
  readonly lost: SimNode;
  readonly leader: SimNode;
  readonly controller: SimNode;
}

function fenceForAWhile(context: FaultContext, picked: PickedPartition, { lost, leader, controller }: Parties): void {
  const { cluster, book } = context;
  const { wires } = cluster.world;
  const hear = cut(context, lost, leader);
  const reach = cut(context, lost, controller);
  for (const end of wires.ends) {
    const ends = [end.process.host, end.peer?.process.host];
    if (ends.includes(lost.host) && ends.includes(controller.host)) wires.cut(end);
  }
  book.undoAfter(2 * lateMs, hear);
  when(context, {
    isDue: () => stateOf(context, picked)?.isr.includes(lost.id) === false,
    onDue: () => {
      sometimes('fault: a member of the ISR is fenced while a change of it is under way');
      reach();
    },
    otherwise: reach,
  });
}

/**
 * How long the leader's ISR change request is delayed. It is longer than the controller takes to fence an unreachable broker and
 * unfence it again.
 */
export const lateMs = 3_000;

const rounds = [0, 1, 2, 3, 4, 5, 6, 7];
const everyMs = 450;

/**
 * A scenario in which leaders are slow to learn the outcome of their ISR changes. Followers repeatedly fall behind, and both
 * controller responses and quorum messages are lost.
 */
export const lostResponses: Scenario = {
  name: 'replication/lost-isr-responses',
  reaches: ['broker: ISR shrunk', 'broker: ISR grown'],
  draw: scripted((prng) => ({
    faults: faultsOf(
      prng,
      rounds.flatMap((round) => [
        ['slow-link', 'follower', 250 + everyMs * round, 350 + everyMs * round, 300] as const,
        ['pause', 'follower', 350 + everyMs * round, 450 + everyMs * round, 300] as const,
      ]),
    ),
    settings: {
      ...fastFailover,
      'controller.quorum.election.timeout.ms': '1000',
      'broker.session.timeout.ms': '5000',
      'replica.lag.time.max.ms': '200',
      'min.insync.replicas': '1',
    },
    topics: [{ name: 't1', partitions: 4, replicationFactor: 3, minInsyncReplicas: 1, configs: {} }],
    workload: busy,
    isBuggy: true,
    rpc: { loss: 0.3, duplicates: 0, reordering: 0 },
  })),
};

export const laggingLeaders: Scenario = {
  name: 'replication/lagging-leader',
  reaches: ['fault: a leader hears last that it leads again'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['lagging-leader', 'any', 300, 700],
      ['lagging-leader', 'any', 2_300, 2_700],
    ]),
    settings: { ...fastFailover, 'min.insync.replicas': '1', 'replica.lag.time.max.ms': '300' },
    topics: topicsOf(prng, 2).map((topic) => ({ ...topic, minInsyncReplicas: 1 })),
    workload: busy,
  })),
};

/**
 * Makes the only in-sync replica lose and regain leadership while its metadata updates are delayed, so that the follower learns
 * the new leader epoch before the leader does.
 */
export function laggingLeader(context: FaultContext): void {
  const { cluster, book } = context;
  const { network } = cluster.world;
  const controller = cluster.controller;
  const picked = pickPartition(
    context,
    ({ replicas, isr }) => replicas.length === 2 && isr.length === 2 && !replicas.includes(controller?.id ?? -1),
  );
  if (picked === null || controller === null) return;
  const leader = cluster.node(picked.state.leader);
  const other = cluster.node(picked.state.replicas.find((id) => id !== leader.id) ?? leader.id);
  const state = (): PartitionRegistration | null => cluster.image?.partition(picked.topicId, picked.partition) ?? null;
  const open = block(context, [
    [leader.host, other.host],
    [other.host, leader.host],
  ]);
  when(context, {
    isDue: () => state()?.isr.join() === String(leader.id),
    onDue: () => {
      const undo = isolated(context, leader);
      const reopen = (): void => {
        undo();
        open();
      };
      when(context, {
        isDue: () => state()?.leader === -1,
        onDue: () => {
          sometimes('fault: a leader hears last that it leads again');
          network.slow(controller.host, leader.host, lateUpdateMs);
          book.undoAfter(2 * lateUpdateMs, () => network.slow(controller.host, leader.host, 0));
          reopen();
        },
        otherwise: reopen,
      });
    },
    otherwise: open,
  });
}

const lateUpdateMs = 600;

/** A new leader loses power before it has persisted the metadata that elected it. */
export const cutNewLeaders: Scenario = {
  name: 'replication/new-leader-power-cut',
  reaches: ['fault: power is cut as soon as a broker leads'],
  draw: scripted((prng) => ({
    faults: faultsOf(
      prng,
      [0, 1, 2, 3].map((at) => ['cut-new-leader', 'any', 300 + at * 900, 500 + at * 900] as const),
    ),
    settings: { ...fastFailover, ...redundant, 'metadata.log.max.record.bytes.between.snapshots': '300' },
    topics: topicsOf(prng, 3, 2),
    workload: { ...busy, hasTrimmer: false },
    isControllerApart: true,
  })),
};

/**
 * Kills a partition leader, and cuts the power of the next leader as soon as it takes over. The new leader may not have
 * persisted the metadata that elected it, and must not act on older metadata after it restarts.
 */
export function cutNewLeader(context: FaultContext): void {
  const { cluster, book } = context;
  const controllerId = cluster.controller?.id ?? -1;
  const picked = pickPartition(context, ({ leader, isr }) => isr.length > 1 && leader !== controllerId && !book.isHeld(leader));
  if (picked === null) return;
  const { leader, isr } = picked.state;
  const candidates = isr.filter((id) => id !== leader && id !== controllerId).map((id) => cluster.node(id));
  holdDown(context, cluster.node(leader));
  cluster.node(leader).kill('killed', 'processOnly');
  const successor = (): SimNode | undefined => candidates.find((node) => !book.isHeld(node.id) && roleOn(node, picked) !== null);
  when(context, {
    pollMs: fastPollMs,
    isDue: () => successor() !== undefined,
    onDue: () => {
      const node = successor();
      if (node === undefined) return;
      sometimes('fault: power is cut as soon as a broker leads');
      holdDown(context, node);
      node.kill('power', 'loseUnsynced');
    },
  });
}

/** The polling interval, in virtual ms. Metadata reaches the disk about half a millisecond after it is received. */
const fastPollMs = 0.1;

export const slowReaders: Scenario = {
  name: 'replication/slow-reads',
  reaches: ['log: read from the disk'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['slow-reads', 'leader', 200, 700],
      ['slow-reads', 'leader', 1_500, 2_000],
      ['slow-reads', 'leader', 2_800, 3_500],
    ]),
    settings: { ...fastFailover, ...redundant },
    topics: topicsOf(prng, 3),
    workload: { ...busy, readers: 2, weakSenders: 1 },
    isBuggy: true,
  })),
};

/** Slows a broker's disk reads, and usually isolates it briefly so that it loses leadership while reads are pending. */
export function slowReads(context: FaultContext): void {
  const { cluster, action, prng, book } = context;
  const node = pickTarget(context);
  if (node === null) return;
  const extraMs = prng.between(100, 1_500);
  cluster.note(node.host, `reads from its disk take ${extraMs} ms for ${action.durationMs} ms`);
  cluster.world.slowReads.set(node.id, extraMs);
  book.undoAfter(action.durationMs, () => void cluster.world.slowReads.delete(node.id));
  const picked = pickPartition(context, ({ leader }) => leader === node.id);
  if (picked !== null) readAll(context, picked);
  if (prng.chance(0.3)) return;
  const { loop, network } = cluster.world;
  loop.after(prng.between(0, action.durationMs >> 1), {
    owner: null,
    label: 'slow reads',
    callback: () => {
      if (!network.isHealed) book.undoAfter(prng.between(300, 1_500), isolated(context, node));
    },
  });
}
