/**
 * Keeps a fenced broker in the broker list of Metadata responses for a while, for clients built on librdkafka.
 *
 * librdkafka stops its thread for a broker that disappears from Metadata. If that broker is a cached group coordinator,
 * `send_offsets_to_transaction` then hangs forever (librdkafka#5511). While the broker is still listed, the client fails to
 * connect and looks up the new coordinator. Jackdaw fences a killed broker within milliseconds, so every restart would trigger
 * the bug.
 *
 * Other clients are not told about fenced brokers. Java's admin client and kafkajs send ListGroups to every listed broker, and
 * the whole call fails if one of them is down. A fenced broker is never reported as a leader, a coordinator or the controller.
 */
import type { Clock, NodeId } from '@jackdaw/base';
import type { MetadataDelta } from '@jackdaw/metadata';

/** Matches the software name or version (KIP-511) of librdkafka and of the clients that wrap it. */
const librdkafkaPattern = /rdkafka|^confluent-kafka/i;

export class RecentlyFencedBrokers {
  readonly #clock: Clock;
  readonly #graceMs: () => number;
  /** The monotonic time at which this broker saw each other broker become fenced. */
  readonly #fencedAtMs = new Map<NodeId, number>();

  constructor(clock: Clock, graceMs: () => number) {
    this.#clock = clock;
    this.#graceMs = graceMs;
  }

  /**
   * Records when brokers become fenced. Must not be called for the old metadata that a broker replays at startup, because those
   * fencings would be taken for recent ones.
   */
  onMetadata({ changedBrokers }: Pick<MetadataDelta, 'changedBrokers'>): void {
    for (const { brokerId, before, after } of changedBrokers.values()) {
      if (after?.fenced !== true) this.#fencedAtMs.delete(brokerId);
      else if (before?.fenced === false) this.#fencedAtMs.set(brokerId, this.#clock.monotonicMs());
    }
  }

  /** The fenced brokers to list for a client with this software name and version. */
  listedFor(clientSoftware: string): NodeId[] {
    if (this.#fencedAtMs.size === 0 || !librdkafkaPattern.test(clientSoftware)) return [];
    const cutoffMs = this.#clock.monotonicMs() - this.#graceMs();
    return [...this.#fencedAtMs].filter(([, fencedAtMs]) => fencedAtMs > cutoffMs).map(([brokerId]) => brokerId);
  }
}
