/**
 * Keeps the streams of @platformatic/kafka alive when a partition's leader changes.
 *
 * That client retries a failed fetch as a whole, three times, and then ends the stream with an error. If the fetch's partitions
 * have one new leader, it retries there, in the fetch session that it is already using, and fails with
 * INVALID_FETCH_SESSION_EPOCH. If they have several leaders, it keeps retrying the old one.
 */
import type { NodeId } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import { ApiKey, ErrorCode, type FetchRequest } from '@jackdaw/protocol';
import type { FetchPartition } from '../fetch/fetch-partitions.ts';
import { failed, type PartitionRead } from '../fetch/read-partition.ts';
import type { Connection } from '../net/connection.ts';
import { isPlatformatic, type ClientTraits } from './recognition.ts';
import type { WorkaroundSwitches } from './switches.ts';

export interface PlatformaticFetchesOptions {
  readonly nodeId: NodeId;
  readonly image: () => MetadataImage;
  readonly switches: WorkaroundSwitches;
}

/** The session epochs that ask for a new fetch session, and for none (KIP-227). */
const initialEpoch = 0;
const finalEpoch = -1;
/** Versions before 2.1 ignore a redirect and fetch again at once. One in this many of their fetches gets the error instead. */
const fetchesPerError = 5;
/** Redirects count as a series if they are this few requests apart, because several streams can share a connection. */
const maxRequestsApart = 4;

type FetchConnection = ClientTraits & Pick<Connection, 'requestCount'>;

export class PlatformaticFetches {
  readonly #options: PlatformaticFetchesOptions;
  /** For each connection, its latest request for a moved partition, and how many such requests the series has had. */
  readonly #series = new WeakMap<ClientTraits, { readonly requestCount: number; readonly length: number }>();

  constructor(options: PlatformaticFetchesOptions) {
    this.#options = options;
  }

  /** Turns a request for a new fetch session into one without a session. A broker may always decline to open one. */
  maybeDeclineSession(request: FetchRequest, connection: ClientTraits, version: number): FetchRequest {
    if (request.sessionEpoch !== initialEpoch || !isPlatformatic(connection, ApiKey.Fetch, version)) return request;
    return this.#options.switches.tryAct('platformatic-sessions') ? { ...request, sessionEpoch: finalEpoch } : request;
  }

  /**
   * Replaces a former leader's error with an empty read that names the new leader as the preferred read replica (KIP-392). The
   * fetch then succeeds, and the client divides its next one between the right brokers.
   *
   * A client that keeps coming back gets a single error, which makes it back off and refresh its metadata. Its retry is
   * redirected again, because more errors would end its stream.
   */
  maybeRedirect(requested: FetchPartition, read: PartitionRead, connection: FetchConnection, version: number): PartitionRead {
    const hasMoved = read.errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER || read.errorCode === ErrorCode.FENCED_LEADER_EPOCH;
    if (!hasMoved || !isPlatformatic(connection, ApiKey.Fetch, version)) return read;
    const { nodeId, image, switches } = this.#options;
    const leader = image().topicsById.get(requested.topicId)?.partitions.get(requested.partition)?.leader ?? -1;
    if (leader < 0 || leader === nodeId || this.#countInSeries(connection) % fetchesPerError === 0) return read;
    return switches.tryAct('platformatic-redirect') ? { ...failed(ErrorCode.NONE), preferredReadReplica: leader } : read;
  }

  /** Returns the position of the current request in its series. Every partition of a request gets the same. */
  #countInSeries(connection: FetchConnection): number {
    const { requestCount } = connection;
    const last = this.#series.get(connection);
    if (last?.requestCount === requestCount) return last.length;
    const length = last !== undefined && requestCount - last.requestCount <= maxRequestsApart ? last.length + 1 : 1;
    this.#series.set(connection, { requestCount, length });
    return length;
  }
}
