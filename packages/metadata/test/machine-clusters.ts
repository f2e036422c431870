/**
 * Builds clusters whose machines run several brokers, and measures a placement on them: spread, balance and streams.
 */
import type { UsableBroker } from '../src/controller/machine-placer.ts';

type Assignments = readonly (readonly number[])[];

/** Returns the brokers of machines with these sizes, which take turns among the zones. Ids are those of `--instance`. */
export function brokersOn(sizes: readonly number[], zoneCount = 1): UsableBroker[] {
  return sizes.flatMap((size, machine) =>
    Array.from({ length: size }, (_, index) => ({
      brokerId: machine + 1 + index * 1_000,
      rack: `zone-${machine % zoneCount}`,
      machine: `machine-${machine + 1}`,
      instance: index + 1,
      fenced: false,
    })),
  );
}

export function equalMachines(machineCount: number, size: number): number[] {
  return Array.from({ length: machineCount }, () => size);
}

/** Returns the fewest racks or machines that any partition is on. */
export function leastSpread(level: 'rack' | 'machine', brokers: readonly UsableBroker[], assignments: Assignments): number {
  const locations = new Map(brokers.map((broker) => [broker.brokerId, broker[level]]));
  return Math.min(...assignments.map((replicas) => new Set(replicas.map((id) => locations.get(id))).size));
}

/** Counts the distinct leader and follower pairs, each of which needs a replication stream. */
export function streamsOf(assignments: Assignments): { readonly total: number; readonly mostPerLeader: number } {
  const followers = new Map<number | undefined, Set<number>>();
  for (const [leader, ...others] of assignments) followers.set(leader, new Set([...(followers.get(leader) ?? []), ...others]));
  const counts = [...followers.values()].map(({ size }) => size);
  return { total: counts.reduce((sum, count) => sum + count, 0), mostPerLeader: Math.max(...counts) };
}

export function replicaCounts(brokers: readonly UsableBroker[], assignments: Assignments): number[] {
  const counts = new Map<number, number>();
  for (const id of assignments.flat()) counts.set(id, (counts.get(id) ?? 0) + 1);
  return brokers.map(({ brokerId }) => counts.get(brokerId) ?? 0);
}

export function leaderCounts(brokers: readonly UsableBroker[], assignments: Assignments): number[] {
  return replicaCounts(
    brokers,
    assignments.map((replicas) => replicas.slice(0, 1)),
  );
}
