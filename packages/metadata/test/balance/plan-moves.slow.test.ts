/**
 * Tests the reassignment planner's invariants on random layouts, and the balance that it achieves without constraints.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { planMoves, unknownMachine, type LayoutBroker, type LayoutPartition, type PlannedMove } from '../../src/index.ts';
import { anyLayout, carriedOut, gap, gib, partitionsOf, totals, type DrawnLayout } from './layouts.ts';

const anything = anyLayout({
  parts: ['filling', 'filling', 'open', 'closed', 'leaving'],
  racks: [null, 'a', 'b', 'c'],
  machines: [null, null, 'x', 'y', 'z'],
  diskSizes: [100 * gib, 100 * gib, 400 * gib],
  sizes: [0, gib, 2 * gib, 30 * gib],
  freedoms: ['free', 'free', 'free', 'repair', 'fixed'],
});
const runs = { numRuns: 1_000 };

function takers(layout: DrawnLayout): readonly LayoutBroker[] {
  return layout.brokers.filter(({ part }) => part === 'filling' || part === 'open');
}

function isFixed(layout: DrawnLayout, move: PlannedMove): boolean {
  const topic = layout.topics.find(({ id }) => id === move.topicId);
  return topic?.partitions[move.partitionId]?.freedom === 'fixed';
}

test('a plan preserves each replication factor and places new replicas only on eligible brokers', async () => {
  await fc.assert(
    fc.property(anything, (layout) => {
      const moves = planMoves(layout);
      const open = new Set(takers(layout).map(({ id }) => id));
      for (const move of moves) {
        assert.ok(!isFixed(layout, move), 'a partition without a leader cannot be copied');
        for (const id of move.targets) assert.ok(open.has(id), `broker ${id} takes nothing`);
      }
      const after = partitionsOf(carriedOut(layout, moves));
      for (const [at, before] of partitionsOf(layout).entries()) {
        const replicas = after[at]?.replicas ?? [];
        assert.equal(new Set(replicas).size, replicas.length);
        assert.equal(replicas.length, before.replicas.length);
      }
    }),
    runs,
  );
});

test('replanning after a completed plan yields no moves', async () => {
  await fc.assert(
    fc.property(anything, (layout) => {
      assert.deepEqual(planMoves(carriedOut(layout, planMoves(layout))), []);
    }),
    runs,
  );
});

test('a new replica goes to an unused rack if one is available', async () => {
  const layouts = anyLayout({
    parts: ['filling', 'open', 'closed', 'leaving'],
    racks: ['a', 'b', 'c'],
    freedoms: ['free', 'repair'],
  });
  await fc.assert(
    fc.property(layouts, (layout) => {
      const rackOf = new Map(layout.brokers.map(({ id, rack }) => [id, rack]));
      const openRacks = takers(layout).map(({ rack }) => rack);
      for (const { replicas, targets } of planMoves(layout)) {
        const racks = replicas.map((id) => rackOf.get(id));
        for (const id of targets) {
          const isAlone = racks.filter((rack) => rack === rackOf.get(id)).length === 1;
          assert.ok(isAlone || openRacks.every((rack) => racks.includes(rack)), `${id} among ${replicas.join()}`);
        }
      }
    }),
    runs,
  );
});

test('when all brokers are filling, no partition has two replicas in one rack while another rack is unused', async () => {
  await fc.assert(
    fc.property(anyLayout({ parts: ['filling'], racks: ['a', 'b', 'c', null] }), (layout) => {
      const rackOf = new Map(layout.brokers.map(({ id, rack }) => [id, rack]));
      const rackCount = new Set(rackOf.values()).size;
      for (const { replicas } of partitionsOf(carriedOut(layout, planMoves(layout)))) {
        assert.equal(new Set(replicas.map((id) => rackOf.get(id))).size, Math.min(replicas.length, rackCount));
      }
    }),
    runs,
  );
});

test('when all brokers are filling, every partition ends up on as many machines as possible', async () => {
  await fc.assert(
    fc.property(anyLayout({ parts: ['filling'], machines: ['x', 'y', 'z'] }), (layout) => {
      const machineOf = new Map(layout.brokers.map(({ id, machine }) => [id, machine]));
      const machineCount = new Set(machineOf.values()).size;
      for (const { replicas } of partitionsOf(carriedOut(layout, planMoves(layout)))) {
        assert.equal(new Set(replicas.map((id) => machineOf.get(id))).size, Math.min(replicas.length, machineCount));
      }
    }),
    { numRuns: 200 },
  );
});

test('a cluster on one machine gets the same plan as if its machine were unknown', async () => {
  await fc.assert(
    fc.property(anything, (layout) => {
      const on = (machine: string | null) => ({ ...layout, brokers: layout.brokers.map((broker) => ({ ...broker, machine })) });
      assert.deepEqual(planMoves(on('laptop')), planMoves(on(null)));
    }),
    { numRuns: 100 },
  );
});

test('replica counts are balanced to within one, with the fewest copies', async () => {
  await fc.assert(
    fc.property(anyLayout({ parts: ['filling'] }), (layout) => {
      const moves = planMoves(layout);
      const before = totals(layout, () => 1);
      const after = totals(carriedOut(layout, moves), () => 1);
      assert.ok(gap(after) <= 1, `${before.join()} became ${after.join()}`);
      const share = before.reduce((sum, count) => sum + count, 0) / before.length;
      const tooMany = before.reduce((sum, count) => sum + Math.max(0, count - Math.ceil(share)), 0);
      const tooFew = before.reduce((sum, count) => sum + Math.max(0, Math.floor(share) - count), 0);
      assert.equal(moves.flatMap(({ targets }) => targets).length, Math.max(tooMany, tooFew));
    }),
    runs,
  );
});

test('a leaving broker is fully drained if enough other brokers exist', async () => {
  await fc.assert(
    fc.property(anyLayout({ parts: ['open', 'open', 'leaving'] }), (layout) => {
      const moves = planMoves(layout);
      const open = takers(layout).length;
      const leaving = new Set(layout.brokers.filter(({ part }) => part === 'leaving').map(({ id }) => id));
      for (const [at, { replicas }] of partitionsOf(carriedOut(layout, moves)).entries()) {
        const left = replicas.filter((id) => leaving.has(id)).length;
        assert.equal(left, Math.max(0, (partitionsOf(layout)[at]?.replicas.length ?? 0) - open));
      }
      // Only replicas on leaving brokers are copied, each at most once.
      const copies = moves.flatMap(({ targets }) => targets).length;
      const before = partitionsOf(layout).flatMap(({ replicas }) => replicas.filter((id) => leaving.has(id))).length;
      assert.ok(copies <= before);
    }),
    runs,
  );
});

test('leaders are spread as evenly as the replicas allow', async () => {
  const small = anyLayout({ parts: ['filling'] }).filter((layout) => partitionsOf(layout).length <= 7);
  await fc.assert(
    fc.property(small, (layout) => {
      const after = carriedOut(layout, planMoves(layout));
      const leads = totals(after, (_, at) => (at === 0 ? 1 : 0));
      const squares = leads.reduce((sum, count) => sum + count * count, 0);
      assert.equal(squares, evenestLeaders(partitionsOf(after).map(({ replicas }) => replicas)));
    }),
    { numRuns: 300 },
  );
});

/** Returns the minimum sum of squared leader counts over all possible leader choices. */
function evenestLeaders(partitions: readonly (readonly number[])[]): number {
  const leads = new Map<number, number>();
  const search = (at: number): number => {
    const replicas = partitions[at];
    if (replicas === undefined) return [...leads.values()].reduce((sum, count) => sum + count * count, 0);
    let least = Number.POSITIVE_INFINITY;
    for (const id of replicas) {
      const count = leads.get(id) ?? 0;
      leads.set(id, count + 1);
      least = Math.min(least, search(at + 1));
      leads.set(id, count);
    }
    return least;
  };
  return search(0);
}

