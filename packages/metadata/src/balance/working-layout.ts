/**
 * The planner's mutable layout. Brokers and partitions are addressed by index, and per-broker totals are kept up to date.
 *
 * Planning steps modify it through `place` and `prefer`, and the plan is its difference from the original layout. It also holds
 * the placement rules that all steps share: broker eligibility, the spread over racks and machines, and lanes.
 */

import { expectDefined, maxOf, type NodeId } from '@jackdaw/base';
import type { BrokerBalanceRole, Layout, LayoutPartition, LayoutTopic } from './layout.ts';
import { StepMeter, type Steps } from '../steps.ts';
import { canSeparateMachines, hasSharedMachines, laneOverlap, separatesMachines, sitesOf, type Site } from '../topology.ts';

/** The fraction of a disk that must remain free after replicas are moved to it. */
export const reservedDiskShare = 0.1;

export interface WorkingBroker extends Site {
  readonly id: NodeId;
  readonly part: BrokerBalanceRole;
  /** The broker's disk capacity relative to the largest, rounded to eighths so that similar disks get equal weights. */
  readonly weight: number;
  replicaCount: number;
  /** The number of partitions for which this broker is the preferred leader. */
  leaderCount: number;
  sizeBytes: number;
  /** The space available for new replicas. Infinite if the disk size is unknown. */
  roomBytes: number;
}

export interface WorkingPartition {
  readonly origin: LayoutPartition;
  /** Broker indexes, in preference order. */
  readonly replicas: number[];
  /** The partition's index among all partitions. */
  readonly index: number;
  /** Whether the plan has moved any of the partition's replicas. */
  isMoved: boolean;
}

export interface WorkingTopic {
  readonly origin: LayoutTopic;
  readonly partitions: readonly WorkingPartition[];
}

/** The indexes of the broker that gives up a replica and of the broker that receives it. */
export interface ReplicaMove {
  readonly from: number;
  readonly to: number;
}

export class WorkingLayout {
  readonly brokers: WorkingBroker[];
  readonly topics: WorkingTopic[] = [];
  /** The indexes of the brokers that should receive their full share. */
  readonly filling: readonly number[];
  readonly meter = new StepMeter();
  /** True if some machines run several brokers. If false, every broker counts as a machine by itself, and all lanes coincide. */
  readonly hasSharedMachines: boolean;
  /** The brokers that accept replicas. */
  readonly #openBrokers: readonly WorkingBroker[];
  /** The racks with at least one broker that accepts replicas. */
  readonly #openRacks: readonly number[];
  /** The indexes of the brokers that will accept replicas again when they have restarted. */
  readonly #away: readonly number[];
  readonly #registeredCount: number;
  readonly #numbers: Map<NodeId, number>;
  #partitionCount = 0;

  private constructor(brokers: Layout['brokers']) {
    const weights = weightsOf(brokers);
    const sorted = brokers.toSorted((a, b) => a.id - b.id);
    const sites = sitesOf(sorted.map((broker) => ({ ...broker, isSetAside: broker.part === 'leaving' })));
    this.hasSharedMachines = hasSharedMachines(brokers);
    this.brokers = sorted.map(({ id, part, disk }, number) => ({
      ...emptyBroker,
      ...expectDefined(sites[number], 'every broker has a site'),
      id,
      part,
      weight: weights.get(id) ?? 1,
      roomBytes: disk === null ? Number.POSITIVE_INFINITY : disk.freeBytes - disk.totalBytes * reservedDiskShare,
    }));
    this.#numbers = new Map(this.brokers.map(({ id }, number) => [id, number]));
    this.filling = [...this.brokers.keys()].filter((number) => this.broker(number).part === 'filling');
    this.#away = sorted.flatMap(({ part, isAway }, number) => (part === 'closed' && isAway === true ? [number] : []));
    this.#registeredCount = sorted.length;
    this.#openBrokers = this.brokers.filter(takesReplicas);
    this.#openRacks = [...new Set(this.#openBrokers.map(({ rack }) => rack))];
  }

