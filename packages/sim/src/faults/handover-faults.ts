/**
 * Faults that move the leadership of the plan's first partition, interrupt its handover, or keep its replicas apart.
 */
import { sometimes } from '@jackdaw/base';
import type { Partition } from '@jackdaw/broker';
import { alterReassignments, apis, createTopics, deleteTopics, electLeaders, type Cluster } from '@jackdaw/client';
import type { PartitionRegistration } from '@jackdaw/metadata';
import { ErrorCode } from '@jackdaw/protocol';
import { keepingRecords } from '../cluster/topic-defaults.ts';
import { SimClient } from '../node/sim-client.ts';
import type { SimNode } from '../node/sim-node.ts';
import { withRetries } from '../workload/context.ts';
import { pick, type FaultContext } from './context.ts';
import { holdDown } from './process-faults.ts';
import { block, isolated, when } from './steps.ts';

/** The partition, and its replicas' roles when the fault begins. */
interface Subject {
  readonly topic: string;
  readonly topicId: string;
  readonly leader: SimNode;
  /** In the order of the assignment, in which an election prefers them. */
  readonly followers: readonly SimNode[];
}

const plannedMoves = ['stop', 'preferred election', 'reassignment', 'sideline'] as const;
const steps = ['elected', 'notified', 'sending the tail', 'committing', 'resigned'] as const;
type HandoverStep = (typeof steps)[number];

/** How long the replicas stay slow, which stretches each step of a handover. */
const slowForMs = 600;

/** Moves the leadership in one of the planned ways, together with that of the offsets topic. */
export function moveLeader(context: FaultContext): void {
  const subject = subjectOf(context);
  if (subject !== null) move(context, subject, context.prng.chance(0.8));
}

/** Begins a planned move. At one of its steps, a node is killed, paused or cut off, or another election follows. */
export function interruptHandover(context: FaultContext): void {
  const { cluster, action, prng } = context;
  atRandomStep(context, (subject, successor) => {
    const third = subject.followers.find((node) => node !== successor) ?? successor;
    const victim = pick(prng, [subject.leader, successor, third, cluster.controller ?? subject.leader]);
    const harm = pick(prng, ['kill', 'power cut', 'pause', 'pause', 'isolation', 'broken link', 'election'] as const);
    cluster.note(victim.host, `${harm} in a handover from ${subject.leader.host} to ${successor.host}`);
    if (harm === 'election') {
      const replicas = [...prng.shuffled([subject.leader.id, third.id]), successor.id];
      asOperator(context, (admin) => elect(admin, subject.topic, replicas));
    } else if (harm === 'pause') victim.pause(action.durationMs);
    else if (harm === 'isolation') context.book.undoAfter(action.durationMs, isolated(context, victim));
    else if (harm === 'broken link') {
      const other = victim === subject.leader ? successor : subject.leader;
      const [from, to] = prng.chance(0.5) ? [victim, other] : [other, victim];
      context.book.undoAfter(action.durationMs, block(context, [[from.host, to.host]]));
    } else {
      holdDown(context, victim);
      if (harm === 'kill') victim.kill('killed', 'processOnly');
      else victim.kill('power', 'random');
    }
  });
}

/** Deletes the topic at one of the steps of a planned move. It is then created again, because the final read needs it. */
export function deleteInHandover(context: FaultContext): void {
  atRandomStep(context, ({ topic }) => {
    asOperator(context, async (admin, client) => {
      await deleteTopics(admin, [topic]);
      sometimes('fault: a topic is deleted in a handover');
      await client.sleep(slowForMs / 2);
      const configs = keepingRecords(context.cluster.plan.settings);
      const [created] = await createTopics(admin, [{ name: topic, partitions: 1, replicationFactor: 1, configs }]);
      if (created?.error !== undefined) throw new Error(`${topic} was not created again`);
    });
  });
}

