/**
 * Scenarios in which the cluster is reconfigured while nodes fail. Nodes join, voters are added and removed, brokers are
 * drained and later return, partitions are reassigned, and logs move between disks.
 */
import { sometimes } from '@jackdaw/base';
import { alterReassignments, listReassignments, type Cluster, type Reassignment } from '@jackdaw/client';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import { pick, pickTarget, type FaultContext } from '../faults/context.ts';
import { unregister } from '../faults/membership-faults.ts';
import { SimClient } from '../node/sim-client.ts';
import { busy, fastFailover, faultsOf, redundant, scripted, topicsOf, votersOfConfiguration, type Scenario } from './scenario.ts';

/** Voters, including the quorum leader, are added and removed, and new nodes become voters. */
export const changedVoters: Scenario = {
  name: 'membership/voters',
  reaches: ['raft: voter added', 'raft: leader removes itself'],
  draw: scripted((prng) => ({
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
  })),
};

const throttled = { 'leader.replication.throttled.replicas': '*', 'follower.replication.throttled.replicas': '*' };

/** Drains brokers one at a time, as an operator would. */
export const emptiedBrokers: Scenario = {
  name: 'membership/drain',
  reaches: ['fault: a broker that was emptied is stopped'],
  draw: scripted((prng) => ({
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
  })),
};

const pollMs = 100;
const timeoutMs = 6_000;

/** The clusters with a drain in progress. Two concurrent drains would move replicas back and forth forever. */
const draining = new WeakSet<SimCluster>();

/**
 * Moves all replicas off a broker, stops and unregisters the broker, and later brings it back, as an operator would for
 * maintenance or a hardware replacement.
 */
export function drain(context: FaultContext): void {
  const { cluster, prng } = context;
  const node = pickTarget(context);
  if (node === null || !node.isBroker || context.book.isHeld(node.id) || draining.has(cluster)) return;
  draining.add(cluster);
  cluster.note(node.host, 'is to be emptied');
  const client = new SimClient({
    name: `drainer-${node.id}`,
    world: cluster.world,
    seed: prng.uint32(),
    bootstrap: cluster.bootstrap,
    settings: { connectTimeoutMs: 500, requestTimeoutMs: 2_000, retryBackoffMs: 50, deadlineMs: 3_000 },
  });
  const untilMs = cluster.world.loop.nowMs + timeoutMs;
  const isOver = (): boolean => cluster.world.network.isHealed || cluster.world.loop.nowMs >= untilMs;
  const work = async (): Promise<void> => {
    const connection = await client.connect();
    while (!isOver() && replicasOn(cluster, node.id).length > 0) {
      await moveAway(cluster, connection, node.id).catch(() => undefined);
      await client.sleep(pollMs);
    }
    draining.delete(cluster);
    client.process.after(0, 'emptied', () => {
      client.process.die('killed');
      if (!isOver()) replace(context, node.id);
    });
  };
  client.spawn(work, () => {
    draining.delete(cluster);
    client.process.die('killed');
  });
}

/** Returns the partitions that have a replica on the broker, each with its full replica list. */
function replicasOn({ image }: SimCluster, id: number): Reassignment[] {
  return [...(image?.topicsById.values() ?? [])].flatMap(({ name: topic, partitions }) =>
    [...partitions].flatMap(([partition, { replicas }]) =>
      replicas.includes(id) ? [{ topic, partition, replicas: [...replicas] }] : [],
    ),
  );
}

async function moveAway(cluster: SimCluster, connection: Cluster, id: number): Promise<void> {
  const ongoing = await listReassignments(connection);
  const brokers = [...(cluster.image?.brokers ?? [])].flatMap(([one, { fenced }]) => (fenced || one === id ? [] : [one]));
  const moves = replicasOn(cluster, id).flatMap(({ topic, partition, replicas }) => {
    if (ongoing.some((one) => one.topic === topic && one.partition === partition)) return [];
    const others = (replicas ?? []).filter((one) => one !== id);
    const next = brokers.find((one) => !others.includes(one));
    return next === undefined && others.length === 0
      ? []
      : [{ topic, partition, replicas: next === undefined ? others : [...others, next] }];
  });
  if (moves.length > 0) await alterReassignments(connection, moves, { allowsOtherFactor: true });
}

/** Stops and unregisters the drained broker, and restarts it later with no replicas. */
function replace(context: FaultContext, id: number): void {
  const { cluster, book, action } = context;
  const node = cluster.node(id);
  if (!node.isRunning || book.isHeld(id)) return;
  sometimes('fault: a broker that was emptied is stopped');
  book.hold(id);
  if (node.broker === null) node.kill('killed', 'processOnly');
  else node.stop();
  book.undoAfter(action.durationMs, () => book.release(id));
  cluster.world.loop.after(action.durationMs / 2, {
    owner: null,
    label: 'unregister',
    callback: () => {
      if (!node.isRunning && !cluster.world.network.isHealed) unregister(context, node, () => undefined);
    },
  });
}

const copyLimit = 'replica.alter.log.dirs.io.max.bytes.per.second';

/** Replicas move between log directories while leaders change and logs are truncated. */
export const movedLogs: Scenario = {
  name: 'membership/log-directories',
  reaches: ['broker: replica moved to another log directory'],
  draw: scripted((prng) => ({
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
  })),
};

const moving = { ...busy, hasMover: true, groupMembers: 2, hasCommitter: true };

/** Brokers crash and restart during reassignments. */
export const killedMoves: Scenario = {
  name: 'membership/reassignment-kills',
  reaches: ['broker: partition moved away'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['kill', 'follower', 600, 1_000, 600],
      ['kill', 'leader', 1_500, 2_000, 600],
      ['kill', 'controller', 2_500, 3_000, 600],
      ['kill', 'any', 3_300, 3_700, 600],
    ]),
    settings: { ...fastFailover, ...redundant, 'replica.lag.time.max.ms': '500' },
    topics: topicsOf(prng, 2),
    workload: moving,
  })),
};

/** Brokers are slow but do not crash, so that reassignments complete just after the ISR has shrunk. */
export const slowMoves: Scenario = {
  name: 'membership/reassignment-pauses',
  reaches: ['broker: partition moved away'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['pause', 'follower', 500, 900, 500],
      ['slow-link', 'follower', 1_300, 1_700, 700],
      ['pause', 'leader', 2_300, 2_700, 500],
      ['isolate', 'follower', 3_100, 3_500, 500],
    ]),
    settings: { ...fastFailover, ...redundant, 'broker.session.timeout.ms': '3000', 'replica.lag.time.max.ms': '300' },
    topics: topicsOf(prng, prng.between(1, 2)).map((topic) => ({ ...topic, minInsyncReplicas: prng.between(1, 2) })),
    workload: moving,
  })),
};
