/**
 * Generates random consumer group histories, in which members join, leave, restart and change subscriptions, and topics grow or
 * are deleted. Each step is an input to an assignor, and its result is the starting point of the next step.
 */
import type { Prng } from '@jackdaw/base';
import { assignors, type AssignorInput, type AssignorMember, type Partitions } from '@jackdaw/coordinator';
import { uuidOf } from '@jackdaw/protocol';

type Members = Map<string, AssignorMember>;

export interface AssignorCase {
  readonly assignor: string;
  readonly input: AssignorInput;
}

interface World {
  readonly random: Prng;
  /** The partition counts, keyed by topic id. */
  readonly topics: Map<string, number>;
  readonly members: Members;
  /** Whether all members subscribe to the same topics. */
  readonly isHomogeneous: boolean;
}

const racks = ['r0', 'r1', 'r2'];

/** Generates the history of one group, as up to ten assignor inputs. */
export function groupHistory(random: Prng): AssignorCase[] {
  const isHomogeneous = random.float() < 0.5;
  const assignor = pick(random, ['uniform', 'uniform', 'range']);
  const world: World = { random, topics: new Map(), members: new Map(), isHomogeneous };
  const ids = Array.from({ length: 1 + random.below(8) }, (_, index) => topicId(random, isHomogeneous ? index + 1 : null));
  for (const id of ids) world.topics.set(id, 1 + random.below(12));
  for (let count = 1 + random.below(8); count > 0; count--) join(world);

  const cases: AssignorCase[] = [];
  for (let step = 0; step < 10; step++) {
    const input = inputOf(world);
    if (isDeterministic(world, assignor)) cases.push({ assignor, input });
    for (const [memberId, assignment] of assignors.get(assignor)?.assign(input) ?? []) {
      const member = world.members.get(memberId);
      if (member !== undefined) world.members.set(memberId, { ...member, assignment });
    }
    for (let changes = random.below(3); changes >= 0; changes--) change(world);
  }
  return cases;
}

/**
 * Whether Kafka's result is predictable. If all members have the same subscription, Kafka iterates over the topics in hash
 * order. That matches Jackdaw's id order for the small ids of homogeneous groups, but not for random ids.
 */
function isDeterministic({ isHomogeneous, members }: World, assignor: string): boolean {
  const subscriptions = new Set(Array.from(members.values(), ({ topicIds }) => [...topicIds].toSorted().join()));
  return isHomogeneous || assignor === 'range' || subscriptions.size > 1;
}

function inputOf({ topics, members }: World): AssignorInput {
  const racksOf = (partition: number): Set<string> => new Set([racks[partition % 3] ?? '', racks[(partition + 1) % 3] ?? '']);
  return {
    members: new Map(members),
    topics: new Map(Array.from(topics, ([id, partitions]) => [id, { partitions, racksOf }])),
  };
}

function change(world: World): void {
  const { random, topics, members } = world;
  const kind = random.below(6);
  const [memberId, member] = pick(random, [...members]);
  if (kind <= 1) join(world);
  else if (kind === 2 && members.size > 1) members.delete(memberId);
  else if (kind === 3) grow(world);
  else if (kind === 4) {
    // Simulate a restart under a new member id. Only a static member keeps its assignment.
    members.delete(memberId);
    members.set(newMemberId(random), member.instanceId === null ? { ...member, assignment: new Map() } : member);
  } else {
    const topicIds = subscription(world);
    for (const [id, one] of members) if (world.isHomogeneous || id === memberId) members.set(id, { ...one, topicIds });
  }
  if (topics.size === 0) grow(world);
}

function grow({ random, topics }: World): void {
  const [id, partitions] = pick(random, [...topics]);
  topics.set(id, partitions + 1 + random.below(5));
}

function join(world: World): void {
  const { random, members } = world;
  const other = [...members.values()][0];
  members.set(newMemberId(random), {
    instanceId: random.float() < 0.3 ? `instance-${random.below(1_000_000)}` : null,
    rackId: random.float() < 0.5 ? pick(random, racks) : null,
    topicIds: world.isHomogeneous && other !== undefined ? other.topicIds : subscription(world),
    assignment: new Map(),
  });
}

function subscription({ random, topics }: World): Set<string> {
  return new Set([...topics.keys()].filter(() => random.float() < 0.7));
}

function newMemberId(random: Prng): string {
  return `member-${random.below(1_000_000_000)}`;
}

function topicId(random: Prng, small: number | null): string {
  return uuidOf(Uint8Array.from({ length: 16 }, (_, i) => (small === null ? random.below(256) : i === 15 ? small : 0)));
}

function pick<T>(random: Prng, values: readonly T[]): T {
  return values[random.below(values.length)] as T;
}

/** Returns the non-empty entries of an assignment, sorted by topic id and partition. */
export function sorted(assignment: Partitions): [string, number[]][] {
  return [...assignment]
    .filter(([, partitions]) => partitions.size > 0)
    .map(([id, partitions]): [string, number[]] => [id, [...partitions].toSorted((one, other) => one - other)])
    .toSorted(([one], [other]) => (one < other ? -1 : 1));
}
