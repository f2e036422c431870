/**
 * Limits the memory that decoded requests and their responses use, for every API.
 *
 * The unit is the element: one array entry, such as a partition. A request may have up to `jackdaw.max.request.elements`. Until
 * it completes, it reserves its element count, or an estimate of its response's, from a pool that all connections share.
 */
import { Ledger, type Clock, type Limits, type Scheduler } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import { ApiKey, type RequestHeader } from '@jackdaw/protocol';
import type {
  DescribeConfigsRequest,
  FetchRequest,
  MetadataRequest,
  OffsetFetchRequest,
  ShareFetchRequest,
} from '@jackdaw/protocol';
import type { FetchSessions } from '../../core/fetch/fetch-sessions.ts';
import { BackpressurePool } from '../../core/net/backpressure-pool.ts';
import type { Connection } from '../../core/net/connection.ts';
import type { ResponseMemory } from '../../core/net/response-memory.ts';
import type { ShareSessions } from '../../features/share/share-sessions.ts';

export interface RequestAdmissionOptions {
  readonly limits: Limits;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly image: () => MetadataImage;
  readonly fetchSessions: FetchSessions;
  readonly shareSessions: ShareSessions;
  readonly responseMemory: ResponseMemory;
}

/** Listings and fetches have their own pools, so that neither administrative tools nor idle consumers can delay producers. */
type PoolName = 'listings' | 'fetches' | 'others';

export interface RequestCost {
  readonly elements: number;
  readonly pool: PoolName;
}

export interface Admission {
  /**
   * Null if the request may start immediately. Otherwise resolves to true when it may start, or to false if the client
   * disconnects.
   */
  readonly whenAdmitted: Promise<boolean> | null;
  release(): void;
}

/** Smaller requests reserve nothing and never wait. The connection limit bounds their total size. */
const unreservedElements = 100;
/** A request of this size may have a large response, so it also waits while the memory for responses is full. */
const largeResponseElements = 2_000;
/** The fetch pool and the general pool each hold this many of the largest requests. */
const requestsPerPool = 1.5;
/** The maximum fetch wait while the fetch pool is busy. It equals the default `fetch.max.wait.ms`. */
const busyFetchWaitMs = 500;
const maxConcurrentListings = 8;
/**
 * Above this much producer state, describing all of it needs so much heap that a DescribeProducers request reserves the whole
 * listings pool and runs alone.
 */
const manyProducersBytes = 32 * 1024 * 1024;
const configsPerResource = 40;

/** The response size of these APIs depends on the broker's state, not on the request. */
const listingApis: ReadonlySet<number> = new Set([
  ApiKey.ConsumerGroupDescribe,
  ApiKey.DescribeAcls,
  ApiKey.DescribeClientQuotas,
  ApiKey.DescribeClients,
  ApiKey.DescribeDelegationToken,
  ApiKey.DescribeGroups,
  ApiKey.DescribeLogDirs,
  ApiKey.DescribeProducers,
  ApiKey.DescribeShareGroupOffsets,
  ApiKey.DescribeTopicPartitions,
  ApiKey.DescribeTransactions,
  ApiKey.DescribeUserScramCredentials,
  ApiKey.ListConfigResources,
  ApiKey.ListGroups,
  ApiKey.ListTransactions,
  ApiKey.ShareGroupDescribe,
  ApiKey.StreamsGroupDescribe,
]);

export class RequestAdmission {
  readonly #options: RequestAdmissionOptions;
  readonly #pools: Readonly<Record<PoolName, BackpressurePool>>;
  #clusterSize = { appliedIndex: -1, elements: 0 };

