/** What a coordinator remembers about one group's lag: the last measurement, the trend, and a history for each topic. */
import { LagTrend, type Trend } from './lag-trend.ts';
import type { MeasuredGroup } from './measure-groups.ts';
import { addLag, noLag, type Lag } from './partition-lag.ts';
import type { SeriesTable } from './series-table.ts';

interface TopicLag {
  readonly topic: string;
  readonly lag: Lag;
  /** The records that the group has finished since the last history sample. */
  readonly consumed: number;
}

const topicsPerStep = 64;

export class TrackedGroup {
  measured: MeasuredGroup;
  /** The lag over all topics at the last sample, or null before the first. */
  sampled: Lag | null = null;
  readonly #trend = new LagTrend();
  readonly #history: SeriesTable;
  readonly #series = new Map<string, number>();
  #sampledAtMs: number;

  constructor(measured: MeasuredGroup, history: SeriesTable) {
    this.measured = measured;
    this.#history = history;
    this.#sampledAtMs = measured.monotonicMs;
  }

  get trend(): Trend {
    return this.#trend.trend;
  }

  /** The series in the history table, by topic. Their columns are the lag in records and milliseconds, and the consume rate. */
  get series(): ReadonlyMap<string, number> {
    return this.#series;
  }

  /** Adds the last measurement to the trend and the history, and sets `sampled`. Yields where the caller may pause. */
  *sample(): Generator<void> {
    const { monotonicMs, partitions } = this.measured;
    const seconds = (monotonicMs - this.#sampledAtMs) / 1_000;
    this.#sampledAtMs = monotonicMs;
    const topics = new Set<string>();
    let [total, totalConsumed] = [noLag, 0];
    let written = 0;
    for (const { topic, lag, consumed } of lagByTopic(this.measured)) {
      if (topics.size % topicsPerStep === 0) yield;
      topics.add(topic);
      total = addLag(total, lag);
      totalConsumed += consumed;
      const series = this.#series.get(topic) ?? this.#allocate(topic);
      if (series === null) continue;
      this.#history.write(series, [lag.lagRecords, lag.lagMs, seconds > 0 ? consumed / seconds : Number.NaN]);
      written++;
    }
    if (written < this.#series.size) this.releaseExcept(topics);
    for (const partition of partitions) partition.consumed = 0;
    this.#trend.add(monotonicMs, total.lagRecords, totalConsumed);
    this.sampled = total;
  }

  /** Drops the history of all other topics. */
  releaseExcept(topics: ReadonlySet<string>): void {
    for (const [topic, series] of this.#series) {
      if (topics.has(topic)) continue;
      this.#history.release(series);
      this.#series.delete(topic);
    }
  }

  #allocate(topic: string): number | null {
    const series = this.#history.allocate();
    if (series !== null) this.#series.set(topic, series);
    return series;
  }
}

function* lagByTopic(group: MeasuredGroup): Generator<TopicLag> {
  let current: TopicLag | undefined;
  for (const partition of group.partitions) {
    const { topic, consumed } = partition;
    const lag = partition.lag(group);
    if (current?.topic === topic) {
      current = { topic, lag: addLag(current.lag, lag), consumed: current.consumed + consumed };
      continue;
    }
    if (current !== undefined) yield current;
    current = { topic, lag, consumed };
  }
  if (current !== undefined) yield current;
}