test('large and small partitions are swapped to balance disk usage', () => {
  const partition = (partitionId: number, broker: number, sizeBytes: number): LayoutPartition => {
    return { partitionId, replicas: [broker], targetReplicaCount: 1, sizeBytes, freedom: 'free' };
  };
  // Each broker has four partitions; those of the first are ten times larger.
  const partitions = Array.from({ length: 12 }, (_, id) => partition(id, id % 3, id % 3 === 0 ? 60 * gib : 6 * gib));
  const disk = { totalBytes: 1000 * gib, freeBytes: 500 * gib };
  const brokers = [0, 1, 2].map((id) => ({ id, rack: null, ...unknownMachine, part: 'filling' as const, disk }));
  const layout = { brokers, topics: [{ id: 'T', name: 't', partitions }] };
  const moves = planMoves(layout);
  const after = carriedOut(layout, moves);
  assert.deepEqual(
    totals(after, () => 1),
    [4, 4, 4],
  );
  assert.ok(gap(totals(after, ({ sizeBytes }) => sizeBytes)) <= 54 * gib);
  assert.ok(moves.length <= 4, 'two large ones for two small ones');
});

test('a broker with twice the disk capacity gets twice as many replicas', () => {
  const partitions = Array.from({ length: 30 }, (_, partitionId): LayoutPartition => {
    return { partitionId, replicas: [partitionId % 2], targetReplicaCount: 1, sizeBytes: gib, freedom: 'free' };
  });
  const brokers = [100, 100, 200].map((size, id) => {
    return {
      id,
      rack: null,
      ...unknownMachine,
      part: 'filling' as const,
      disk: { totalBytes: size * gib, freeBytes: size * gib },
    };
  });
  const layout = { brokers, topics: [{ id: 'T', name: 't', partitions }] };
  const counts = totals(carriedOut(layout, planMoves(layout)), () => 1);
  assert.ok(counts[2] === 15, counts.join());
});

test('a replica is not moved to a disk without enough free space', () => {
  const partitions = [0, 1, 2, 3].map((partitionId): LayoutPartition => {
    return { partitionId, replicas: [0], targetReplicaCount: 1, sizeBytes: 20 * gib, freedom: 'free' };
  });
  const disks = [50, 100].map((freeBytes) => ({ totalBytes: 200 * gib, freeBytes: freeBytes * gib }));
  const brokers = (['leaving', 'open'] as const).map((part, id) => ({
    id,
    rack: null,
    ...unknownMachine,
    part,
    disk: disks[id] ?? null,
  }));
  // With 10% of the disk reserved, 80 GiB are available: exactly enough for four partitions.
  assert.equal(planMoves({ brokers, topics: [{ id: 'T', name: 't', partitions }] }).length, 4);
  const fuller = brokers.map((broker) => ({ ...broker, disk: { totalBytes: 200 * gib, freeBytes: 90 * gib } }));
  assert.equal(planMoves({ brokers: fuller, topics: [{ id: 'T', name: 't', partitions }] }).length, 3);
});
