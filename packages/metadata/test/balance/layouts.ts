/**
 * Helpers for planner tests: random layouts, and applying a plan to a layout.
 */

import * as fc from 'fast-check';
import type { BrokerBalanceRole, Layout, LayoutBroker, LayoutPartition, LayoutTopic, PlannedMove } from '../../src/index.ts';

export const gib = 1024 ** 3;

export interface DrawnShape {
  readonly parts: readonly BrokerBalanceRole[];
  readonly racks?: readonly (string | null)[];
  readonly machines?: readonly (string | null)[];
  readonly diskSizes?: readonly number[];
  readonly sizes?: readonly number[];
  readonly freedoms?: readonly LayoutPartition['freedom'][];
}

export interface DrawnLayout extends Layout {
  readonly topics: readonly LayoutTopic[];
}

/** Generates a random layout of topics on up to eight brokers. */
export function anyLayout(shape: DrawnShape): fc.Arbitrary<DrawnLayout> {
  const { parts, racks = [null], machines = [null], diskSizes = [1000 * gib], sizes = [gib], freedoms = ['free'] } = shape;
  const anyBroker = fc.record({
    rack: fc.constantFrom(...racks),
    machine: fc.constantFrom(...machines),
    part: fc.constantFrom(...parts),
    totalBytes: fc.constantFrom(...diskSizes),
  });
  return fc.array(anyBroker, { minLength: 1, maxLength: 8 }).chain((drawn) => {
    const brokers: LayoutBroker[] = drawn.map(({ rack, machine, part, totalBytes }, id) => {
      return { id, rack, machine, instance: 1, part, disk: { totalBytes, freeBytes: totalBytes } };
    });
    const ids = brokers.map(({ id }) => id);
    const anyPartition = (factor: number): fc.Arbitrary<Omit<LayoutPartition, 'partitionId'>> =>
      fc.record({
        replicas: fc.shuffledSubarray(ids, { minLength: factor, maxLength: factor }),
        targetReplicaCount: fc.constant(factor),
        sizeBytes: fc.constantFrom(...sizes),
        freedom: fc.constantFrom(...freedoms),
      });
    const anyTopic = fc
      .integer({ min: 1, max: Math.min(4, ids.length) })
      .chain((factor) => fc.array(anyPartition(factor), { minLength: 1, maxLength: 12 }));
    return fc.array(anyTopic, { maxLength: 6 }).map((topics) => ({
      brokers,
      topics: topics.map((partitions, number) => ({
        id: `T${number}`,
        name: `topic-${number}`,
        partitions: partitions.map((partition, partitionId) => ({ partitionId, ...partition })),
      })),
    }));
  });
}

/** Returns the layout after all moves have completed. */
export function carriedOut(layout: DrawnLayout, moves: readonly PlannedMove[]): DrawnLayout {
  const byPartition = new Map(moves.map((move) => [`${move.topicId}-${move.partitionId}`, move]));
  const freeBytes = new Map(layout.brokers.map(({ id, disk }) => [id, disk?.freeBytes ?? 0]));
  const topics = layout.topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map((partition) => {
      const replicas = byPartition.get(`${topic.id}-${partition.partitionId}`)?.replicas ?? partition.replicas;
      const { sizeBytes } = partition;
      for (const id of replicas) freeBytes.set(id, (freeBytes.get(id) ?? 0) - sizeBytes);
      for (const id of partition.replicas) freeBytes.set(id, (freeBytes.get(id) ?? 0) + sizeBytes);
      return { ...partition, replicas };
    }),
  }));
  const brokers = layout.brokers.map((broker) => ({
    ...broker,
    disk: broker.disk === null ? null : { ...broker.disk, freeBytes: freeBytes.get(broker.id) ?? 0 },
  }));
  return { brokers, topics };
}

export function partitionsOf(layout: DrawnLayout): LayoutPartition[] {
  return layout.topics.flatMap(({ partitions }) => partitions);
}

/** For each broker, a sum over its replicas. */
export function totals(layout: DrawnLayout, valueOf: (partition: LayoutPartition, at: number) => number): number[] {
  return layout.brokers.map(({ id }) =>
    partitionsOf(layout).reduce(
      (sum, one) => (one.replicas.includes(id) ? sum + valueOf(one, one.replicas.indexOf(id)) : sum),
      0,
    ),
  );
}

/** Returns the difference between the largest and smallest values. */
export function gap(values: readonly number[]): number {
  return Math.max(...values) - Math.min(...values);
}
