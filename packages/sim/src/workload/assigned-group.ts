/**
 * A KIP-848 consumer group whose members join, leave, crash, return and change subscriptions while its topics change. After
 * healing, every subscribed partition must have exactly one owner. Then the members leave.
 */
import { createPartitions, createTopics, deleteTopics, type Cluster } from '@jackdaw/client';
import type { SimClient } from '../node/sim-client.ts';
import { AssignedMember, type AssignedGroup, type Subscription } from './assigned-member.ts';
import { AssignedOwners, viewOfGroup } from './assigned-owners.ts';
import { withRetries, pauseOf, pick, singleAttempt, type WorkloadContext } from './context.ts';
import { readGroupOffsets } from './group-offsets.ts';
import { assignedGroup } from './plan.ts';

const meanChangeMs = 350;
const meanTopicChangeMs = 500;
const pollIntervalMs = 100;
const topicPrefix = 'assigned-';
const maxTopics = 3;

interface Slot {
  readonly instanceId: string | null;
  client: SimClient | null;
  member: AssignedMember | null;
  starts: number;
}

export function startAssignedGroup(context: WorkloadContext): void {
  const { assignedMembers = 0 } = context.plan.workload;
  if (assignedMembers === 0) return;
  const conductor = context.newClient('assigned-conductor', singleAttempt);
  const owners = new AssignedOwners(context);
  const group = { owners, about: pick(conductor.prng, context.partitions), nextOffset: 1, isCommitting: false };
  const slots = Array.from({ length: assignedMembers }, (_, i): Slot => {
    const instanceId = conductor.prng.chance(0.4) ? `assigned-instance-${i + 1}` : null;
    return { instanceId, client: null, member: null, starts: 0 };
  });
  const driver = new GroupDriver(context, conductor, { group, slots });
  context.run(conductor, 'lead the assigned group to its end', () => driver.run());
  const owner = context.newClient('assigned-topics', singleAttempt);
  context.run(owner, 'change the topics of the assigned group', () => changeTopics(context, owner));
}

class GroupDriver {
  readonly #context: WorkloadContext;
  readonly #conductor: SimClient;
  readonly #group: AssignedGroup;
  readonly #slots: readonly Slot[];

  constructor(context: WorkloadContext, conductor: SimClient, options: { group: AssignedGroup; slots: readonly Slot[] }) {
    this.#context = context;
    this.#conductor = conductor;
    this.#group = options.group;
    this.#slots = options.slots;
  }

  async run(): Promise<void> {
    const context = this.#context;
    const { prng } = this.#conductor;
    const cluster = await context.connect(this.#conductor);
    for (const slot of this.#slots) this.#start(slot);
    while (!context.isDraining) {
      await this.#conductor.sleep(pauseOf(prng, meanChangeMs));
      this.#change(pick(prng, this.#slots));
      if (prng.chance(0.3)) await this.#readOffsets(cluster);
    }
    for (const slot of this.#slots) if (slot.member === null) this.#start(slot);
    while (context.hasOpen('assigned-topics') || !this.#isSettled()) await this.#conductor.sleep(pollIntervalMs);
    await this.#readOffsets(cluster);
    for (const { member } of this.#slots) member?.endSoon(true);
    // Crashed members and temporarily absent static members are removed when their sessions expire.
    while (!['Empty', 'Dead', undefined].includes(viewOfGroup(context.cluster)?.state))
      await this.#conductor.sleep(pollIntervalMs);
    await cluster.close();
  }

  async #readOffsets(cluster: Cluster): Promise<void> {
    const { name: process } = this.#conductor;
    await readGroupOffsets(this.#context, { cluster, process, group: assignedGroup, partitions: [this.#group.about] });
  }

  #start(slot: Slot): void {
    const client = this.#context.newClient(`assigned-${this.#slots.indexOf(slot) + 1}.${++slot.starts}`, singleAttempt);
    const { instanceId } = slot;
    const member = new AssignedMember(this.#context, client, {
      group: this.#group,
      instanceId,
      subscription: this.#drawTopics(),
    });
    slot.client = client;
    slot.member = member;
    // If the process dies during a commit, the outcome is unknown and other members may commit again.
    client.process.onDeath(() => (this.#group.isCommitting = false));
    this.#context.run(client, 'be a member', () => member.run());
  }

  /** Makes a random change to one member: it joins, changes its subscription, leaves or crashes. */
  #change(slot: Slot): void {
    const { prng } = this.#conductor;
    const { client, member } = slot;
    if (client === null || member === null) return this.#start(slot);
    if (prng.chance(0.3)) return member.subscribe(this.#drawTopics());
    slot.client = null;
    slot.member = null;
    if (prng.chance(0.5)) client.process.die('killed');
    else member.endSoon(prng.chance(0.5));
  }

  #drawTopics(): Subscription {
    const { prng } = this.#conductor;
    const planned = this.#context.topics.map(({ name }) => name);
    const own = Array.from({ length: maxTopics }, (_, i) => `${topicPrefix}${i + 1}`);
    if (prng.chance(0.4)) return { topicNames: planned, topicPattern: `${topicPrefix}[0-9]+` };
    return { topicNames: prng.chance(0.7) ? [...planned, ...own] : planned, topicPattern: null };
  }

  /** Whether every subscribed partition has exactly one owner, and no other partition has any. */
  #isSettled(): boolean {
    const { image } = this.#context.cluster;
    const subscriptions = this.#slots.flatMap(({ member }) => (member === null ? [] : [member.subscription]));
    const isSubscribed = (topic: string): boolean =>
      subscriptions.some((one) => one.topicNames.includes(topic) || (one.topicPattern !== null && topic.startsWith(topicPrefix)));
    const expected = [...(image?.topicsById.values() ?? [])]
      .filter(({ name }) => isSubscribed(name))
      .flatMap(({ id, partitions }) => [...partitions.keys()].map((partition) => `${id}/${partition}`));
    return expected.toSorted().join() === this.#group.owners.all().toSorted().join();
  }
}

/** Repeatedly creates, expands and deletes topics, reusing their names. */
async function changeTopics(context: WorkloadContext, client: SimClient): Promise<void> {
  const { prng } = client;
  const cluster = await context.connect(client);
  const options = { timeoutMs: withRetries.requestTimeoutMs };
  while (!context.isDraining) {
    await client.sleep(pauseOf(prng, meanTopicChangeMs));
    const name = `${topicPrefix}${prng.between(1, maxTopics)}`;
    const found = context.cluster.image?.topicByName(name) ?? null;
    try {
      if (found === null) await createTopics(cluster, [{ name, partitions: prng.between(1, 3), replicationFactor: 1 }], options);
      else if (prng.chance(0.6)) await createPartitions(cluster, [{ name, partitions: found.partitions.size + 1 }], options);
      else {
        await deleteTopics(cluster, [name], options);
        // Recreate the topic immediately, so that the coordinator may never see it absent.
        if (prng.chance(0.5))
          await createTopics(cluster, [{ name, partitions: found.partitions.size, replicationFactor: 1 }], options);
      }
    } catch (error) {
      context.recordError(client.name, error, `change ${name}`);
      await cluster.fetchMetadata([]).catch(() => undefined);
    }
  }
  await cluster.close();
}