  static *of({ brokers, topics }: Layout): Steps<WorkingLayout> {
    const layout = new WorkingLayout(brokers);
    for (const topic of topics) {
      if (layout.meter.isDone(topic.partitions.length)) yield;
      layout.#add(topic);
    }
    return layout;
  }

  #add(origin: LayoutTopic): void {
    const partitions = origin.partitions.map((one) => {
      const replicas = one.replicas.map((id) => this.#numberOf(id));
      for (const [at, number] of replicas.entries()) {
        const broker = this.broker(number);
        broker.replicaCount++;
        broker.sizeBytes += one.sizeBytes;
        if (at === 0) broker.leaderCount++;
      }
      return { origin: one, replicas, index: this.#partitionCount++, isMoved: false };
    });
    this.topics.push({ origin, partitions });
  }

  /** Returns a broker's index. An unregistered broker is added as `leaving`, so that its replicas are replaced. */
  #numberOf(id: NodeId): number {
    const known = this.#numbers.get(id);
    if (known !== undefined) return known;
    const number = this.brokers.length;
    this.#numbers.set(id, number);
    // Give the broker a rack and a machine of its own. Its index is unused as a rack or machine number, because there are never
    // more racks or machines than brokers.
    const site = { rack: number, machine: number, lane: 0, laneCount: 1 };
    this.brokers.push({ ...emptyBroker, ...site, id, part: 'leaving', weight: 1 });
    return number;
  }

  broker(number: number): WorkingBroker {
    return expectDefined(this.brokers[number], 'a replica is on a broker of the layout');
  }

  /** Places a replica on `to`. It replaces the replica on `from`, or is appended if `from` is null. */
  place(partition: WorkingPartition, to: number, from: number | null): void {
    const { replicas, origin } = partition;
    const at = from === null ? replicas.length : replicas.indexOf(from);
    const target = this.broker(to);
    target.replicaCount++;
    target.sizeBytes += origin.sizeBytes;
    target.roomBytes -= origin.sizeBytes;
    if (at === 0) target.leaderCount++;
    replicas[at] = to;
    partition.isMoved = true;
    if (from === null) return;
    const source = this.broker(from);
    source.replicaCount--;
    source.sizeBytes -= origin.sizeBytes;
    source.roomBytes += origin.sizeBytes;
    if (at === 0) source.leaderCount--;
  }

  /** Makes `leader`, one of its replicas, the preferred leader of the partition. */
  prefer({ replicas }: WorkingPartition, leader: number): void {
    const at = replicas.indexOf(leader);
    const before = expectDefined(replicas[0], 'a partition has replicas');
    this.broker(before).leaderCount--;
    this.broker(leader).leaderCount++;
    replicas[0] = leader;
    replicas[at] = before;
  }

  /** Whether broker `to` is eligible for a new replica of the partition. */
  canTake({ replicas, origin }: WorkingPartition, to: number): boolean {
    const broker = this.broker(to);
    // An empty partition always fits.
    const hasRoom = origin.sizeBytes <= broker.roomBytes || origin.sizeBytes === 0;
    return takesReplicas(broker) && hasRoom && !replicas.includes(to);
  }

  /** Counts the partition's other replicas in the rack or on the machine of `broker`, ignoring the one on `except`. */
  neighbours(level: 'rack' | 'machine', { replicas }: WorkingPartition, broker: number, except: number | null): number {
    const shared = this.broker(broker)[level];
    let count = 0;
    for (const other of replicas) if (other !== except && other !== broker && this.broker(other)[level] === shared) count++;
    return count;
  }

  /**
   * Scores how badly `broker` fits the lanes of the partition's other replicas, ignoring the one on `except` and those that must
   * move. Each adds 0 for the same lane, 1 for an overlapping lane, and otherwise 2. The same lane is better than an overlap
   * because machines differ in size mostly while brokers are being added, and end up equal.
   */
  laneMismatch({ replicas }: WorkingPartition, broker: number, except: number | null): number {
    if (!this.hasSharedMachines) return 0;
    const site = this.broker(broker);
    let score = 0;
    for (const number of replicas) {
      if (number === except) continue;
      const other = this.broker(number);
      if (other.lane !== site.lane && other.part !== 'leaving') score += laneOverlap(site, other) > 0 ? 1 : 2;
    }
    return score;
  }

