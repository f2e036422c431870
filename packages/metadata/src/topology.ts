/**
 * Where brokers run: racks, the machines in them, and lanes within a machine. Placement, the balancer and health checks share
 * these rules.
 *
 * A partition's replicas are spread over racks first and then over machines. Among brokers that are equally good by that rule, a
 * replica prefers the lane of the partition's other replicas. Each leader and follower pair needs a replication stream, so
 * without lanes the streams of a broker would multiply with the number of brokers per machine.
 *
 * A machine's brokers divide the range from 0 to 1 into equal lanes, in the order of their instance numbers. On machines of the
 * same size, the lanes of equal instance numbers coincide. Otherwise a lane overlaps a few adjacent lanes of the other machine,
 * which still loads all of that machine's brokers evenly.
 */

import type { NodeId } from '@jackdaw/base';

export interface MachineInstance {
  /** Null if the broker has not registered its machine, as in a registration by 0.3.0. It then counts as a machine by itself. */
  readonly machine: string | null;
  /** The broker's number on its machine, from 1. Brokers with the same number are ordered by id. */
  readonly instance: number;
}

export interface BrokerLocation extends MachineInstance {
  readonly rack: string | null;
}

export const unknownMachine: MachineInstance = { machine: null, instance: 1 };

/** A broker's location as numbers that are cheap to compare. Equal numbers mean the same rack or machine. */
export interface Site {
  readonly rack: number;
  readonly machine: number;
  /** The broker's lane, from 0 to `laneCount` − 1. */
  readonly lane: number;
  readonly laneCount: number;
}

/**
 * Whether machines can affect placement: some brokers share a machine, and another machine is known. This is false for a cluster
 * on a single machine, which has nothing to spread over.
 */
export function hasSharedMachines(brokers: readonly Pick<MachineInstance, 'machine'>[]): boolean {
  const machines = brokers.map(({ machine }) => machine).filter((machine) => machine !== null);
  const machineCount = new Set(machines).size;
  return machineCount > 1 && machineCount < machines.length;
}

export interface LocatedBroker extends BrokerLocation {
  readonly id: NodeId;
  /**
   * True for a broker that is fenced or leaving. It is left out when its machine is divided into lanes, so that the machine's
   * other brokers cover all of them.
   */
  readonly isSetAside: boolean;
}

/** Returns the site of each broker, in the same order. Without shared machines, every broker counts as a machine by itself. */
export function sitesOf(brokers: readonly LocatedBroker[]): Site[] {
  const isShared = hasSharedMachines(brokers);
  const machineRacks = racksOfMachines(isShared ? brokers : []);
  const rackNumber = numbering<string | null>();
  const machineNumber = numbering<string | NodeId>();
  const groups = new Map<string, { index: number; rack: number; machine: number }[]>();
  const byInstance = brokers
    .map((broker, index) => ({ broker, index }))
    .toSorted(({ broker: a }, { broker: b }) => a.instance - b.instance || a.id - b.id);
  for (const { broker, index } of byInstance) {
    const rack = rackNumber(broker.rack ?? machineRacks.get(broker.machine) ?? null);
    const machine = machineNumber(isShared ? (broker.machine ?? broker.id) : broker.id);
    const key = `${rack} ${machine} ${broker.isSetAside}`;
    const group = groups.get(key) ?? [];
    group.push({ index, rack, machine });
    groups.set(key, group);
  }
  const sites: Site[] = [];
  for (const group of groups.values()) {
    for (const [lane, { index, rack, machine }] of group.entries())
      sites[index] = { rack, machine, lane, laneCount: group.length };
  }
  return sites;
}

/** Returns the fraction of the lane of `site` that the lane of `other` covers. */
export function laneOverlap(site: Site, other: Site): number {
  const start = Math.max(site.lane * other.laneCount, other.lane * site.laneCount);
  const end = Math.min((site.lane + 1) * other.laneCount, (other.lane + 1) * site.laneCount);
  return Math.max(0, end - start) / other.laneCount;
}

/** Counts the replicas that share a rack or a machine with `site`, apart from `site` itself and `except`. */
export function countSharing(
  level: 'rack' | 'machine',
  replicas: readonly Site[],
  site: Site,
  except: Site | null = null,
): number {
  let count = 0;
  for (const other of replicas) if (other !== site && other !== except && other[level] === site[level]) count++;
  return count;
}

/** Whether moving a replica leaves it with fewer others on its machine, and with no more others in its rack. */
export function separatesMachines(replicas: readonly Site[], from: Site, to: Site): boolean {
  return (
    !replicas.includes(to) &&
    countSharing('machine', replicas, to, from) < countSharing('machine', replicas, from) &&
    countSharing('rack', replicas, to, from) <= countSharing('rack', replicas, from)
  );
}

/** Whether some replicas share a machine although one of them could move to one of `targets`. */
export function canSeparateMachines(replicas: readonly Site[], targets: readonly Site[]): boolean {
  return replicas.some(
    (from) => countSharing('machine', replicas, from) > 0 && targets.some((to) => separatesMachines(replicas, from, to)),
  );
}

/**
 * Returns each machine's rack, which applies to its brokers that have no rack of their own. `--instance` defaults the rack to the
 * machine's name, but a machine's first broker is often started without that option.
 */
function racksOfMachines(brokers: readonly LocatedBroker[]): ReadonlyMap<string | null, string> {
  const racks = new Map<string | null, string>();
  for (const { machine, rack } of brokers.toSorted((a, b) => a.id - b.id)) {
    if (machine !== null && rack !== null && !racks.has(machine)) racks.set(machine, rack);
  }
  return racks;
}

/** Returns a function that numbers keys from 0, in the order in which it first sees them. */
function numbering<Key>(): (key: Key) => number {
  const numbers = new Map<Key, number>();
  return (key) => {
    const number = numbers.get(key) ?? numbers.size;
    numbers.set(key, number);
    return number;
  };
}
