/**
 * Building blocks for multi-step faults: waiting for a condition, isolating nodes, and picking and reading a partition.
 */
import { Consumer } from '@jackdaw/client';
import type { PartitionLog } from '@jackdaw/log';
import type { PartitionRegistration } from '@jackdaw/metadata';
import { CorruptRecordError } from '@jackdaw/protocol';
import { SimClient } from '../node/sim-client.ts';
import type { SimNode } from '../node/sim-node.ts';
import { compactedTopic } from '../workload/plan.ts';
import { pick, type FaultContext } from './context.ts';

/** How often to check a step's condition, and how long to keep checking, in virtual ms. */
export const pollMs = 10;
export const timeoutMs = 3_000;

export interface Step {
  readonly isDue: () => boolean;
  readonly onDue: () => void;
  /** Called instead of `onDue` if the wait times out or the cluster is healed first. */
  readonly otherwise?: () => void;
  readonly pollMs?: number;
}

export function when({ cluster }: FaultContext, { isDue, onDue, otherwise, pollMs: everyMs = pollMs }: Step): void {
  const { loop, network } = cluster.world;
  const deadlineMs = loop.nowMs + timeoutMs;
  const look = (): void => {
    if (network.isHealed || loop.nowMs >= deadlineMs) otherwise?.();
    else if (isDue()) onDue();
    else loop.after(everyMs, { owner: null, label: 'scheme', callback: look });
  };
  look();
}

/** Isolates `nodes` from all other nodes. Returns a function that reconnects them. */
export function isolated(context: FaultContext, ...nodes: readonly SimNode[]): () => void {
  const { cluster } = context;
  const others = cluster.nodes.filter((other) => !nodes.includes(other));
  cluster.note('network', `${nodes.map(({ host }) => host).join()} alone`);
  return block(
    context,
    nodes.flatMap(({ host }) => others.flatMap((other) => [[host, other.host] as const, [other.host, host] as const])),
  );
}

/** Blocks the given links. Returns an idempotent function that reopens them. */
export function block({ cluster, book }: FaultContext, links: readonly (readonly [from: string, to: string])[]): () => void {
  const { network } = cluster.world;
  for (const [from, to] of links) network.block(from, to);
  let isOpen = false;
  const open = (): void => {
    if (isOpen) return;
    isOpen = true;
    for (const [from, to] of links) network.open(from, to);
  };
  book.undoAfter(2 * timeoutMs, open);
  return open;
}

export interface PickedPartition {
  readonly topicId: string;
  readonly topic: string;
  readonly partition: number;
  readonly state: PartitionRegistration;
}

/**
 * Picks a random partition that has a leader and satisfies `isFit`. The partition belongs either to a topic in the run's plan
 * or to the compacted topic.
 */
export function pickPartition(
  { cluster, prng }: FaultContext,
  isFit: (state: PartitionRegistration) => boolean,
): PickedPartition | null {
  const fit: PickedPartition[] = [];
  const { topics, workload } = cluster.plan;
  const names = topics.map(({ name }) => name);
  if (workload.hasLedger === true) names.push(compactedTopic);
  for (const topic of names) {
    const image = cluster.image?.topicByName(topic) ?? null;
    for (const [partition, state] of image?.partitions ?? []) {
      if (state.leader >= 0 && isFit(state)) fit.push({ topicId: image?.id ?? '', topic, partition, state });
    }
  }
  return fit.length === 0 ? null : pick(prng, fit);
}

/**
 * Starts a client that reads the partition from the beginning in small fetches. Errors are allowed, but a corrupt batch is not
 * (B3).
 */
export function readAll({ cluster, prng }: FaultContext, { topic, partition }: PickedPartition): void {
  const client = new SimClient({
    name: 'stranger',
    world: cluster.world,
    seed: prng.uint32(),
    bootstrap: cluster.bootstrap,
    settings: { connectTimeoutMs: 500, requestTimeoutMs: 1_000, retryBackoffMs: 50, deadlineMs: 1_000 },
  });
  const end = (): void => client.process.die('killed');
  const onError = (error: unknown): void => {
    end();
    if (error instanceof CorruptRecordError) cluster.world.loop.onUncaught?.(null, error);
  };
  client.process.after(readMs, 'end', end);
  client.spawn(async () => {
    const connection = await client.connect();
    const consumer = new Consumer(connection, { maxPartitionBytes: 100, autoOffsetReset: 'none' });
    consumer.assign([{ topic, partition, start: 'earliest' }]);
    for (;;) await consumer.poll(200);
  }, onError);
}

const readMs = 2_000;

export function logOf({ services }: SimNode, { topicId, partition }: PickedPartition): PartitionLog | null {
  return services?.replicas.getById(topicId, partition)?.log ?? null;
}

/** The latency added to each disk operation, so that a fault can occur while an operation is in progress. */
export const slowDiskMs = 250;

export function slowDown({ cluster, book }: FaultContext, node: SimNode): void {
  const { slowDisks } = cluster.world;
  slowDisks.set(node.id, slowDiskMs);
  book.undoAfter(2_000, () => void slowDisks.delete(node.id));
}