  constructor(options: RequestAdmissionOptions) {
    const { clock, scheduler } = options;
    this.#options = options;
    const poolOf = (what: string, requests: number): BackpressurePool => {
      const ledger = new Ledger({ amount: () => Math.ceil(requests * this.maxElements) });
      const description = `the memory for ${what} (in elements, in proportion to jackdaw.max.request.elements)`;
      return new BackpressurePool({ ledger, description, clock, scheduler });
    };
    this.#pools = {
      listings: poolOf('listings', 1),
      fetches: poolOf('fetch requests', requestsPerPool),
      others: poolOf('decoded requests', requestsPerPool),
    };
  }

  get maxElements(): number {
    return this.#options.limits.valueOf('requestElements');
  }

  /**
   * Caps a fetch's `maxWaitMs` while the fetch pool is too full to admit a request of the maximum size. Waiting fetches then
   * release their reservation sooner, and the consumer just fetches again.
   */
  limitFetchWait(maxWaitMs: number): number {
    const isBusy = this.#pools.fetches.used > (requestsPerPool - 1) * this.maxElements;
    return isBusy ? Math.min(maxWaitMs, busyFetchWaitMs) : maxWaitMs;
  }

  /** Returns what the request must reserve, or null if it is too small to count. */
  costOf(header: RequestHeader, body: unknown, decodedElements: number): RequestCost | null {
    const { apiKey } = header;
    const isListing = listingApis.has(apiKey) || (apiKey === ApiKey.OffsetFetch && wantsAllOffsets(body as OffsetFetchRequest));
    const implied = isListing ? this.#listingElements(apiKey) : this.#impliedElements(header, body);
    const elements = Math.min(this.maxElements, Math.max(decodedElements, implied));
    if (elements <= unreservedElements) return null;
    this.#options.limits.admits('requestElements', decodedElements);
    const isFetch = apiKey === ApiKey.Fetch || apiKey === ApiKey.ShareFetch;
    return { elements, pool: isListing ? 'listings' : isFetch ? 'fetches' : 'others' };
  }

  admit(connection: Connection, { elements, pool }: RequestCost): Admission {
    const { responseMemory } = this.#options;
    let onGranted: (() => void) | null = null;
    const reservation = this.#pools[pool].open(connection, () => onGranted?.());
    const isReserved = reservation.resize(elements);
    const isResponseBlocked = (): boolean => elements >= largeResponseElements && responseMemory.isFull;
    if (isReserved && !isResponseBlocked()) return { whenAdmitted: null, release: () => reservation.release() };
    const whenAdmitted = new Promise<boolean>((resolve) => {
      const onClosed = (): void => resolve(false);
      const start = (): void => {
        connection.removeCloseListener(onClosed);
        resolve(true);
      };
      onGranted = () => (isResponseBlocked() ? void responseMemory.whenAvailable(connection).then(start) : start());
      connection.addCloseListener(onClosed);
      if (isReserved) onGranted();
    });
    return { whenAdmitted, release: () => reservation.release() };
  }

  #listingElements(apiKey: number): number {
    const producerBytes = apiKey === ApiKey.DescribeProducers ? this.#options.limits.ledgerOf('producerState').used : 0;
    return producerBytes > manyProducersBytes ? this.maxElements : Math.floor(this.maxElements / maxConcurrentListings);
  }

  /** Elements that a request refers to without listing them. */
  #impliedElements({ apiKey, apiVersion }: RequestHeader, body: unknown): number {
    switch (apiKey) {
      case ApiKey.Fetch:
        return this.#options.fetchSessions.partitionCountOf((body as FetchRequest).sessionId);
      case ApiKey.ShareFetch:
        return this.#options.shareSessions.partitionCountOf(body as ShareFetchRequest);
      case ApiKey.Metadata:
        return this.#metadataElements(body as MetadataRequest, apiVersion);
      case ApiKey.DescribeConfigs:
        return (body as DescribeConfigsRequest).resources.length * configsPerResource;
      default:
        return 0;
    }
  }

  #metadataElements({ topics }: MetadataRequest, version: number): number {
    const image = this.#options.image();
    let elements = 0;
    // In version 0, an empty list means all topics.
    if (topics !== null && (version > 0 || topics.length > 0)) {
      for (const { name, topicId } of topics) {
        elements += 1 + ((image.topicsById.get(topicId) ?? image.topicByName(name ?? ''))?.partitions.size ?? 0);
      }
      return elements;
    }
    if (this.#clusterSize.appliedIndex !== image.appliedIndex) {
      for (const { partitions } of image.topicsById.values()) elements += 1 + partitions.size;
      this.#clusterSize = { appliedIndex: image.appliedIndex, elements };
    }
    return this.#clusterSize.elements;
  }
}

function wantsAllOffsets({ topics, groups }: OffsetFetchRequest): boolean {
  return groups.length === 0 ? topics === null : groups.some((group) => group.topics === null);
}