  /** Whether two replicas share a rack although an unused rack is available. */
  canSeparateRacks({ replicas }: WorkingPartition): boolean {
    if (this.#openRacks.length === 1 || replicas.length === 1) return false;
    const racks = new Set(replicas.map((number) => this.broker(number).rack));
    return racks.size < replicas.length && this.#openRacks.some((rack) => !racks.has(rack));
  }

  /** Whether two replicas share a machine although a broker on a less used machine is available. */
  canSeparateMachines(partition: WorkingPartition): boolean {
    return this.hasSharedMachines && canSeparateMachines(this.#sitesOf(partition), this.#openBrokers);
  }

  /**
   * Whether to postpone a move that would put more of the partition's replicas in one rack or on one machine, when a better
   * target broker is only restarting. A replica on an unregistered broker is already lost, so its replacement is never postponed.
   */
  shouldWaitForBroker(partition: WorkingPartition, { from, to }: ReplicaMove): boolean {
    if (!this.hasSharedMachines || from >= this.#registeredCount) return false;
    // Racks come first, so a shared rack outweighs any number of shared machines.
    const crowding = (broker: number): number =>
      this.neighbours('rack', partition, broker, from) * partition.replicas.length +
      this.neighbours('machine', partition, broker, from);
    if (crowding(to) <= crowding(from)) return false;
    return this.#away.some((one) => !partition.replicas.includes(one) && crowding(one) < crowding(to));
  }

  separatesMachines(partition: WorkingPartition, { from, to }: ReplicaMove): boolean {
    return separatesMachines(this.#sitesOf(partition), this.broker(from), this.broker(to));
  }

  /** Whether a move keeps the partition spread over racks and machines, and uses an unused one if it is available. */
  keepsSpread(partition: WorkingPartition, move: ReplicaMove): boolean {
    return this.#keepsRacks(partition, move) && this.#keepsMachines(partition, move);
  }

  #keepsRacks(partition: WorkingPartition, { from, to }: ReplicaMove): boolean {
    if (this.neighbours('rack', partition, to, from) === 0) return true;
    return this.neighbours('rack', partition, from, null) > 0 && !this.canSeparateRacks(partition);
  }

  #keepsMachines(partition: WorkingPartition, { from, to }: ReplicaMove): boolean {
    const neighbours = this.hasSharedMachines ? this.neighbours('machine', partition, to, from) : 0;
    if (neighbours === 0) return true;
    return neighbours <= this.neighbours('machine', partition, from, null) && !this.canSeparateMachines(partition);
  }

  #sitesOf({ replicas }: WorkingPartition): Site[] {
    return replicas.map((number) => this.broker(number));
  }
}

/**
 * The balance gain from moving one replica or leadership from a broker that has `givers` of them to a broker that has `takers`,
 * measured as the decrease in the sum of count² / weight. If a move has a positive gain, the reverse move does not, so the
 * planner terminates.
 */
export function gainOf(givers: number, takers: number, { from, to }: { from: WorkingBroker; to: WorkingBroker }): number {
  return (2 * givers - 1) / from.weight - (2 * takers + 1) / to.weight;
}

export function takesReplicas({ part }: Pick<WorkingBroker, 'part'>): boolean {
  return part === 'filling' || part === 'open';
}

/** Smaller gains are treated as floating-point error. */
export const leastGain = 1e-6;

const emptyBroker = { replicaCount: 0, leaderCount: 0, sizeBytes: 0, roomBytes: Number.POSITIVE_INFINITY };

/** Computes broker weights. A broker that has not reported its disk size gets the maximum weight. */
function weightsOf(brokers: Layout['brokers']): ReadonlyMap<NodeId, number> {
  const largest = maxOf(brokers.map(({ disk }) => disk?.totalBytes ?? 0));
  const weightOf = (totalBytes: number): number => Math.max(1, Math.round((8 * totalBytes) / largest)) / 8;
  return new Map(brokers.map(({ id, disk }) => [id, disk === null || largest === 0 ? 1 : weightOf(disk.totalBytes)]));
}
