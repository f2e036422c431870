/**
 * Tracks each record of the share group from the workers' point of view, and checks these rules (KIP-932):
 *
 * - No two workers hold a valid acquisition lock on the same record.
 * - A record is not redelivered after it was successfully accepted or rejected.
 * - An acknowledgement that is sent in time succeeds.
 * - In the end, every record has been processed or has reached the delivery count limit.
 *
 * A deposed leader gives no guarantees. Neither does a broken session, whose records may still be in flight after others have
 * acquired them. A violation is therefore reported only once all sessions involved have proved to be alive.
 */
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { WatchedPartition, WorkloadContext } from './context.ts';
import { leadershipOf } from './leaders.ts';

/** A worker's share session with one leader. Compared by object identity. */
export interface WorkerSession {
  readonly worker: string;
  readonly nodeId: number;
}

export interface HandedOut {
  readonly session: WorkerSession;
  readonly about: WatchedPartition;
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryCount: number;
  /** When the fetch was sent. The acquisition lock cannot have started before this time. */
  readonly sentMs: number;
  readonly lockMs: number;
  /** The leader epoch that was current throughout the fetch, or −1 if unknown. */
  readonly leaderEpoch: number;
}

interface Holder {
  readonly session: WorkerSession;
  readonly leaderEpoch: number;
  untilMs: number;
}

interface Entry {
  deliveries: number;
  isDone: boolean;
  /**
   * The worker that accepted or rejected the record and received a successful response from the broker, or null if no worker
   * has done so.
   */
  settledBy: string | null;
  /** Whether any worker has sent an ACCEPT or REJECT acknowledgement for the record, regardless of the response. */
  mayBeAccepted: boolean;
  mayBeRejected: boolean;
  /**
   * True once the broker has confirmed that the record was rejected, or that it was released on its last allowed delivery
   * attempt.
   */
  isGivenUp: boolean;
  /** The worker and delivery count of the latest delivery. */
  lastDelivery: { readonly worker: string; readonly count: number } | null;
  readonly holders: Map<string, Holder>;
}

interface SuspectedViolation {
  readonly error: string;
  readonly sinceMs: number;
  /**
   * The share sessions that are involved in the violation. The violation is reported only after a successful request has proved
   * that each of these sessions was still alive.
   */
  readonly sessions: Set<WorkerSession>;
}

/** The acknowledgement types of the share protocol. */
export const acknowledgeType = { accept: 1, release: 2, reject: 3, renew: 4 } as const;

export interface Acknowledgement {
  readonly offset: number;
  readonly type: number;
}

/** The maximum factor by which a simulated clock runs fast. */
const drift = 1.06;

export class ShareBook {
  readonly deliveryCountLimit: number;
  readonly #context: WorkloadContext;
  readonly #entries = new Map<string, Entry>();
  /**
   * For each partition, the number of fetches that received no response. Each such fetch may have increased a record's delivery
   * count.
   */
  readonly #lostFetches = new Map<string, number>();
  readonly #leaderEpochs = new Map<string, number>();
  #suspected: SuspectedViolation[] = [];

  constructor(context: WorkloadContext, deliveryCountLimit: number) {
    this.#context = context;
    this.deliveryCountLimit = deliveryCountLimit;
  }

