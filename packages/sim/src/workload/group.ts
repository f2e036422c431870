/**
 * A classic consumer group whose members join, leave, crash and return, and commit what they have read.
 *
 * Members send their own commit requests without retries, so that every attempt appears in the history. Occasionally a member
 * commits with a stale generation, which must be rejected (D1).
 */
import {
  describeGroup,
  GroupConsumer,
  partitionKey,
  type Cluster,
  type ConsumedRecord,
  type OffsetToCommit,
  type TopicPartition,
} from '@jackdaw/client';
import type { Key } from '../history/history.ts';
import type { SimClient } from '../node/sim-client.ts';
import { pauseOf, pick, type WorkloadContext } from './context.ts';
import { commitOnce, readGroupOffsets } from './group-offsets.ts';
import { polledEvents } from './readers.ts';

export const groupName = 'the-group';
const memberPrefix = 'member-';
const pollMs = 300;
const meanCommitPauseMs = 300;
const staleCommitChance = 0.1;
const restartPauseMs = 500;
const heartbeatIntervalMs = 500;
const rebalanceTimeoutMs = 3_000;
/** The minimum session timeout that brokers allow by default. */
const defaultSessionTimeoutMs = '6000';
/** How often the group's offsets are polled at the end of the run. */
const pollIntervalMs = 300;
interface Slot {
  readonly number: number;
  /** The client that currently fills this member slot in the group, or null if the slot is vacant. */
  client: SimClient | null;
  member: Member | null;
  starts: number;
}

/**
 * Starts the members, and a task that keeps adding and removing members. At the end of the run, the task waits until the group
 * has committed all offsets.
 */
export function startGroup(context: WorkloadContext): void {
  const { groupMembers } = context.plan.workload;
  if (groupMembers === 0) return;
  const slots = Array.from({ length: groupMembers }, (_, i): Slot => ({ number: i + 1, client: null, member: null, starts: 0 }));
  for (const slot of slots) startMember(context, slot);
  const conductor = context.newClient('group-conductor');
  context.run(conductor, 'lead the group to its end', () => conduct(context, conductor, slots));
}

function startMember(context: WorkloadContext, slot: Slot): void {
  const client = context.newClient(`${memberPrefix}${slot.number}.${++slot.starts}`);
  const member = new Member(context, client, slot.number);
  slot.client = client;
  slot.member = member;
  context.run(client, 'consume in the group', () => member.run());
}

async function conduct(context: WorkloadContext, conductor: SimClient, slots: readonly Slot[]): Promise<void> {
  const { groupChurnMs } = context.plan.workload;
  const { prng } = conductor;
  const cluster = await context.connect(conductor);
  while (!context.isDraining) {
    await conductor.sleep(groupChurnMs === 0 ? pollIntervalMs : Math.min(2_000, pauseOf(prng, groupChurnMs)));
    if (groupChurnMs > 0) change(context, pick(prng, slots), prng.chance(0.5));
    if (prng.chance(0.3)) await readOffsets(context, cluster, conductor.name);
  }
  for (const slot of slots) if (slot.client === null) startMember(context, slot);
  while (!isAtEnds(context, await readOffsets(context, cluster, conductor.name))) await conductor.sleep(pollIntervalMs);
  for (const { member } of slots) member?.leaveSoon();
  while (!(await isGroupEmpty(context, cluster, conductor.name))) await conductor.sleep(pollIntervalMs);
  await cluster.close();
}

/** Starts a new group member if the slot is vacant. Otherwise, makes the slot's current member leave the group or crash. */
function change(context: WorkloadContext, slot: Slot, isGraceful: boolean): void {
  const { client, member } = slot;
  if (client === null || member === null) startMember(context, slot);
  else {
    slot.client = null;
    slot.member = null;
    if (isGraceful) member.leaveSoon();
    else client.process.die('killed');
  }
}

/** Whether the group is empty. Crashed and static members are removed only when their sessions expire. */
async function isGroupEmpty(context: WorkloadContext, cluster: Cluster, process: string): Promise<boolean> {
  try {
    const { group } = await describeGroup(cluster, groupName);
    return group === undefined || group.state === 'Empty' || group.state === 'Dead';
  } catch (error) {
    context.recordError(process, error, 'describe the group');
    return false;
  }
}

/** Fetches the group's offsets by partition. Returns undefined if the request fails. */
async function readOffsets(context: WorkloadContext, cluster: Cluster, process: string): Promise<Map<Key, number> | undefined> {
  return readGroupOffsets(context, { cluster, process, group: groupName, partitions: context.partitions });
}

/** Whether the group has committed the end offset of every non-empty partition. */
function isAtEnds({ ends, partitions, starts }: WorkloadContext, offsets: Map<Key, number> | undefined): boolean {
  if (ends === null || offsets === undefined) return false;
  const isBehind = (key: Key): boolean => (offsets.get(key) ?? -1) >= (ends.get(key) ?? 0);
  return partitions.every(({ key }) => ends.get(key) === starts.get(key) || isBehind(key));
}

