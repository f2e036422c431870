/**
 * Multi-step faults. Each step waits until the cluster reaches the state that the next step needs.
 *
 * These faults produce situations that independent random faults almost never do. For example, a running broker is
 * unregistered, a leader's unreplicated records survive two other leaders, or a voter with a wiped disk becomes the leader
 * before the other voters know its new identity.
 */
import { sometimes } from '@jackdaw/base';
import type { PartitionRegistration } from '@jackdaw/metadata';
import type { SimNode } from '../node/sim-node.ts';
import { tenantTopic } from '../workload/plan.ts';
import { isIdentityKnown, isCovered, isDispensable, isUncounted, victimOf } from './atlas.ts';
import { pick, pickTarget, type FaultContext } from './context.ts';
import { damageWhenAllowed, wipeDisks } from './damage-faults.ts';
import { unregister } from './membership-faults.ts';
import { holdDown } from './process-faults.ts';
import { isolated, timeoutMs, pickPartition, readAll, block, when } from './scenario.ts';

/** Cuts a broker's power so briefly that the broker is back before the controller notices the outage. */
export function blink(context: FaultContext): void {
  const { cluster, prng, book } = context;
  const brokers = cluster.running.filter((one) => one.isBroker && one !== cluster.controller);
  if (brokers.length === 0) return;
  const node = pick(prng, brokers);
  const { controller } = cluster;
  holdDown(context, node, prng.between(1, 40));
  node.kill('power', 'random');
  if (controller === null) return;
  // Once the broker is able to register, make the controller's probe of the broker's previous process time out.
  when(context, {
    pollMs: 1,
    isDue: () => node.services?.quorum.softState.leaderId === controller.id,
    onDue: () => {
      const { network } = cluster.world;
      network.slow(controller.host, node.host, prng.between(260, 700));
      book.undoAfter(prng.between(800, 1_600), () => network.slow(controller.host, node.host, 0));
    },
  });
}

/** Unregisters a broker that is isolated and fenced but still running, and then reconnects it. */
export function unregisterAway(context: FaultContext): void {
  const { cluster, action, book } = context;
  const node = pickTarget(context);
  if (node === null || !node.isBroker || node === cluster.controller) return;
  const undo = isolated(context, node);
  when(context, {
    isDue: () => isUncounted(cluster, node.id),
    onDue: () => {
      sometimes('fault: a broker that runs is unregistered');
      unregister(context, node, () => book.undoAfter(action.durationMs, undo));
    },
    otherwise: undo,
  });
}

/** Causes two quorum elections while the former leader, which has unreplicated entries, is isolated. */
export function twoElections(context: FaultContext): void {
  const { cluster, book } = context;
  const former = cluster.controller;
  if (former === null) return;
  const undo = isolated(context, former);
  const commitIndex = (node: SimNode | null): number => node?.services?.quorum.status.commitIndex ?? 0;
  const before = commitIndex(former);
  when(context, {
    pollMs: 2,
    isDue: () => cluster.controller !== former && commitIndex(cluster.controller) > before,
    onDue: () => {
      const second = cluster.controller;
      const term = second?.services?.quorum.status.term ?? 0;
      if (second === null) return undo();
      sometimes('fault: a new leader of the quorum dies at once');
      book.hold(second.id);
      book.undoAfter(50, () => book.release(second.id));
      second.kill('killed', 'processOnly');
      when(context, {
        isDue: () => (cluster.controller?.services?.quorum.status.term ?? 0) > term,
        onDue: undo,
        otherwise: undo,
      });
    },
    otherwise: undo,
  });
}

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

/** Keeps a broker down while a topic that it hosts is deleted and recreated with the same name. */
export function recreateTopic(context: FaultContext): void {
  const { cluster, book, prng } = context;
  const topicOf = () => cluster.image?.topicByName(tenantTopic) ?? null;
  const hasReplica = ({ id }: SimNode): boolean => topicOf()?.partitions.get(0)?.replicas.includes(id) === true;
  const candidates = (): SimNode[] => cluster.running.filter((one) => one !== cluster.controller && hasReplica(one));
  when(context, {
    isDue: () => candidates().length > 0,
    onDue: () => {
      const node = pick(prng, candidates());
      const before = topicOf()?.id;
      const open = isolated(context, node);
      book.hold(node.id);
      node.kill('killed', 'processOnly');
      const comeBack = (): void => {
        book.release(node.id);
        open();
      };
      when(context, {
        isDue: () => topicOf() !== null && topicOf()?.id !== before && hasReplica(node),
        onDue: () => {
          sometimes('fault: a topic is created again while one of its brokers is away');
          comeBack();
        },
        otherwise: comeBack,
      });
    },
  });
}

