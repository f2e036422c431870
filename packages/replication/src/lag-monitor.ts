/**
 * Finds the replicas that hold up the partitions which one broker leads, including that broker's own.
 *
 * Leaders time a sample of their appends on every replica. A replica is compared only with the others that store the same write,
 * so neither load nor a cluster of slow disks counts against it. The samples are judged in windows, for each broker and log
 * directory, so that one bad disk shows among several good ones.
 */
import { minOf, type NodeId, type Offset } from '@jackdaw/base';
import { lagLevels } from '@jackdaw/protocol';

export interface SampledReplica {
  readonly brokerId: NodeId;
  /** Identifies the broker's process and the log directory. */
  readonly disk: string;
  durableOffset: Offset;
  /** How long the replica took to store the write, or null while it has not. */
  waitMs: number | null;
}

/** One append that is being timed. */
export interface WriteSample {
  readonly endOffset: Offset;
  readonly startMs: number;
  /** The leader comes first. */
  readonly replicas: readonly SampledReplica[];
  /** Whether a replica had stored none of the partition's records yet. */
  readonly isFirstWrite: boolean;
  /** `awaited`: the high watermark waits for the replica. `sidelined`: the replica is timed only to see whether it recovers. */
  readonly roleOf: (brokerId: NodeId, nowMs: number) => 'awaited' | 'sidelined' | 'none';
  /** Whether a client waits for the commit. With `acks=1`, nothing stops a producer from outrunning a healthy follower. */
  hasWaiter: boolean;
}

export interface LaggingReplica {
  readonly brokerId: NodeId;
  /** One of `lagLevels`. */
  readonly level: number;
  readonly lagMs: number;
}

export interface LagWindow {
  readonly nowMs: number;
  /** The lag from which a replica is `late`, and the one from which it is `behind`. */
  readonly lagMs: number;
  readonly diskLagMs: number;
  /** Whether the leader's event loop was saturated. Writes then queue at whichever replica is marginally the slowest. */
  readonly isOverloaded: boolean;
}

/** It exists from a disk's first lagging window until `keptWindows` have passed without another. */
interface DiskHistory {
  /** The levels of the latest windows that had samples, oldest first. */
  levels: readonly number[];
  /** The result of the latest window that lagged, and the number of windows since. */
  readonly latest: LaggingReplica;
  quietWindows: number;
}

export const lagWindowMs = 1_000;
/** A replica has stalled after this long without progress. A large push over a saturated link can take a second. */
const minStallMs = 1_500;
/**
 * How long a new partition may keep its replicas' disks busy. A log needs six fsyncs until its first write is stored, a small
 * network volume takes 4 ms for each, and a follower also has the new partitions of other leaders.
 */
const firstWriteCostMs = 100;
const samplesPerWindow = 200;
/** How many times longer than the other replicas a lagging one takes. */
const lagFactor = 4;
/**
 * A lag is reported if it is steady or keeps recurring: `minLagging` of the last `windows` lagged, including one of the last
 * `recentWindows`.
 */
const rules = [
  { windows: 5, minLagging: 3, recentWindows: 1 },
  { windows: 10, minLagging: 5, recentWindows: 3 },
  { windows: 30, minLagging: 10, recentWindows: 3 },
] as const;
const keptWindows = 30;
/** A report outlasts the lag by at most this many windows, so that the controller can act on it. */
const maxQuietWindows = 2;
/** Stepping by an irrational number keeps the sampling from falling in step with a regular pattern of appends. */
const goldenRatio = 0.618_033_988_75;

export class LagMonitor {
  /** At most one per partition. */
  readonly #open = new Set<WriteSample>();
  #finished: WriteSample[] = [];
  /** When each disk last advanced in a sampled partition. Entries older than `minStallMs` are dropped. */
  readonly #progressMs = new Map<string, number>();
  readonly #openingBrokers = new Set<NodeId>();
  /** When each follower last started to fetch a partition. Bounded by the number of brokers. */
  readonly #lastOpenedMs = new Map<NodeId, number>();
  readonly #histories = new Map<string, DiskHistory>();
  /** When healthy replicas will have stored the first writes to all new partitions. */
  #firstWritesDueMs = Number.NEGATIVE_INFINITY;
  #offers = 0;
  #sampledShare = 1;
  #phase = 0;

  /** Whether the caller should time its latest append. */
  wantsSample(): boolean {
    this.#offers++;
    this.#phase = (this.#phase + goldenRatio) % 1;
    return this.#phase < this.#sampledShare;
  }

  begin(sample: WriteSample): void {
    this.#open.add(sample);
  }

  isOpen(sample: WriteSample): boolean {
    return this.#open.has(sample);
  }

