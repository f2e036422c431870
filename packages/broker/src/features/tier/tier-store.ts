/**
 * The broker's connection to the object store, and the checks that must pass before the tier uses it.
 *
 * The store must enforce conditional writes, and must be the one that has the cluster's tier. The first broker to use a store
 * writes a random id into it, which the metadata then records. Without that check, a misspelled bucket, an unmounted disk or a
 * directory that the brokers do not share would look like an empty tier. Consumers would skip records, and uploads would be lost
 * (H1, H4).
 *
 * The store must not be ahead of the metadata either (H12). Each check compares its heartbeat and its restore points, even if the
 * backup is off. The partitions' leaders compare their manifests.
 */
import { errorMessageOf } from '@jackdaw/base';
import { supportsStoreRecords } from '@jackdaw/metadata';
import {
  errorName,
  ErrorCode,
  uuidBytes,
  uuidOf,
  type RecordManifestRequest,
  type UpdateTiersRequest,
  type UpdateTiersResponse,
} from '@jackdaw/protocol';
import { checkConditionalWrites, StoreError, type GetOptions, type ObjectStore } from '@jackdaw/store';
import { clusterPrefixOf, storeIdKeyOf, type TopicGeneration } from '@jackdaw/tier';
import { controllerApis } from '../../core/quorum/controller-apis.ts';
import { failAsStoreIsAhead, storeAheadProblem } from '../../core/quorum/store-ahead.ts';
import { withTimeout } from '../../runtime/rpc/pending-calls.ts';
import type { TierFault } from '../host/broker-feature.ts';
import { StoreHeartbeat, type StoredHeartbeat } from './store-heartbeat.ts';
import type { TieringBroker } from './tiering-broker.ts';

/** A check that takes longer is reported in the broker's health. */
const slowCheckMs = 5_000;
const controllerTimeoutMs = 10_000;
const maxStoreIdBytes = 1024;

class WrongStoreError extends Error {}

export class TierStore {
  readonly objects: ObjectStore;
  readonly #broker: TieringBroker;
  readonly #heartbeat: StoreHeartbeat;
  #hasConditionalWrites = false;
  /** The store id that the last completed check found in the store and matched with the metadata, or null. */
  #verifiedId: string | null = null;
  #failure: TierFault | null = null;
  #checking: { readonly startedMs: number; readonly done: Promise<boolean> } | null = null;

  constructor(objects: ObjectStore, broker: TieringBroker) {
    this.objects = objects;
    this.#broker = broker;
    this.#heartbeat = new StoreHeartbeat(broker, this);
  }

