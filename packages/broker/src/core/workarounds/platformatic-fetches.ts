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
/** Versions before 2.1 ignore a redirect, and fetch again at once. Later ones may need a second, if the leader is a new replica. */
const maxRedirects = 4;

export class PlatformaticFetches {
  readonly #options: PlatformaticFetchesOptions;
  /** For each connection and partition, how often it has been redirected to the latest leader. */
  readonly #redirects = new WeakMap<ClientTraits, Map<string, { readonly leaderEpoch: number; readonly count: number }>>();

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
   * fetch then succeeds, and the client divides its next one between the right brokers. A client that keeps coming back gets the
   * error after all.
   */
  maybeRedirect(requested: FetchPartition, read: PartitionRead, connection: ClientTraits, version: number): PartitionRead {
    const hasMoved = read.errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER || read.errorCode === ErrorCode.FENCED_LEADER_EPOCH;
    if (!hasMoved || !isPlatformatic(connection, ApiKey.Fetch, version)) return read;
    const { nodeId, image, switches } = this.#options;
    const partition = image().topicsById.get(requested.topicId)?.partitions.get(requested.partition);
    if (partition === undefined || partition.leader < 0 || partition.leader === nodeId) return read;
    const { leader, leaderEpoch } = partition;
    const redirects = this.#redirects.getOrInsertComputed(connection, () => new Map());
    const key = `${requested.topicId}:${requested.partition}`;
    const earlier = redirects.get(key);
    const count = earlier?.leaderEpoch === leaderEpoch ? earlier.count : 0;
    if (count >= maxRedirects || !switches.tryAct('platformatic-redirect')) return read;
    redirects.set(key, { leaderEpoch, count: count + 1 });
    return { ...failed(ErrorCode.NONE), preferredReadReplica: leader };
  }
}
