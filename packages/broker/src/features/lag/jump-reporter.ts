/**
 * The partition leader's part in finding skipped records (D29). It watches where a consumer continues after its position has been
 * deleted, and reports that to all brokers, because a fetch does not name its group. `OffsetJumps` in `@jackdaw/coordinator` is
 * the other part.
 */
import { LruMap, type NodeId } from '@jackdaw/base';
import { supportsOffsetJumps, type MetadataDelta } from '@jackdaw/metadata';
import type { FetchRequest, OffsetJump, OffsetJumpReport } from '@jackdaw/protocol';
import type { FetchPartition } from '../../core/fetch/fetch-partitions.ts';
import { peerApis } from '../../core/peers/peer-apis.ts';
import { PeerError } from '../../core/peers/peer-client.ts';
import type { LagBroker } from './lag-broker.ts';

interface Fetcher {
  readonly connection: object;
  readonly clientId: string;
  readonly clientHost: string;
}

interface WatchedConnection {
  readonly id: number;
  /** The number of its deleted positions. It stays too high if the table has dropped one. */
  count: number;
}

interface KnownPartition {
  readonly key: string;
  readonly topicId: string;
  readonly logStartOffset: number;
}

const maxDeletedPositions = 50_000;
/** Short, because the consumer's fetch waits for the report. */
const reportTimeoutMs = 1_000;

export class JumpReporter {
  readonly #broker: LagBroker;
  readonly #connections = new WeakMap<object, WatchedConnection>();
  /** The fetch offsets that were below the log start offset, by connection and partition. */
  readonly #deletedPositions = new LruMap<string, number>(maxDeletedPositions);
  #nextConnectionId = 0;

  constructor(broker: LagBroker) {
    this.#broker = broker;
  }

  /** Called for each partition that gets OFFSET_OUT_OF_RANGE. */
  onOutOfRange(connection: object, { topic, topicId, partition, fetchOffset }: FetchPartition): void {
    if (!supportsOffsetJumps(this.#broker.image())) return;
    const watched = this.#connections.get(connection) ?? { id: this.#nextConnectionId++, count: 0 };
    const known = this.#find(watched, { topic, topicId }, partition);
    if (known === null || fetchOffset >= known.logStartOffset) return;
    if (this.#deletedPositions.get(known.key) === undefined) watched.count++;
    this.#deletedPositions.set(known.key, fetchOffset);
    this.#connections.set(connection, watched);
  }

  /**
   * Returns null unless the fetch continues after a deleted position. The caller must then wait for the result, so that the
   * coordinator has the report before the consumer commits the records of this fetch.
   */
  onFetch({ connection, clientId, clientHost }: Fetcher, topics: FetchRequest['topics']): Promise<unknown> | null {
    const watched = this.#connections.get(connection);
    if (watched === undefined) return null;
    const jumps: OffsetJump[] = [];
    for (const topic of topics) {
      for (const { partition, fetchOffset: toOffset } of topic.partitions) {
        const known = this.#find(watched, topic, partition);
        const fromOffset = known === null ? undefined : this.#deletedPositions.get(known.key);
        if (known === null || fromOffset === undefined || toOffset < known.logStartOffset) continue;
        this.#deletedPositions.delete(known.key);
        if (--watched.count === 0) this.#connections.delete(connection);
        jumps.push({ topicId: known.topicId, partition, fromOffset, toOffset, isSkip: toOffset > known.logStartOffset });
      }
    }
    if (jumps.length === 0) return null;
    const unfenced = [...this.#broker.image().brokers].filter(([, { fenced }]) => !fenced);
    return Promise.all(unfenced.map(([nodeId]) => this.#send(nodeId, { clientId, clientHost, jumps })));
  }

  /**
   * Repeats the reports to a broker that has been unfenced, because it has missed or lost them, and a consumer of a quiet topic
   * may not commit until long after its jump. Only the broker with the oldest registration does so.
   */
  onMetadata({ changedBrokers }: Pick<MetadataDelta, 'changedBrokers'>): void {
    const { nodeId, image, onError } = this.#broker;
    for (const { brokerId, before, after } of changedBrokers.values()) {
      if (before?.fenced === false || after?.fenced !== false) continue;
      const others = [...image().brokers].filter(([id, { fenced }]) => id !== brokerId && !fenced);
      const [oldest] = others.toSorted(([, one], [, other]) => one.brokerEpoch - other.brokerEpoch);
      if (oldest?.[0] === nodeId) this.#repeatReports(brokerId).catch(onError);
    }
  }

  async #repeatReports(nodeId: NodeId): Promise<void> {
    for (const report of this.#broker.groups.jumps.pendingReports()) if (!(await this.#send(nodeId, report))) return;
  }

  /** Resolves with false if the broker did not respond. */
  async #send(nodeId: NodeId, request: OffsetJumpReport): Promise<boolean> {
    try {
      await this.#broker.peers.call(nodeId, peerApis.reportOffsetJumps, { request, timeoutMs: reportTimeoutMs });
      return true;
    } catch (error) {
      if (!(error instanceof PeerError)) throw error;
      return false;
    }
  }

  /** Returns null if this broker has no replica. A fetch identifies a topic either by name or by id. */
  #find(
    { id }: WatchedConnection,
    requested: Pick<FetchPartition, 'topic' | 'topicId'>,
    partition: number,
  ): KnownPartition | null {
    const image = this.#broker.image();
    const topic = image.topicByName(requested.topic) ?? image.topicsById.get(requested.topicId);
    const replica = topic && this.#broker.replicas.get(topic.name, partition);
    if (topic === undefined || replica === undefined) return null;
    return { key: `${id}:${topic.id}:${partition}`, topicId: topic.id, logStartOffset: replica.bounds.logStartOffset };
  }
}