/** The leader's fsyncs become slow or hang, those of its metadata too. */
export function sickenLeader(context: FaultContext): void {
  const subject = subjectOf(context);
  const extraMs = pick(context.prng, [300, 1_000, Infinity]);
  if (subject !== null) slowSyncs(context, subject.leader, extraMs, context.action.durationMs);
}

/**
 * Breaks the link between the leader and the target, which is the controller or another follower. The replicas are first
 * arranged so that the leader is not the controller, and the target is next in line.
 */
export function cutLeaderLink(context: FaultContext): void {
  const { cluster, action, prng, book } = context;
  const { controller } = cluster;
  const subject = subjectOf(context);
  const [leader, other] = prng.shuffled(cluster.nodes.filter((node) => node !== controller));
  if (subject === null || controller === null || leader === undefined || other === undefined) return;
  const [farEnd, third] = action.target === 'controller' ? [controller, other] : [other, controller];
  const links = [[leader.host, farEnd.host] as const, [farEnd.host, leader.host] as const];
  asOperator(context, async (admin, client) => {
    await elect(admin, subject.topic, [leader.id, farEnd.id, third.id]);
    await client.sleep(50);
    cluster.note('network', `the link between ${leader.host} and ${farEnd.host} breaks`);
    book.undoAfter(action.durationMs, block(context, prng.chance(0.5) ? links : [pick(prng, links)]));
  });
}

/**
 * Cuts the leader off from the other nodes in one direction or both, but not from clients. The links return over a second
 * apart. With the target `any`, all nodes are cut off from each other, so that the leader is not replaced.
 */
export function isolateLeader(context: FaultContext): void {
  const { cluster, action, prng, book } = context;
  const leader = subjectOf(context)?.leader;
  if (leader === undefined) return;
  if (action.target === 'any') {
    for (const node of cluster.nodes) book.undoAfter(action.durationMs, isolated(context, node));
    return;
  }
  const direction = pick(prng, ['both', 'both', 'out', 'in'] as const);
  cluster.note(leader.host, `is cut off (${direction})`);
  for (const [index, { host }] of prng.shuffled(cluster.nodes.filter((node) => node !== leader)).entries()) {
    const links = { out: [leader.host, host], in: [host, leader.host] } as const;
    const reopen = block(context, direction === 'both' ? [links.out, links.in] : [links[direction]]);
    book.undoAfter(action.durationMs + index * 1_300, reopen);
  }
}

/** Each follower dies, or its fsyncs become slow or hang. At most one loses power, after which it refuses no connections. */
export function failFollowers(context: FaultContext): void {
  const { prng } = context;
  const deathChance = pick(prng, [0, 0.5, 1]);
  sometimes('fault: every follower of a leader fails');
  for (const [index, node] of (subjectOf(context)?.followers ?? []).entries()) {
    if (!prng.chance(deathChance)) slowSyncs(context, node, pick(prng, [400, Infinity]), context.action.durationMs);
    else {
      holdDown(context, node);
      if (index === 0 && prng.chance(0.3)) node.kill('power', 'random');
      else node.kill('killed', 'processOnly');
    }
  }
}

/** Keeps the leader's records from the follower that an election would otherwise choose. */
export function starveSuccessor(context: FaultContext): void {
  const subject = subjectOf(context);
  const successor = subject?.followers[0];
  if (subject === null || successor === undefined) return;
  context.book.undoAfter(context.action.durationMs, block(context, [[subject.leader.host, successor.host]]));
}

/** The leader is short of CPU, so that each turn of its event loop takes tens of milliseconds. */
export function throttleLeader(context: FaultContext): void {
  const process = subjectOf(context)?.leader.process ?? null;
  if (process === null) return;
  process.turnMs = context.prng.between(35, 50);
  context.book.undoAfter(context.action.durationMs, () => void (process.turnMs = 0));
}

