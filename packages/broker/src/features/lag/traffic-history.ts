/** Records the throughput and size of this broker, and of each topic in which it has led a partition or served a consumer. */
import type { Slices } from '@jackdaw/base';
import { maxTrackedOf, type LagBroker } from './lag-broker.ts';
import type { Lag } from './partition-lag.ts';
import { periodStartMs, SeriesTable, type SeriesPoint } from './series-table.ts';

const itemsPerClockCheck = 64;
const unknownRates = [Number.NaN, Number.NaN] as const;

/** The byte counters at the last sample. */
interface Counters {
  bytesIn: number;
  bytesOut: number;
}

interface TopicHistory extends Counters {
  readonly series: number;
  /** The size of the partitions that this broker leads, summed during a sample. */
  sizeBytes: number;
}

export class TrafficHistory {
  /** The broker's replicas at the last sample. */
  replicaCount = 0;
  readonly #broker: LagBroker;
  /** The history of each topic. While the table is full, further topics have no history. */
  readonly #topicTable = new SeriesTable(['mean', 'mean', 'last'], () => maxTrackedOf(this.#broker));
  readonly #brokerTable = new SeriesTable(['mean', 'mean', 'last', 'last', 'last'], () => 1);
  readonly #brokerSeries = this.#brokerTable.allocate() ?? 0;
  /** By topic id, so that a recreated topic starts a new history. */
  readonly #topics = new Map<string, TopicHistory>();
  /** The wall-clock time of the last sample that had no room for a topic, by topic id. */
  readonly #omittedAtMs = new Map<string, number>();
  readonly #total: Counters = { bytesIn: 0, bytesOut: 0 };
  #sampledAtMs: number;

  constructor(broker: LagBroker) {
    this.#broker = broker;
    this.#sampledAtMs = broker.clock.monotonicMs();
  }

  /** The columns are bytes in and out per second, the size of all replicas, and the groups' lag in records and milliseconds. */
  ofBroker(isLong: boolean): SeriesPoint[] {
    return this.#brokerTable.read(this.#brokerSeries, isLong, this.#broker.clock.wallMs());
  }

  /** The columns are bytes in and out per second, and the size of the partitions that this broker leads. */
  ofTopic(name: string, isLong: boolean): SeriesPoint[] {
    const { image, clock } = this.#broker;
    const topic = this.#topics.get(image().topicByName(name)?.id ?? '');
    return topic === undefined ? [] : this.#topicTable.read(topic.series, isLong, clock.wallMs());
  }

  /** Whether `ofTopic` lacks samples in this period because of the limit on topics. */
  isOmitted(name: string, isLong: boolean): boolean {
    const { image, clock } = this.#broker;
    const omittedAtMs = this.#omittedAtMs.get(image().topicByName(name)?.id ?? '');
    return omittedAtMs !== undefined && omittedAtMs >= periodStartMs(isLong, clock.wallMs());
  }

  /** `groupLag` is the total of the groups that this broker coordinates. Calls must not overlap. */
  async sample(groupLag: Lag, slices: Slices): Promise<void> {
    const { clock, image, replicas, traffic } = this.#broker;
    const seconds = Math.max(1, clock.monotonicMs() - this.#sampledAtMs) / 1_000;
    this.#sampledAtMs = clock.monotonicMs();
    let [count, totalBytes] = [0, 0];
    for (const replica of replicas.partitions()) {
      if (++count % itemsPerClockCheck === 0 && slices.isOver) await new Promise<void>(slices.next);
      const sizeBytes = replica.size?.sizeBytes ?? 0;
      totalBytes += sizeBytes;
      const isLeader = replica.leader !== null;
      // Count a follower replica too if its topic has sent data from this broker, because consumers can fetch from followers.
      if (!isLeader && traffic.seenOf(replica.topicName).bytesOut === 0) continue;
      const topic = this.#topics.get(replica.topicId) ?? this.#addTopic(replica);
      if (topic !== null && isLeader) topic.sizeBytes += sizeBytes;
    }
    this.replicaCount = count;
    this.#topicTable.beginSample(clock.wallMs());
    for (const [topicId, topic] of this.#topics) {
      if (++count % itemsPerClockCheck === 0 && slices.isOver) await new Promise<void>(slices.next);
      const name = image().topicsById.get(topicId)?.name;
      if (name === undefined) {
        this.#topicTable.release(topic.series);
        this.#topics.delete(topicId);
        continue;
      }
      const [bytesIn, bytesOut] = traffic.isCounted(name) ? advance(topic, traffic.seenOf(name), seconds) : unknownRates;
      this.#topicTable.write(topic.series, [bytesIn, bytesOut, topic.sizeBytes]);
      topic.sizeBytes = 0;
    }
    const oldestMs = periodStartMs(true, clock.wallMs());
    for (const [topicId, omittedAtMs] of this.#omittedAtMs) {
      if (++count % itemsPerClockCheck === 0 && slices.isOver) await new Promise<void>(slices.next);
      if (omittedAtMs < oldestMs || !image().topicsById.has(topicId)) this.#omittedAtMs.delete(topicId);
    }
    // Computing the broker's total takes another pass over all topics, so start a new time slice.
    await new Promise<void>(slices.next);
    this.#brokerTable.beginSample(clock.wallMs());
    const rates = advance(this.#total, traffic.total(), seconds);
    this.#brokerTable.write(this.#brokerSeries, [...rates, totalBytes, groupLag.lagRecords, groupLag.lagMs]);
  }

  #addTopic({ topicId }: { readonly topicId: string }): TopicHistory | null {
    const series = this.#topicTable.allocate();
    if (series === null) {
      this.#omittedAtMs.set(topicId, this.#broker.clock.wallMs());
      return null;
    }
    // If the topic was left out of the last sample, its counters at that time are unknown (NaN), and so are its first rates.
    const counted = this.#omittedAtMs.has(topicId) ? Number.NaN : 0;
    const topic = { series, bytesIn: counted, bytesOut: counted, sizeBytes: 0 };
    this.#topics.set(topicId, topic);
    return topic;
  }
}

/** Updates the counters, and returns the rates since their last update. */
function advance(last: Counters, { bytesIn, bytesOut }: Counters, seconds: number): [bytesIn: number, bytesOut: number] {
  const rates: [number, number] = [(bytesIn - last.bytesIn) / seconds, (bytesOut - last.bytesOut) / seconds];
  last.bytesIn = bytesIn;
  last.bytesOut = bytesOut;
  return rates;
}
