/**
 * Computes target replica counts that respect the spread over racks and machines.
 *
 * On three machines, each holds one replica of every partition with three replicas, however many brokers it runs. A broker that
 * joins one of them can therefore only relieve that machine's other brokers. Aiming for the cluster's average instead would take
 * too much from some of them, and the planner cannot give replicas back to a broker that is not `filling`.
 */

import type { Steps } from '../steps.ts';
import { idealCounts } from './ideal-counts.ts';
import { takesReplicas, type WorkingBroker, type WorkingLayout } from './working-layout.ts';

const levels = ['rack', 'machine'] as const;

/** The most replicas that one rack or machine can hold while all partitions are spread evenly. */
type Capacities = Record<(typeof levels)[number], number>;

/** Returns each broker's target replica count, indexed like `layout.brokers`. */
export function* attainableCounts(layout: WorkingLayout): Steps<Int32Array> {
  const capacities = yield* capacitiesOf(layout);
  const counts = new Map<WorkingBroker, number>();
  const groups: (readonly WorkingBroker[])[] = [layout.brokers];
  for (let brokers = groups.pop(); brokers !== undefined; brokers = groups.pop()) {
    const filling = [...brokers.entries()].filter(([, { part }]) => part === 'filling').map(([index]) => index);
    const ideal = filling.length === 0 ? null : idealCounts({ brokers, filling });
    for (const [index, broker] of brokers.entries()) counts.set(broker, ideal?.[index] ?? broker.replicaCount);
    const full = findFullGroup(brokers, counts, capacities);
    // If a rack or machine is at its capacity, balance its brokers among themselves, and the remaining brokers separately.
    if (full !== null)
      groups.push(
        full,
        brokers.filter((broker) => !full.includes(broker)),
      );
    yield;
  }
  return Int32Array.from(layout.brokers, (broker) => counts.get(broker) ?? 0);
}

function* capacitiesOf(layout: WorkingLayout): Steps<Capacities> {
  const open = layout.brokers.filter(takesReplicas);
  const rackCount = new Set(open.map(({ rack }) => rack)).size;
  const machineCount = new Set(open.map(({ machine }) => machine)).size;
  const capacities = { rack: 0, machine: 0 };
  for (const { partitions } of layout.topics) {
    if (layout.meter.isDone(partitions.length)) yield;
    for (const { replicas } of partitions) {
      capacities.rack += Math.ceil(replicas.length / rackCount);
      capacities.machine += Math.ceil(replicas.length / machineCount);
    }
  }
  return capacities;
}

/** Returns the brokers of a rack or machine that is at its capacity although `counts` would give it more, or null. */
function findFullGroup(
  brokers: readonly WorkingBroker[],
  counts: ReadonlyMap<WorkingBroker, number>,
  capacities: Capacities,
): WorkingBroker[] | null {
  for (const level of levels) {
    for (const number of new Set(brokers.map((broker) => broker[level]))) {
      const group = brokers.filter((broker) => broker[level] === number);
      const held = group.reduce((sum, { replicaCount }) => sum + replicaCount, 0);
      const planned = group.reduce((sum, broker) => sum + (counts.get(broker) ?? 0), 0);
      if (held >= capacities[level] && planned > held) return group;
    }
  }
  return null;
}