/** The followers receive about a dozen records of 1 kB per second. */
export function throttleFollowers(context: FaultContext): void {
  const { bandwidths } = context.cluster.world.network;
  for (const { host } of subjectOf(context)?.followers ?? []) {
    bandwidths.set(host, context.prng.between(11, 13));
    context.book.undoAfter(context.action.durationMs, () => void bandwidths.delete(host));
  }
}

/**
 * The leader learns of its successor from the third replica, and waits for that successor, whose link is broken. Meanwhile it is
 * elected again, and gets both elections in one metadata snapshot.
 */
export function snapshotInHandover(context: FaultContext): void {
  const { cluster, action, book } = context;
  const { controller } = cluster;
  const subject = subjectOf(context);
  const [successor, third] = subject?.followers ?? [];
  if (subject === null || controller === null || successor === undefined || third === undefined) return;
  const { topic, leader } = subject;
  const reopen = block(context, [[controller.host, leader.host]]);
  book.undoAfter(action.durationMs, block(context, [[successor.host, leader.host]]));
  asOperator(context, async (anyBroker, client) => {
    const admin = anyBroker.limitedTo([third.id]);
    await elect(admin, topic, [successor.id, leader.id, third.id]);
    await client.sleep(50);
    // The third replica's notice of the second election would end the handover.
    book.undoAfter(action.durationMs, block(context, [[third.host, leader.host]]));
    await elect(admin, topic, [leader.id, successor.id, third.id]);
    await client.sleep(50);
    // Drop the entries that are waiting on the link.
    for (const end of cluster.world.wires.ends) {
      if (end.process.host === controller.host && end.peer?.process.host === leader.host) cluster.world.wires.cut(end);
    }
    await client.sleep(1);
    reopen();
  });
}

function subjectOf(context: FaultContext): Subject | null {
  const { cluster } = context;
  const topic = cluster.image?.topicByName(cluster.plan.topics[0]?.name ?? '') ?? null;
  const state = topic?.partitions.get(0);
  if (topic === null || state === undefined || state.leader < 0) return null;
  const followers = state.replicas.filter((id) => id !== state.leader).map((id) => cluster.node(id));
  return { topic: topic.name, topicId: topic.id, leader: cluster.node(state.leader), followers };
}

function stateOf({ cluster }: FaultContext, topic: string): PartitionRegistration | undefined {
  return cluster.image?.topicByName(topic)?.partitions.get(0);
}

function move(context: FaultContext, { topic, leader, followers }: Subject, isSlow: boolean): void {
  const { cluster, prng, book } = context;
  const { network } = cluster.world;
  const how = pick(prng, plannedMoves);
  cluster.note(leader.host, `gives up its leadership by ${how}`);
  if (isSlow) {
    const inboundMs = prng.chance(0.5) ? prng.between(5, 30) : 0;
    const slowLinks = (outMs: number, inMs: number): void => {
      for (const { host } of followers) {
        network.slow(leader.host, host, outMs);
        network.slow(host, leader.host, inMs);
      }
    };
    slowLinks(prng.between(25, 70), inboundMs);
    book.undoAfter(slowForMs, () => slowLinks(0, 0));
    for (const third of followers.slice(1)) slowSyncs(context, third, prng.between(20, 60), slowForMs);
  }
  if (how === 'stop') {
    holdDown(context, leader);
    leader.stop();
    return;
  }
  asOperator(context, async (admin, client) => {
    if (how === 'sideline') {
      await admin.callAny(apis.sidelineBroker, { brokerId: leader.id, isSidelined: true });
      await client.sleep(slowForMs / 2);
      const { errorCode } = await admin.callAny(apis.sidelineBroker, { brokerId: leader.id, isSidelined: false });
      if (errorCode !== ErrorCode.NONE) throw new Error(`broker ${leader.id} was not readmitted`);
      return;
    }
    const moveTopic = async (name: string): Promise<void> => {
      const state = stateOf(context, name);
      const replicas = state?.replicas.filter((id) => id !== state.leader) ?? [];
      if (state === undefined || state.leader < 0 || replicas.length < 2) return;
      if (how === 'preferred election') await elect(admin, name, [...replicas, state.leader]);
      else await alterReassignments(admin, [{ topic: name, partition: 0, replicas }]);
    };
    await Promise.all([topic, '__consumer_offsets'].map(moveTopic));
  });
}