  /** The reason why the store is unusable or slow, or null. */
  get problem(): string | null {
    return storeAheadProblem(this.#broker.image()) ?? this.fault?.reason ?? null;
  }

  /** Like `problem`, but null if the store is ahead, which concerns the whole cluster. */
  get fault(): TierFault | null {
    if (this.#isAhead) return null;
    const waitedMs = this.#broker.clock.monotonicMs() - (this.#checking?.startedMs ?? Infinity);
    const slow = waitedMs > slowCheckMs ? `${this.objects.url} has not responded for ${Math.floor(waitedMs / 1_000)} s` : null;
    return this.#failure ?? (slow === null ? null : { cause: 'outage', reason: slow });
  }

  /**
   * Whether the store has been verified as this cluster's and may be used. It stays true during an outage, and becomes false if a
   * check finds another store id.
   */
  get isVerified(): boolean {
    return this.#verifiedId !== null;
  }

  /** Whether the tier may change the store, and delete local records because the store has them. */
  get isWritable(): boolean {
    return this.isVerified && !this.#isAhead;
  }

  /** Whether the tier may begin to delete objects. */
  get allowsDeletions(): boolean {
    return this.isWritable && this.#heartbeat.hasWaitedForOriginal;
  }

  get #isAhead(): boolean {
    return this.#broker.image().storeState.foreignObject !== null;
  }

  /**
   * Resets the verification if the store id in the metadata has changed. The cluster drops that id when it has no tiered objects
   * left.
   */
  onMetadata(): void {
    const { tiers } = this.#broker.image();
    if (tiers.isEmpty || this.#isAhead) this.#failure = null;
    if (tiers.storeId !== this.#verifiedId) this.#verifiedId = null;
  }

  /** Checks the store, or joins the check in progress. Resolves to whether it passed. */
  check(): Promise<boolean> {
    if (this.#isAhead) return Promise.resolve(false);
    this.#checking ??= { startedMs: this.#broker.clock.monotonicMs(), done: this.#runCheck() };
    return this.#checking.done;
  }

  /** Like `get`, but resolves to null if the object does not exist. */
  async find(key: string, options: GetOptions): Promise<{ body: Buffer; etag: string } | null> {
    try {
      return await this.objects.get(key, options);
    } catch (error) {
      if (isStoreError(error, 'notFound')) return null;
      throw error;
    }
  }

  /** Tells the controller that these generations have no objects left. */
  async reportPurged(purged: TopicGeneration[]): Promise<void> {
    if (this.#verifiedId !== null)
      await this.#updateTiers({ storeId: this.#verifiedId, purged, needsCommit: false, heartbeat: 0 });
  }

  async recordManifest(request: RecordManifestRequest): Promise<void> {
    const response = await this.#broker.controller.call(controllerApis.recordManifest, request, controllerTimeoutMs);
    if (response.errorCode === ErrorCode.NONE) return;
    throw new Error(`the controller rejected RecordManifest: ${response.errorMessage ?? errorName(response.errorCode)}`);
  }

  /** Resolves once the local image has every change that was committed before this call. */
  confirmMetadata(): Promise<void> {
    return this.#commit(this.#verifiedId, 0);
  }

  recordHeartbeat(heartbeat: number): Promise<void> {
    return this.#commit(this.#verifiedId, heartbeat);
  }

  async #commit(storeId: string | null, heartbeat: number): Promise<void> {
    const { timers, whenApplied } = this.#broker;
    const response = storeId === null ? null : await this.#updateTiers({ storeId, purged: [], needsCommit: true, heartbeat });
    if (response?.storeId !== storeId) throw new Error(`${this.objects.url} is no longer the cluster's store`);
    const timeoutError = (): Error => new Error('the metadata of this broker is behind');
    await withTimeout(whenApplied(response.metadataOffset), { timers, timeoutMs: controllerTimeoutMs, timeoutError });
  }

  async #runCheck(): Promise<boolean> {
    try {
      await this.#verify();
      this.#failure = null;
      return this.isWritable;
    } catch (error) {
      const reason = errorMessageOf(error);
      this.#failure = { cause: error instanceof WrongStoreError ? 'wrong_store' : 'outage', reason };
      this.#broker.warn({ reason }, 'the object store is unavailable');
      return false;
    } finally {
      this.#checking = null;
    }
  }

  async #verify(): Promise<void> {
    const { folder, nodeId, image, random } = this.#broker;
    if (!this.#hasConditionalWrites) {
      // Use a new key for each check, because a delayed write from an earlier check may still reach the store.
      const unique = uuidOf(random.bytes(uuidBytes));
      await checkConditionalWrites(this.objects, `${clusterPrefixOf(folder())}checks/${nodeId}-${unique}`);
      this.#hasConditionalWrites = true;
    }
    // Read the metadata before the store. An id is written to the store before it is recorded in the metadata, so in this order a
    // recorded id cannot be missed.
    let expected = image().tiers.storeId;
    let found = await this.#readId();
    if (expected === null) {
      found ??= await this.#createId();
      expected = (await this.#updateTiers({ storeId: found, purged: [], needsCommit: false, heartbeat: 0 })).storeId;
    }
    if (found !== null && found === expected) {
      const heartbeat = await this.#heartbeat.read();
      await this.#expectNotAhead(found, heartbeat);
      this.#verifiedId = found;
      return this.#heartbeat.onCheckPassed(heartbeat);
    }
    this.#verifiedId = null;
    if (expected === null) return;
    throw new WrongStoreError(
      `${this.objects.url} does not have this cluster's tier: ${storeIdKeyOf(folder())} should contain ${expected}, but ` +
        `${found === null ? 'is missing' : 'has another id'}. Give every broker the same jackdaw.store.url`,
    );
  }

  async #expectNotAhead(storeId: string, heartbeat: StoredHeartbeat | null): Promise<void> {
    const { image, controller, findPointAfter } = this.#broker;
    if (!supportsStoreRecords(image())) return;
    const { backupId, backupSequence } = image();
    const point = backupId === null || backupSequence === 0 ? null : await findPointAfter(this.objects, backupId, backupSequence);
    const newerKey = (): string | null => {
      const { storeState, backupSequence: recorded } = image();
      if (point !== null && !storeState.acceptsAnyPoint && point.sequence > recorded) return point.key;
      return heartbeat !== null && storeState.heartbeat > 0 && heartbeat.value > storeState.heartbeat ? heartbeat.key : null;
    };
    if (newerKey() === null) return;
    // Another broker of this cluster may have written the object, so compare again with current metadata.
    await this.#commit(storeId, 0);
    const key = newerKey();
    if (key !== null) await failAsStoreIsAhead(controller, `it has a newer ${key}`);
  }

  async #readId(): Promise<string | null> {
    const found = await this.find(storeIdKeyOf(this.#broker.folder()), { maxBytes: maxStoreIdBytes });
    return found?.body.toString().trim() ?? null;
  }

  async #createId(): Promise<string> {
    const { folder, random } = this.#broker;
    const id = uuidOf(random.bytes(uuidBytes));
    try {
      await this.objects.put(storeIdKeyOf(folder()), Buffer.from(`${id}\n`), { ifAbsent: true });
      return id;
    } catch (error) {
      const winner = isStoreError(error, 'preconditionFailed') ? await this.#readId() : null;
      if (winner === null) throw error;
      return winner;
    }
  }

  async #updateTiers(request: UpdateTiersRequest): Promise<UpdateTiersResponse> {
    const response = await this.#broker.controller.call(controllerApis.updateTiers, request, controllerTimeoutMs);
    if (response.errorCode === ErrorCode.NONE) return response;
    throw new Error(`the controller rejected UpdateTiers: ${response.errorMessage ?? errorName(response.errorCode)}`);
  }
}

export function isStoreError(error: unknown, kind: StoreError['kind']): boolean {
  return error instanceof StoreError && error.kind === kind;
}

/** Returns a Buffer over the same memory. */
export function asBuffer({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}
