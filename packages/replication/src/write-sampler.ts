/**
 * Times one append of a partition at a time, for the broker's `LagMonitor`. It only observes: no commit depends on it.
 */
import type { NodeId, Offset } from '@jackdaw/base';
import type { LagMonitor, SampledReplica, WriteSample } from './lag-monitor.ts';

export interface SampledPartition extends Pick<WriteSample, 'roleOf'> {
  /** Returns every replica, the leader first. */
  readonly replicas: () => readonly Omit<SampledReplica, 'waitMs'>[];
}

/** Keeps a busy partition from crowding out the samples of quiet ones. */
const minIntervalMs = 100;

export class WriteSampler {
  readonly #monitor: LagMonitor;
  readonly #partition: SampledPartition;
  #sample: WriteSample | null = null;
  #offeredMs = Number.NEGATIVE_INFINITY;
  #logEndOffset: Offset;
  #appendedMs = Number.POSITIVE_INFINITY;

  constructor(monitor: LagMonitor, partition: SampledPartition, logEndOffset: Offset) {
    this.#monitor = monitor;
    this.#partition = partition;
    this.#logEndOffset = logEndOffset;
  }

  onLogEnd(logEndOffset: Offset, nowMs: number): void {
    if (logEndOffset === this.#logEndOffset) return;
    if (this.#logEndOffset === 0) this.#monitor.onFirstWrite(nowMs);
    this.#logEndOffset = logEndOffset;
    this.#appendedMs = nowMs;
    if (nowMs - this.#offeredMs < minIntervalMs || this.#openSample() !== null) return;
    this.#offeredMs = nowMs;
    if (this.#monitor.wantsSample()) this.#begin(nowMs);
  }

  /** Times the last append after all if it is overdue, because its producer may send nothing more until it is acknowledged. */
  checkLastAppend(highWatermark: Offset, nowMs: number): void {
    const isOverdue = highWatermark < this.#logEndOffset && nowMs - this.#appendedMs >= 5 * minIntervalMs;
    if (isOverdue && this.#openSample() === null) this.#begin(nowMs);
  }

  onDurable(brokerId: NodeId, durableOffset: Offset, nowMs: number): void {
    const sample = this.#openSample();
    if (sample !== null) this.#monitor.onDurable(sample, brokerId, durableOffset, nowMs);
  }

  onWaiter(): void {
    if (this.#sample !== null) this.#sample.hasWaiter = true;
  }

  #openSample(): WriteSample | null {
    if (this.#sample !== null && !this.#monitor.isOpen(this.#sample)) this.#sample = null;
    return this.#sample;
  }

  #begin(nowMs: number): void {
    const { roleOf } = this.#partition;
    const endOffset = this.#logEndOffset;
    const replicas = this.#partition
      .replicas()
      .filter(({ brokerId }) => roleOf(brokerId, nowMs) !== 'none')
      .map((replica) => ({ ...replica, waitMs: replica.durableOffset >= endOffset ? 0 : null }));
    if (replicas.length < 2 || replicas.every(({ waitMs }) => waitMs !== null)) return;
    const isFirstWrite = replicas.some(({ durableOffset }) => durableOffset === 0);
    this.#sample = { endOffset, startMs: nowMs, replicas, isFirstWrite, roleOf, hasWaiter: false };
    this.#monitor.begin(this.#sample);
  }
}
