/** What the tiered partitions of a broker share: the store, the cache, and the limits on their work and their manifests. */
import { FairSemaphore, noOwner, RatePacer, type Ledger } from '@jackdaw/base';
import type { ObjectStore } from '@jackdaw/store';
import type { Partition } from '../../core/replica/partition.ts';
import { withPermit } from '../../runtime/time/permits.ts';
import { PieceDownloads } from './piece-downloads.ts';
import { TierCounters } from './tier-metrics.ts';
import { TierStore } from './tier-store.ts';
import type { TieringBroker } from './tiering-broker.ts';

/** A partition's leader task, as its shared resources see it. */
export interface TierClient {
  retry(): void;
}

/** Estimated memory of one piece in a manifest. */
const bytesPerPiece = 200;
/** The part of the memory for responses that downloads from the store may use. */
const cacheShare = 1 / 4;
/** Keeps a manifest within the size that its readers accept. */
const maxPiecesPerPartition = 100_000;
const maxUploads = 4;
const maxManifestWrites = 8;
const maxDeletions = 4;

export class TierResources {
  readonly broker: TieringBroker;
  readonly store: TierStore;
  readonly counters: TierCounters;
  readonly downloads: PieceDownloads;
  readonly uploadPacer: RatePacer;
  readonly #manifests: Ledger;
  /** Each kind of work has its own limit, so that slow uploads do not hold up a new leader or DeleteRecords. */
  readonly #turns = {
    upload: new FairSemaphore(maxUploads),
    manifest: new FairSemaphore(maxManifestWrites),
    delete: new FairSemaphore(maxDeletions),
    sweep: new FairSemaphore(1),
  };
  readonly #pieceCounts = new Map<TierClient, number>();
  readonly #retries = new Set<TierClient>();

  constructor(broker: TieringBroker, objects: ObjectStore) {
    this.broker = broker;
    this.store = new TierStore(objects, broker);
    this.counters = new TierCounters();
    const cacheBytes = Math.floor(broker.limits.valueOf('responseMemory') * cacheShare);
    this.downloads = new PieceDownloads(broker, this.store, this.counters, cacheBytes);
    this.uploadPacer = new RatePacer(broker.clock, () => broker.view.number('remote.log.manager.copy.max.bytes.per.second'));
    this.#manifests = broker.limits.ledgerOf('tierManifests');
  }

  /** Runs `work` under the broker's concurrency limit for this kind of work. Waiting topics are served round-robin. */
  inTurn<T>(kind: 'upload' | 'manifest' | 'delete' | 'sweep', replica: Partition, work: () => Promise<T>): Promise<T> {
    return withPermit(this.#turns[kind], { owner: replica.topicId, amount: 1 }, work);
  }

  /** Has the client's `retry` called soon, once the store has passed its check. */
  retryLater(client: TierClient): void {
    this.#retries.add(client);
  }

  takeRetries(): TierClient[] {
    const clients = [...this.#retries];
    this.#retries.clear();
    return clients;
  }

  onPieceCount(client: TierClient, count: number): void {
    this.#manifests.add(noOwner, (count - (this.#pieceCounts.get(client) ?? 0)) * bytesPerPiece);
    this.#pieceCounts.set(client, count);
  }

  /**
   * Throws if the partition's manifest may not get another piece. When the broker's memory for manifests is full, only partitions
   * with fewer pieces than the average may.
   */
  expectRoomForPiece(client: TierClient): void {
    const count = this.#pieceCounts.get(client) ?? 0;
    const remedy = 'lower retention.ms or retention.bytes, or raise segment.bytes and segment.ms';
    if (count >= maxPiecesPerPartition) throw new Error(`it has ${count} pieces, which is the limit; ${remedy}`);
    const { free, capacity } = this.#manifests;
    if (free > 0 || count * bytesPerPiece < capacity / this.#pieceCounts.size) return;
    throw new Error(`this broker has too many pieces; add brokers, ${remedy}. ${this.broker.limits.explain('tierManifests')}`);
  }

  forget(client: TierClient): void {
    this.onPieceCount(client, 0);
    this.#pieceCounts.delete(client);
    this.#retries.delete(client);
  }
}
