/**
 * Measures the lag of the groups that this broker coordinates at a fixed interval, and keeps the history behind the console's
 * charts. Everything is in memory, so a group's trend and history start again when its coordinator changes.
 */
import { FairSemaphore, noOwner, Slices, type Timer } from '@jackdaw/base';
import type { GroupShard } from '@jackdaw/coordinator';
import type { MetadataDelta } from '@jackdaw/metadata';
import type { BrokerFeature } from '../host/broker-feature.ts';
import type { FeatureMetrics } from '../../runtime/metrics/family.ts';
import { withPermit } from '../../runtime/time/permits.ts';
import { coordinatedGroups } from './coordinated-groups.ts';
import { JumpReporter } from './jump-reporter.ts';
import { maxTrackedOf, type LagBroker } from './lag-broker.ts';
import { lagFamilies } from './lag-metrics.ts';
import { measureGroups, type MeasuredGroup } from './measure-groups.ts';
import { OffsetEvictor } from './offset-evictor.ts';
import { addLag, noLag, unknownLag } from './partition-lag.ts';
import { SeriesTable, type SeriesPoint } from './series-table.ts';
import { TrackedGroup } from './tracked-group.ts';
import { TrafficHistory } from './traffic-history.ts';

const usualIntervalMs = 10_000;
/**
 * Above this many partitions, lag is sampled at `longIntervalMs` to limit CPU time. A sample visits every replica and every
 * partition of every group.
 */
const manyPartitions = 5_000;
const longIntervalMs = 30_000;
/** A measurement of all groups reads this many timestamps from disk for each second of the interval. */
const maxDiskReadsPerSecond = 10;
/** The most timestamps that are read from disk to measure a single group. */
const maxGroupDiskReads = 1_000;
/**
 * The most single-group measurements that run at once. Each holds all partitions of its group in memory, so further requests
 * wait.
 */
const maxConcurrentMeasurements = 4;
/**
 * Requests reuse the last measurement of all groups for this many milliseconds per measured partition, so that frequent requests
 * cannot keep the broker busy.
 */
const reuseMsPerPartition = 1;
/** How long a request waits for a new measurement of all groups before it gets the previous one. */
const maxRefreshWaitMs = 800;

export class LagService implements BrokerFeature {
  readonly traffic: TrafficHistory;
  readonly jumps: JumpReporter;
  readonly broker: LagBroker;
  readonly #evictor: OffsetEvictor;
  readonly #history = new SeriesTable(['last', 'last', 'mean'], () => maxTrackedOf(this.broker));
  readonly #groups = new Map<string, TrackedGroup>();
  readonly #measurements = new FairSemaphore(maxConcurrentMeasurements);
  #partitionCount = 0;
  #timer: Timer | null = null;
  #measuring: Promise<void> | null = null;
  #isSampling = false;
  #isClosed = false;
  /** The monotonic time until which requests reuse the last measurement. */
  #freshUntilMs = 0;

  constructor(broker: LagBroker) {
    this.broker = broker;
    this.traffic = new TrafficHistory(broker);
    this.jumps = new JumpReporter(broker);
    this.#evictor = new OffsetEvictor(broker);
  }

  get groups(): ReadonlyMap<string, TrackedGroup> {
    return this.#groups;
  }

  /** Whether there is no room for the history of another pair of a group and a topic. */
  get isHistoryFull(): boolean {
    return this.#history.isFull;
  }

  get intervalMs(): number {
    return this.#partitionCount + this.traffic.replicaCount > manyPartitions ? longIntervalMs : usualIntervalMs;
  }

