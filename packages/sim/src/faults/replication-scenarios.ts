/**
 * Multi-step faults that test whether the leader and the controller track the state of replicas correctly. They cover
 * unreplicated records at the end of a log, delayed ISR changes, min ISR changes while the ISR is empty, and followers that
 * restart after reporting their position but before the leader acts on the report.
 */
import { sometimes } from '@jackdaw/base';
import { alterConfigs } from '@jackdaw/client';
import type { PartitionRegistration } from '@jackdaw/metadata';
import type { PartitionLeader } from '@jackdaw/replication';
import { SimClient } from '../node/sim-client.ts';
import type { SimNode } from '../node/sim-node.ts';
import type { FaultContext } from './context.ts';
import { holdDown } from './process-faults.ts';
import { pickPartition, block, when, type PickedPartition } from './scenario.ts';

/** Blocks traffic in both directions between two nodes. Returns a function that unblocks the traffic. */
function cut(context: FaultContext, a: SimNode, b: SimNode): () => void {
  return block(context, [
    [a.host, b.host],
    [b.host, a.host],
  ]);
}

function stateOf({ cluster }: FaultContext, { topicId, partition }: PickedPartition): PartitionRegistration | null {
  return cluster.image?.partition(topicId, partition) ?? null;
}

function endOn(node: SimNode, { topicId, partition }: PickedPartition): number {
  return node.services?.replicas.getById(topicId, partition)?.log?.logEndOffset ?? 0;
}

function roleOn(node: SimNode, { topicId, partition }: PickedPartition): PartitionLeader | null {
  return node.services?.replicas.getById(topicId, partition)?.leader ?? null;
}

interface Pair {
  readonly picked: PickedPartition;
  readonly leader: SimNode;
  readonly follower: SimNode;
  readonly controller: SimNode;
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

/** The number of unreplicated records, which is enough for several batches. */
const tail = 6;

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
