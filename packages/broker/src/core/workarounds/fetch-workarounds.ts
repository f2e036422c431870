/** The points at which one Fetch request meets the client workarounds. For most clients, each of them changes nothing. */
import type { ReadBuffers } from '@jackdaw/log';
import type { FetchRequest } from '@jackdaw/protocol';
import type { FetchPartition } from '../fetch/fetch-partitions.ts';
import type { PartitionRead } from '../fetch/read-partition.ts';
import type { Connection } from '../net/connection.ts';
import type { ClientWorkarounds } from './client-workarounds.ts';
import { withoutHiddenBatches } from './kafka-go-batches.ts';
import { isKafkaGoFetch } from './recognition.ts';

interface FetchContext {
  readonly connection: Connection;
  readonly version: number;
  readonly clientId: string;
}

interface WorkaroundBroker {
  readonly workarounds: ClientWorkarounds;
  readonly responseMemory: { readonly buffers: ReadBuffers };
}

export type ReadPartition = (requested: FetchPartition) => PartitionRead | Promise<PartitionRead>;

const noSessionEpoch = -1;

export class FetchWorkarounds {
  readonly #broker: WorkaroundBroker;
  readonly #request: FetchRequest;
  readonly #context: FetchContext;

  constructor(broker: WorkaroundBroker, request: FetchRequest, context: FetchContext) {
    this.#broker = broker;
    this.#request = request;
    this.#context = context;
  }

  /** Whether the request must fail with NOT_LEADER_OR_FOLLOWER on arrival, so that its client notices a failover. */
  shouldReject(): boolean {
    const { recentlyFenced } = this.#broker.workarounds;
    return (
      (this.#request.sessionId === 0 && recentlyFenced.shouldRejectFetch(this.#context.connection)) || this.shouldRejectWaiting()
    );
  }

  /** Like `shouldReject`, for a request that is about to wait for records. */
  shouldRejectWaiting(): boolean {
    const { sessionEpoch, topics } = this.#request;
    // kafkajs never uses a fetch session.
    return sessionEpoch === noSessionEpoch && this.#broker.workarounds.kafkajs.shouldRejectFetch(this.#context, topics);
  }

  /** Returns the request from which the fetch session is planned. */
  plannedRequest(): FetchRequest {
    const { connection, version } = this.#context;
    return this.#broker.workarounds.platformatic.maybeDeclineSession(this.#request, connection, version);
  }

  /** Calls `wakeUp` if the request may have to be rejected before `wait` ends. */
  whileWaiting(wait: Promise<void>, wakeUp: () => void): Promise<void> {
    return this.#broker.workarounds.kafkajs.whileFetchWaits(this.#context.connection, wait, wakeUp);
  }

  /** Returns a partition's read in a form that the client can handle. `readPartition` reads on where that takes more records. */
  adapt(requested: FetchPartition, read: PartitionRead, readPartition: ReadPartition): PartitionRead | Promise<PartitionRead> {
    const { workarounds, responseMemory } = this.#broker;
    const { connection, version } = this.#context;
    if (read.sizeBytes === 0) return workarounds.platformatic.maybeRedirect(requested, read, connection, version);
    if (!isKafkaGoFetch(connection, version)) return read;
    const readFrom = (fetchOffset: number): ReturnType<ReadPartition> => readPartition({ ...requested, fetchOffset });
    return withoutHiddenBatches(read, requested.fetchOffset, readFrom, responseMemory.buffers, workarounds.switches);
  }
}