/** Assigns the replicas, and elects the first of them. */
async function elect(admin: Cluster, topic: string, replicas: readonly number[]): Promise<void> {
  await alterReassignments(admin, [{ topic, partition: 0, replicas }]);
  await electLeaders(admin, 'preferred', [{ topic, partition: 0 }]);
}

/** Begins a slow planned move, and calls `interrupt` when it has reached a random step, or has skipped it. */
function atRandomStep(context: FaultContext, interrupt: (subject: Subject, successor: SimNode) => void): void {
  const { cluster, prng } = context;
  const subject = subjectOf(context);
  if (subject === null) return;
  const wanted = prng.below(steps.length);
  const successorId = (): number => stateOf(context, subject.topic)?.leader ?? -1;
  const step = (): HandoverStep | null => stepOf(subject, successorId());
  move(context, subject, true);
  when(context, {
    pollMs: 1,
    isDue: () => steps.slice(wanted).some((one) => one === step()),
    onDue: () => {
      recordCoverage(step());
      interrupt(subject, cluster.node(successorId()));
    },
  });
}

/** Returns the step that the handover has reached, or null before the election. */
function stepOf({ topicId, leader, followers }: Subject, successorId: number): HandoverStep | null {
  const replicaOf = (node: SimNode | undefined): Partition | undefined => node?.services?.replicas.getById(topicId, 0);
  const successor = replicaOf(followers.find(({ id }) => id === successorId));
  const old = replicaOf(leader);
  if (successor === undefined) return null;
  if (old === undefined || old.leader === null) return 'resigned';
  if (old.minLeaderEpoch <= old.leader.leaderEpoch) return 'elected';
  const { logEndOffset } = old.bounds;
  if ((old.leader.follower(successorId)?.fetchOffset ?? 0) >= logEndOffset) return 'committing';
  // The successor has applied its election from here on, and waits for the rest of the log.
  const isWaiting = followers.some(
    ({ id, services }) => id === successorId && services?.image().partition(topicId, 0)?.leader === id,
  );
  return isWaiting ? 'sending the tail' : 'notified';
}

function recordCoverage(step: HandoverStep | null): void {
  if (step === 'elected') sometimes('fault: a handover is interrupted before the old leader knows of it');
  if (step === 'notified') sometimes('fault: a handover is interrupted before the successor knows of it');
  if (step === 'sending the tail') sometimes('fault: a handover is interrupted while the tail is in flight');
  if (step === 'committing') sometimes('fault: a handover is interrupted while the tail is committed');
  if (step === 'resigned') sometimes('fault: a handover is interrupted after the old leader has resigned');
}

function slowSyncs({ cluster, action }: FaultContext, { id }: SimNode, extraMs: number, durationMs: number): void {
  // The completion of a sync is scheduled when it starts, so the fault must end by itself before healing.
  const untilMs = cluster.world.loop.nowMs + Math.min(durationMs, cluster.plan.chaosMs - action.atMs);
  cluster.world.sickDisks.push({ nodeId: id, directory: '/', extraMs, untilMs });
}

/** Runs an operator's requests in a new client. They are repeated from the start until they succeed. */
function asOperator({ cluster, prng }: FaultContext, work: (admin: Cluster, client: SimClient) => Promise<void>): void {
  const { world, bootstrap } = cluster;
  const client = new SimClient({ name: 'operator', world, seed: prng.uint32(), bootstrap, settings: withRetries });
  const attempt = (): void =>
    client.spawn(
      async () => {
        await work(await client.connect(), client);
        client.process.die('killed');
      },
      () => client.process.after(withRetries.retryBackoffMs, 'retry', attempt),
    );
  attempt();
}