/**
 * Wipes a voter, and triggers a leadership transfer as soon as it is re-admitted. The leader's other links are slow, so the
 * other voters do not know the new identity yet.
 */
export function promoteWiped(context: FaultContext): void {
  const { cluster, book } = context;
  const id = victimOf(cluster.plan);
  const leader = cluster.controller;
  if (id === null || leader === null || !cluster.plan.voters.includes(id) || !book.isPresent(id) || book.isHeld(id)) return;
  if (leader.id === id || !isIdentityKnown(cluster, id)) return;
  const node = cluster.node(id);
  const isSafeAtOnce = isCovered(cluster, id);
  damageWhenAllowed(context, {
    node,
    isAllowed: () => (isSafeAtOnce && isCovered(cluster, id)) || isDispensable(cluster, id),
    damage: () => {
      wipeDisks(node);
      watchAdmission(context, node);
    },
  });
}

function watchAdmission(context: FaultContext, node: SimNode): void {
  const { cluster, book } = context;
  const { network } = cluster.world;
  const leader = cluster.controller;
  if (leader === null || leader === node) return;
  const others = cluster.nodes.filter((one) => one !== leader && one !== node);
  for (const { host } of others) network.slow(leader.host, host, slowMs);
  const undo = (): void => {
    for (const { host } of others) network.slow(leader.host, host, 0);
  };
  book.undoAfter(2 * timeoutMs, undo);
  when(context, {
    pollMs: 1,
    isDue: () => {
      const directoryId = node.services?.quorum.status.directoryId;
      const voters = leader.services?.quorum.status.voters ?? [];
      return directoryId !== undefined && voters.some((voter) => voter.id === node.id && voter.directoryId === directoryId);
    },
    onDue: () => {
      sometimes('fault: leadership is transferred to a wiped voter as soon as it rejoins');
      leader.process?.after(0, 'promote', () => void leader.services?.quorum.handOver(slowMs));
      book.undoAfter(slowMs, undo);
    },
    otherwise: undo,
  });
}

const slowMs = 150;

/**
 * Disconnects a voter until it is so far behind that it needs a snapshot, and then resets the connection while the snapshot is
 * being sent.
 */
export function cutSnapshots(context: FaultContext): void {
  const { cluster, action, prng, book } = context;
  const { loop, network, wires } = cluster.world;
  const leader = cluster.controller;
  const followers = cluster.running.filter((one) => one !== leader && cluster.plan.voters.includes(one.id));
  if (leader === null || followers.length === 0) return;
  const follower = pick(prng, followers);
  // Slow the link, so that the reset can hit the snapshot in flight.
  network.slow(leader.host, follower.host, transferMs);
  book.undoAfter(action.durationMs + timeoutMs, () => network.slow(leader.host, follower.host, 0));
  const cutAll = (): void => {
    for (const end of wires.ends) {
      if (end.process.host === leader.host && end.peer?.process.host === follower.host) wires.cut(end);
    }
  };
  if (prng.chance(0.5)) {
    holdDown(context, follower);
    follower.kill('killed', 'processOnly');
  } else {
    // Also drop the messages in flight to the follower.
    const undo = isolated(context, follower);
    book.undoAfter(action.durationMs, () => {
      cutAll();
      undo();
    });
  }
  const isSending = (): boolean =>
    leader.services?.quorum.status.peers.some(({ id, state }) => id === follower.id && state === 'snapshot') === true;
  const cut = (): void => {
    sometimes('fault: a connection breaks while a snapshot is sent over it');
    cutAll();
  };
  loop.after(action.durationMs, {
    owner: null,
    label: 'cut snapshots',
    callback: () => when(context, { pollMs: 2, isDue: isSending, onDue: cut }),
  });
}

const transferMs = 30;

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