class Member {
  readonly #context: WorkloadContext;
  readonly #client: SimClient;
  readonly #instanceId: string | null;
  #isLeaving = false;
  #consumer: GroupConsumer | null = null;
  /** The number of assignments that this process has received. */
  #assignments = 0;
  #reader = '';
  /** For each partition, the position that the consumer has reached by polling but has not committed yet. */
  readonly #positions = new Map<Key, OffsetToCommit>();
  /** The latest position in each partition of the current assignment. */
  readonly #reached = new Map<Key, OffsetToCommit>();

  constructor(context: WorkloadContext, client: SimClient, slot: number) {
    this.#context = context;
    this.#client = client;
    this.#instanceId = context.plan.workload.hasStaticMembers ? `instance-${slot}` : null;
  }

  /** Asks the member to commit, leave the group and exit. */
  leaveSoon(): void {
    this.#isLeaving = true;
    this.#client.process.after(0, 'interrupt', () => this.#consumer?.interrupt());
  }

  async run(): Promise<void> {
    const context = this.#context;
    const cluster = await context.connect(this.#client);
    // Commit through a separate client, so that the consumer does not retry the commits.
    const commits = await context.connect(this.#client);
    while (!this.#isLeaving) {
      try {
        await this.#consume(cluster, commits);
      } catch (error) {
        context.recordError(this.#client.name, error, 'consume');
        await this.#client.sleep(restartPauseMs);
      }
    }
    await cluster.close();
    await commits.close();
  }

  async #consume(cluster: Cluster, commits: Cluster): Promise<void> {
    const { prng } = this.#client;
    const consumer = this.#newConsumer(cluster);
    this.#consumer = consumer;
    try {
      let commitAtMs = 0;
      while (!this.#isLeaving) {
        this.#onPolled(await consumer.poll(pollMs));
        const { nowMs } = this.#context.cluster.world.loop;
        if (nowMs < commitAtMs) continue;
        await this.#commit(commits, consumer);
        commitAtMs = nowMs + pauseOf(prng, meanCommitPauseMs);
      }
      await this.#commit(commits, consumer);
    } finally {
      this.#consumer = null;
      this.#forgetPositions();
      await consumer.close();
    }
  }

  #newConsumer(cluster: Cluster): GroupConsumer {
    const { plan, topics } = this.#context;
    const sessionTimeoutMs = Number(plan.settings['group.min.session.timeout.ms'] ?? defaultSessionTimeoutMs);
    const consumer: GroupConsumer = new GroupConsumer(cluster, {
      groupId: groupName,
      topics: topics.map(({ name }) => name),
      assignors: this.#client.prng.chance(0.5) ? ['range', 'roundrobin'] : ['roundrobin', 'range'],
      ...(this.#instanceId === null ? {} : { groupInstanceId: this.#instanceId }),
      sessionTimeoutMs,
      rebalanceTimeoutMs,
      heartbeatIntervalMs,
      autoCommit: false,
      autoOffsetReset: 'earliest',
      maxWaitMs: pollMs,
      onAssigned: (partitions) => this.#onAssigned(consumer, partitions),
      onRevoked: () => this.#forgetPositions(),
    });
    return consumer;
  }

  #forgetPositions(): void {
    this.#positions.clear();
    this.#reached.clear();
  }

  #onAssigned({ generationId, memberId }: GroupConsumer, partitions: readonly TopicPartition[]): void {
    this.#forgetPositions();
    this.#reader = `${this.#client.name}#${++this.#assignments}`;
    this.#context.recorder.add({
      op: 'own',
      process: this.#instanceId ?? memberId,
      group: groupName,
      generation: generationId,
      keys: partitions.map(({ topic, partition }) => partitionKey(topic, partition)),
      reader: this.#reader,
    });
  }

  #onPolled(records: readonly ConsumedRecord[]): void {
    const { recorder } = this.#context;
    for (const { topic, partition, offset } of records) {
      const key = partitionKey(topic, partition);
      const position = { topic, partition, offset: offset + 1 };
      this.#positions.set(key, position);
      this.#reached.set(key, position);
    }
    for (const event of polledEvents(this.#context, records, { process: this.#reader, isFinal: false })) recorder.add(event);
  }

  async #commit(cluster: Cluster, { memberId, generationId }: GroupConsumer): Promise<void> {
    // At the end, recommit all positions, as auto-commit would. In page-cache mode a crash may have lost earlier commits.
    const toCommit = this.#context.isDraining ? this.#reached : this.#positions;
    // Do not commit without a generation, because an empty group would accept it as a standalone commit.
    if (toCommit.size === 0 || generationId < 0) return;
    const offsets = [...toCommit.values()];
    this.#positions.clear();
    const member = { memberId, generationId, groupInstanceId: this.#instanceId };
    const process = this.#client.name;
    if (this.#client.prng.chance(staleCommitChance) && generationId > 0) {
      const old = offsets.map((one) => ({ ...one, offset: 0 }));
      await commitOnce(this.#context, {
        cluster,
        process,
        group: groupName,
        offsets: old,
        member: { ...member, generationId: generationId - 1 },
      });
    }
    const isDone = await commitOnce(this.#context, { cluster, process, group: groupName, offsets, member });
    // Retry failed offsets with the next commit, unless the generation has changed.
    if (isDone || this.#consumer?.generationId !== generationId) return;
    for (const one of offsets) {
      const key = partitionKey(one.topic, one.partition);
      if (!this.#positions.has(key)) this.#positions.set(key, one);
    }
  }
}