  get #nowMs(): number {
    return this.#context.cluster.world.loop.nowMs;
  }

  /** Returns the node's leader epoch for the partition, or -1 if it is not the current leader. */
  servedEpoch(nodeId: number, { key, topic, partition }: WatchedPartition): number {
    const { cluster } = this.#context;
    const newest = leadershipOf(cluster, topic, partition);
    const epoch = Math.max(newest?.epoch ?? -1, this.#leaderEpochs.get(key) ?? -1);
    this.#leaderEpochs.set(key, epoch);
    return newest?.nodeId === nodeId && ownEpoch(cluster, nodeId, { topic, partition }) === epoch ? epoch : -1;
  }

  onFetchSent({ key }: WatchedPartition): void {
    this.#lostFetches.set(key, (this.#lostFetches.get(key) ?? 0) + 1);
  }

  onFetchResponse({ key }: WatchedPartition): void {
    this.#lostFetches.set(key, (this.#lostFetches.get(key) ?? 0) - 1);
  }

  /** Records that a worker has acquired these records, and checks for conflicting deliveries. */
  onHandedOut(given: HandedOut): void {
    const { session, about, deliveryCount, sentMs, lockMs, leaderEpoch } = given;
    const { key } = about;
    const untilMs = sentMs + lockMs / drift;
    if (deliveryCount > this.deliveryCountLimit)
      this.#reportUnexpected(session, `${key} is handed out for the ${deliveryCount}th time`);
    for (let offset = given.firstOffset; offset <= given.lastOffset; offset++) {
      const entry = this.#entryOf(key, offset);
      entry.deliveries++;
      entry.lastDelivery = { worker: session.worker, count: deliveryCount };
      if (leaderEpoch < 0 || untilMs <= this.#nowMs) continue;
      const name = `${key} ${offset} in epoch ${leaderEpoch}`;
      if (entry.settledBy !== null) this.#suspect(`${session.worker} gets ${name}, which ${entry.settledBy} has done`, [session]);
      for (const other of entry.holders.values()) {
        if (other.untilMs <= this.#nowMs || other.leaderEpoch !== leaderEpoch) continue;
        const who = other.session === session ? 'itself' : other.session.worker;
        this.#suspect(`${session.worker} gets ${name}, which ${who} has`, [session, other.session]);
      }
      entry.holders.set(session.worker, { session, leaderEpoch, untilMs });
    }
  }

  /**
   * If the worker's lock on the record is valid until at least `untilMs`, returns the leader epoch in which the lock was
   * acquired. Otherwise returns −1.
   */
  heldIn(session: WorkerSession, about: WatchedPartition, { offset, untilMs }: { offset: number; untilMs: number }): number {
    const holder = this.#entryOf(about.key, offset).holders.get(session.worker);
    const isSafe = holder?.session === session && holder.untilMs > untilMs;
    return isSafe && this.servedEpoch(session.nodeId, about) === holder.leaderEpoch ? holder.leaderEpoch : -1;
  }

  onRenewed(session: WorkerSession, { key }: WatchedPartition, { offset, untilMs }: { offset: number; untilMs: number }): void {
    const holder = this.#entryOf(key, offset).holders.get(session.worker);
    if (holder?.session === session) holder.untilMs = untilMs / drift;
  }

  /** Called before a worker sends an acknowledgement. From then on, other workers may acquire the record. */
  onGivenUp(worker: string, { key }: WatchedPartition, { offset, type }: Acknowledgement): void {
    const entry = this.#entryOf(key, offset);
    entry.holders.delete(worker);
    entry.isDone ||= type !== acknowledgeType.release;
    entry.mayBeAccepted ||= type === acknowledgeType.accept;
    entry.mayBeRejected ||= type === acknowledgeType.reject;
  }

  /** Called when a worker's acknowledgement has succeeded. */
  onSettled(worker: string, { key }: WatchedPartition, { offset, type }: Acknowledgement): void {
    const entry = this.#entryOf(key, offset);
    if (type !== acknowledgeType.release) entry.settledBy ??= worker;
    const { lastDelivery } = entry;
    const isLastTime = lastDelivery?.worker === worker && lastDelivery.count >= this.deliveryCountLimit;
    entry.isGivenUp ||= type === acknowledgeType.reject || (type === acknowledgeType.release && isLastTime);
  }

  /** Records that a request sent at `sentMs` succeeded, which proves that the session was alive until then. */
  onSessionAlive(session: WorkerSession, sentMs: number): void {
    for (const { sessions, sinceMs } of this.#suspected) if (sentMs > sinceMs) sessions.delete(session);
    for (const { error, sessions } of this.#suspected) if (sessions.size === 0) this.#reportUnexpected(session, error);
    this.#suspected = this.#suspected.filter(({ sessions }) => sessions.size > 0);
  }

  onBroken(session: WorkerSession): void {
    this.#suspected = this.#suspected.filter(({ sessions }) => !sessions.has(session));
    for (const { holders } of this.#entries.values()) {
      if (holders.get(session.worker)?.session === session) holders.delete(session.worker);
    }
  }

  /**
   * Lists the unfinished records. A record is unfinished if it is below its partition's final end offset, has not been
   * processed, and has not reached the delivery count limit.
   */
  missing(): string[] {
    const { starts, ends } = this.#context;
    if (ends === null) return ['ends'];
    return this.#context.partitions.flatMap(({ key }) => {
      const lost = this.#lostFetches.get(key) ?? 0;
      const offsets = Array.from({ length: ends.get(key) ?? 0 }, (_, offset) => offset).slice(starts.get(key) ?? 0);
      const isMissing = (offset: number): boolean => {
        const { isDone, deliveries } = this.#entryOf(key, offset);
        return !isDone && deliveries + lost < this.deliveryCountLimit;
      };
      return offsets.filter(isMissing).map((offset) => `${key} ${offset}`);
    });
  }

  /**
   * Lists the records that must be in the dead-letter topic. These records were rejected or ran out of delivery attempts. A
   * record is excluded if any worker may have accepted it.
   */
  requiredDeadLetters(): string[] {
    return [...this.#entries].filter(([, entry]) => entry.isGivenUp && !entry.mayBeAccepted).map(([record]) => record);
  }

  /** False if no worker has accepted or rejected the record, and it cannot have run out of attempts. */
  mayBeComplete({ key }: WatchedPartition, offset: number): boolean {
    return this.#entryOf(key, offset).isDone || this.mayHaveDeadLetter(`${key} ${offset}`);
  }

  mayHaveDeadLetter(record: string): boolean {
    const entry = this.#entries.get(record);
    const lost = this.#lostFetches.get(record.slice(0, record.lastIndexOf(' '))) ?? 0;
    return entry?.mayBeRejected === true || (entry?.deliveries ?? 0) + lost >= this.deliveryCountLimit;
  }

  #entryOf(key: string, offset: number): Entry {
    const name = `${key} ${offset}`;
    let entry = this.#entries.get(name);
    if (entry === undefined) {
      entry = {
        deliveries: 0,
        isDone: false,
        settledBy: null,
        lastDelivery: null,
        holders: new Map(),
        mayBeAccepted: false,
        mayBeRejected: false,
        isGivenUp: false,
      };
      this.#entries.set(name, entry);
    }
    return entry;
  }

  #suspect(error: string, sessions: readonly WorkerSession[]): void {
    this.#suspected.push({ error, sinceMs: this.#nowMs, sessions: new Set(sessions) });
  }

  #reportUnexpected({ worker }: WorkerSession, error: string): void {
    this.#context.recorder.add({ op: 'unexpected', process: worker, error });
  }
}

function ownEpoch(cluster: SimCluster, nodeId: number, { topic, partition }: { topic: string; partition: number }): number {
  return cluster.node(nodeId).services?.replicas.get(topic, partition)?.leader?.leaderEpoch ?? -1;
}