  onDurable(sample: WriteSample, brokerId: NodeId, durableOffset: Offset, nowMs: number): void {
    const replica = sample.replicas.find((one) => one.brokerId === brokerId);
    if (replica === undefined || durableOffset <= replica.durableOffset) return;
    replica.durableOffset = durableOffset;
    this.#progressMs.set(replica.disk, nowMs);
    if (durableOffset >= sample.endOffset) replica.waitMs ??= nowMs - sample.startMs;
    if (sample.replicas.every(({ waitMs }) => waitMs !== null) && this.#open.delete(sample)) this.#finished.push(sample);
  }

  /** Called when a follower starts to fetch a partition. It may be opening thousands, so its lag in the others proves little. */
  onFetchOpened(brokerId: NodeId, nowMs: number): void {
    this.#openingBrokers.add(brokerId);
    this.#lastOpenedMs.set(brokerId, nowMs);
  }

  lastOpenedMs(brokerId: NodeId): number {
    return this.#lastOpenedMs.get(brokerId) ?? Number.NEGATIVE_INFINITY;
  }

  /**
   * Called for the first append to a new partition. Each broker works through the first writes of a large topic in its own order,
   * so a healthy follower may store none of this leader's for many seconds.
   */
  onFirstWrite(nowMs: number): void {
    this.#firstWritesDueMs = Math.max(this.#firstWritesDueMs, nowMs) + firstWriteCostMs;
  }

  /** Drops the current samples, because this process was paused while they were timed. */
  discardWindow(): void {
    this.#open.clear();
    this.#finished = [];
  }

  /** Ends a window, and returns the worst lag of each broker that keeps lagging. Call it every {@link lagWindowMs}. */
  closeWindow(window: LagWindow): LaggingReplica[] {
    for (const [disk, history] of this.#histories) if (++history.quietWindows > keptWindows) this.#histories.delete(disk);
    for (const [disk, ms] of this.#progressMs) if (window.nowMs - ms >= minStallMs) this.#progressMs.delete(disk);
    for (const [disk, lags] of this.#judgeSamples(window)) {
      const latest = lags.sort((a, b) => a.level - b.level || a.lagMs - b.lagMs)[(lags.length - 1) >> 1];
      if (latest === undefined) continue;
      const before = this.#histories.get(disk);
      const levels = [...(before?.levels ?? []), latest.level].slice(-keptWindows);
      if (latest.level > lagLevels.none) this.#histories.set(disk, { levels, latest, quietWindows: 0 });
      else if (before !== undefined) before.levels = levels;
    }
    this.#finished = [];
    this.#openingBrokers.clear();
    this.#sampledShare = samplesPerWindow / Math.max(1, this.#offers);
    this.#offers = 0;
    const worst = new Map<NodeId, LaggingReplica>();
    for (const { levels, latest, quietWindows } of this.#histories.values()) {
      const level = quietWindows > maxQuietWindows ? lagLevels.none : sustainedLevel(levels);
      if (level > (worst.get(latest.brokerId)?.level ?? lagLevels.none)) worst.set(latest.brokerId, { ...latest, level });
    }
    return [...worst.values()];
  }

  #judgeSamples(window: LagWindow): Map<string, LaggingReplica[]> {
    const { nowMs } = window;
    const byDisk = new Map<string, LaggingReplica[]>();
    for (const sample of [...this.#finished, ...this.#open]) {
      let isAwaited = false;
      for (const replica of sample.replicas) {
        const role = sample.roleOf(replica.brokerId, nowMs);
        isAwaited ||= role === 'awaited' && replica.waitMs === null;
        // A replica that stored the write in an earlier window has been judged for it.
        const isJudged = replica.waitMs !== null && sample.startMs + replica.waitMs < nowMs - 1.5 * lagWindowMs;
        const lag = role === 'none' || isJudged ? null : this.#judge(sample, replica, window);
        if (lag === null) continue;
        const lags = byDisk.get(replica.disk) ?? [];
        lags.push(lag);
        byDisk.set(replica.disk, lags);
      }
      if (!isAwaited && nowMs - sample.startMs >= lagWindowMs) this.#open.delete(sample);
    }
    return byDisk;
  }

  /** Returns null if the replica has not stored the write, but is not overdue either. */
  #judge(sample: WriteSample, replica: SampledReplica, window: LagWindow): LaggingReplica | null {
    const { brokerId, disk } = replica;
    const waitMs = replica.waitMs ?? window.nowMs - sample.startMs;
    const exceeds = (otherMs: number, limitMs: number): boolean => waitMs - otherMs >= limitMs && waitMs > lagFactor * otherMs;
    const [leaderMs = Infinity, ...followersMs] = sample.replicas.map((one) => (one === replica ? null : one.waitMs) ?? Infinity);
    const followerMs = minOf(followersMs, Infinity);
    const fastestMs = Math.min(leaderMs, followerMs);
    if (!exceeds(fastestMs, window.diskLagMs))
      return replica.waitMs === null ? null : { brokerId, level: lagLevels.none, lagMs: 0 };
    const lag = { brokerId, lagMs: Math.min(Math.round(waitMs - fastestMs), 2 ** 31 - 1) };
    const mayBeQueued = sample.isFirstWrite && window.nowMs < this.#firstWritesDueMs;
    if (mayBeQueued || this.#openingBrokers.has(brokerId)) return { ...lag, level: lagLevels.behind };
    if (!this.#progressMs.has(disk) && replica.waitMs === null && exceeds(fastestMs, Math.max(minStallMs, window.lagMs))) {
      return { ...lag, level: lagLevels.stalled };
    }
    // Only another follower that is fast shows that the leader's network is not the bottleneck.
    const isLate = sample.hasWaiter && !window.isOverloaded && followerMs < window.lagMs && exceeds(followerMs, window.lagMs);
    return { ...lag, level: isLate ? lagLevels.late : lagLevels.behind };
  }
}

/** Returns the highest level that satisfies a rule. */
function sustainedLevel(levels: readonly number[]): number {
  const isSustained = (level: number): boolean => {
    const count = (windows: number): number => levels.slice(-windows).filter((one) => one >= level).length;
    return rules.some(({ windows, minLagging, recentWindows }) => count(windows) >= minLagging && count(recentWindows) > 0);
  };
  return [lagLevels.stalled, lagLevels.late, lagLevels.behind].find(isSustained) ?? lagLevels.none;
}