  /** Starts sampling, unless it is running. A broker without an admin port starts at the first request for lag or a chart. */
  start(): void {
    if (this.#isClosed) return;
    this.#timer ??= this.broker.timers.setTimer(this.intervalMs, () => {
      this.#timer = null;
      this.start();
      this.sample().catch(this.broker.onError);
    });
  }

  /** Measures all groups, and adds a sample to every history. Does nothing while the previous sample is being taken. */
  async sample(): Promise<void> {
    if (this.#isSampling) return;
    this.#isSampling = true;
    try {
      await this.#measureAll();
      const slices = new Slices('lag history', this.broker, { isPeriodic: true });
      let total = noLag;
      this.#history.beginSample(this.broker.clock.wallMs());
      for (const group of this.#groups.values()) {
        const steps = group.sample();
        while (steps.next().done !== true) if (slices.isOver) await new Promise<void>(slices.next);
        total = addLag(total, group.sampled ?? unknownLag);
      }
      await this.traffic.sample(total, slices);
    } finally {
      this.#isSampling = false;
    }
  }

  /** Resolves when `groups` is up to date, or after a timeout. */
  async refresh(): Promise<void> {
    const { clock, timers, onError } = this.broker;
    // Do not measure while a periodic sample is writing the history. That step resets the counts of consumed records, which a new
    // measurement would carry over.
    if (clock.monotonicMs() < this.#freshUntilMs || (this.#isSampling && this.#measuring === null)) return;
    await new Promise<void>((resolve) => {
      const timer = timers.setTimer(maxRefreshWaitMs, resolve);
      void this.#measureAll()
        .catch(onError)
        .then(() => {
          timer.cancel();
          resolve();
        });
    });
  }

  /** Measures one group now. Returns null if it has too many partitions. */
  measure(shard: GroupShard, groupId: string, slices: Slices): Promise<MeasuredGroup | null> {
    return withPermit(this.#measurements, { owner: slices.owner ?? noOwner, amount: 1 }, async () => {
      const groups = await coordinatedGroups(this.broker, slices, { shard, groupId });
      const options = { previousOf: this.#previousOf, maxDiskReads: maxGroupDiskReads, slices };
      return (await measureGroups(this.broker, groups, options))[0] ?? null;
    });
  }

  /** Reads one of the series in `TrackedGroup.series`. */
  historyOf(series: number, isLong: boolean): SeriesPoint[] {
    return this.#history.read(series, isLong, this.broker.clock.wallMs());
  }

  metrics(): FeatureMetrics {
    return { streamed: lagFamilies(this.#groups, this.broker.image()) };
  }

  onMetadata(delta: MetadataDelta): void {
    this.jumps.onMetadata(delta);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#evictor.close();
  }

  readonly #previousOf = (groupId: string): MeasuredGroup | undefined => this.#groups.get(groupId)?.measured;

  #measureAll(): Promise<void> {
    this.#measuring ??= this.#replaceMeasurements().finally(() => (this.#measuring = null));
    return this.#measuring;
  }

  async #replaceMeasurements(): Promise<void> {
    const slices = new Slices('group lag', this.broker);
    const groups = await coordinatedGroups(this.broker, slices);
    const maxDiskReads = (maxDiskReadsPerSecond * this.intervalMs) / 1_000;
    const options = { previousOf: this.#previousOf, maxDiskReads, slices };
    const gone = new Set(this.#groups.keys());
    let partitionCount = 0;
    for (const measured of await measureGroups(this.broker, groups, options)) {
      if (slices.isOver) await new Promise<void>(slices.next);
      const tracked = this.#groups.get(measured.id);
      if (tracked === undefined) this.#groups.set(measured.id, new TrackedGroup(measured, this.#history));
      else tracked.measured = measured;
      gone.delete(measured.id);
      partitionCount += measured.partitions.length;
    }
    for (const id of gone) {
      if (slices.isOver) await new Promise<void>(slices.next);
      this.#groups.get(id)?.releaseExcept(new Set());
      this.#groups.delete(id);
    }
    this.#partitionCount = partitionCount;
    this.#freshUntilMs = this.broker.clock.monotonicMs() + partitionCount * reuseMsPerPartition;
  }
}
