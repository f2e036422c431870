/**
 * Replica placement for new partitions when machines run several brokers. See `topology.ts` for racks, machines and lanes.
 *
 * Like Kafka's placer, it does not consider existing topics. It balances the partitions of one request, and breaks ties at random
 * so that many small topics even out too.
 */

import { expectDefined, type NodeId, type Prng } from '@jackdaw/base';
import { allLowest } from '../all-lowest.ts';
import { laneOverlap, sitesOf, type BrokerLocation, type Site } from '../topology.ts';

export interface UsableBroker extends BrokerLocation {
  readonly brokerId: NodeId;
  readonly fenced: boolean;
}

interface Candidate extends Site {
  readonly brokerId: NodeId;
  readonly fenced: boolean;
  /** The leaderships and replicas that this placer has given to the broker. */
  leaderCount: number;
  replicaCount: number;
}

/** The unfenced brokers of one machine. */
type Machine = readonly Candidate[];

export class MachinePlacer {
  readonly #prng: Prng;
  readonly #candidates: readonly Candidate[];
  /** The order in which machines provide a leader. Each machine appears once for each of its unfenced brokers. */
  readonly #leaderCycle: readonly Machine[];
  #nextLeader: number;
  /** The current partition's replicas in each rack and on each machine. */
  readonly #inRack: Uint32Array;
  readonly #onMachine: Uint32Array;

  constructor(brokers: readonly UsableBroker[], prng: Prng) {
    this.#prng = prng;
    // Sort, so that placement does not depend on registration order and a seed is reproducible.
    const sorted = brokers.toSorted((a, b) => a.brokerId - b.brokerId);
    const sites = sitesOf(
      sorted.map(({ brokerId: id, rack, machine, instance, fenced }) => ({ id, rack, machine, instance, isSetAside: fenced })),
    );
    this.#candidates = sorted.map(({ brokerId, fenced }, index) => {
      const { rack, machine, lane, laneCount } = expectDefined(sites[index], 'every broker has a site');
      return { brokerId, fenced, rack, machine, lane, laneCount, leaderCount: 0, replicaCount: 0 };
    });
    this.#leaderCycle = leaderCycleOf(this.#candidates, prng);
    this.#nextLeader = this.#leaderCycle.length === 0 ? 0 : prng.below(this.#leaderCycle.length);
    this.#inRack = new Uint32Array(brokers.length);
    this.#onMachine = new Uint32Array(brokers.length);
  }

  /** Returns the replicas of the next partition. The caller has checked that there are enough brokers. */
  place(replicationFactor: number): NodeId[] {
    const replicas: Candidate[] = [];
    const add = (broker: Candidate): void => {
      replicas.push(broker);
      broker.replicaCount++;
      this.#inRack[broker.rack] = (this.#inRack[broker.rack] ?? 0) + 1;
      this.#onMachine[broker.machine] = (this.#onMachine[broker.machine] ?? 0) + 1;
    };
    this.#inRack.fill(0);
    this.#onMachine.fill(0);
    const leader = this.#chooseLeader();
    leader.leaderCount++;
    add(leader);
    while (replicas.length < replicationFactor) add(this.#chooseFollower(leader, replicas));
    return replicas.map(({ brokerId }) => brokerId);
  }

  #chooseLeader(): Candidate {
    const machine = expectDefined(this.#leaderCycle[this.#nextLeader], 'some broker is unfenced');
    this.#nextLeader = (this.#nextLeader + 1) % this.#leaderCycle.length;
    const best = allLowest(machine, (a, b) => a.leaderCount - b.leaderCount || a.replicaCount - b.replicaCount);
    return this.#draw(best, () => 1);
  }

  /** Prefers, in this order: a less used rack, a less used machine, an unfenced broker, the leader's lane, and less load. */
  #chooseFollower(leader: Candidate, replicas: readonly Candidate[]): Candidate {
    const [inRack, onMachine] = [this.#inRack, this.#onMachine];
    const best = allLowest(
      this.#candidates.filter((broker) => !replicas.includes(broker)),
      (a, b) =>
        (inRack[a.rack] ?? 0) - (inRack[b.rack] ?? 0) ||
        (onMachine[a.machine] ?? 0) - (onMachine[b.machine] ?? 0) ||
        Number(a.fenced) - Number(b.fenced) ||
        laneDistance(leader, a) - laneDistance(leader, b) ||
        a.replicaCount - b.replicaCount,
    );
    // Break the tie at random. A machine with more brokers is more likely, and each of its brokers is weighted by how much of the
    // leader's lane it covers.
    return this.#draw(best, (broker) => broker.laneCount * (laneOverlap(leader, broker) || 1));
  }

  #draw(brokers: readonly Candidate[], weightOf: (broker: Candidate) => number): Candidate {
    let remaining = this.#prng.float() * brokers.reduce((sum, broker) => sum + weightOf(broker), 0);
    for (const broker of brokers) {
      remaining -= weightOf(broker);
      if (remaining < 0) return broker;
    }
    return expectDefined(brokers.at(-1), 'there are enough brokers');
  }
}

/**
 * Returns the order in which machines provide partition leaders. Each machine appears once per unfenced broker, evenly spaced,
 * and racks alternate, so that even a topic with few partitions is spread out.
 */
function leaderCycleOf(candidates: readonly Candidate[], prng: Prng): Machine[] {
  const unfenced = candidates.filter(({ fenced }) => !fenced);
  const racks = groupBy(prng.shuffled(groupBy(unfenced, ({ machine }) => machine)), (machine) => machine[0]?.rack ?? 0);
  return interleave(interleave(racks).map((machine) => machine.map(() => machine)));
}

/** Merges lists so that the items of each are evenly spaced in the result. */
function interleave<Item>(lists: readonly (readonly Item[])[]): Item[] {
  return lists
    .flatMap((list, number) => list.map((item, index) => ({ item, position: (index + number / lists.length) / list.length })))
    .toSorted((a, b) => a.position - b.position)
    .map(({ item }) => item);
}

/**
 * Returns 0 if the follower's lane overlaps the leader's, and otherwise how many lanes later it comes, wrapping around. A second
 * replica on a machine therefore goes to the next lane, so that a leader needs one more replication stream instead of one to each
 * of that machine's brokers.
 */
function laneDistance(leader: Site, follower: Site): number {
  if (laneOverlap(leader, follower) > 0) return 0;
  const lastOverlapping = Math.ceil(((leader.lane + 1) * follower.laneCount) / leader.laneCount) - 1;
  return (follower.lane - lastOverlapping + follower.laneCount) % follower.laneCount;
}

function groupBy<Item>(items: readonly Item[], keyOf: (item: Item) => number): Item[][] {
  return [...Map.groupBy(items, keyOf).values()];
}
