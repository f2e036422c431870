/**
 * A number in the store that a running cluster keeps raising, so that a copy of the cluster is recognized even if the original
 * writes nothing else (H12). The metadata gets each number before the store does.
 *
 * A broker that has just started may belong to a copy that was made since the last heartbeat. It therefore neither raises the
 * number nor deletes objects until a running original has had the time to raise it.
 */
import { errorMessageOf, rethrowIfAssertion } from '@jackdaw/base';
import { supportsStoreRecords } from '@jackdaw/metadata';
import { StoreError, type GetOptions, type ObjectStore } from '@jackdaw/store';
import { heartbeatKeyOf } from '@jackdaw/tier';
import type { TieringBroker } from './tiering-broker.ts';

export interface HeartbeatStore {
  readonly objects: ObjectStore;
  readonly isWritable: boolean;
  find(key: string, options: GetOptions): Promise<{ body: Buffer; etag: string } | null>;
  /** Resolves once the controller has responded, and the local image has what it committed. */
  recordHeartbeat(heartbeat: number): Promise<void>;
}

export interface StoredHeartbeat {
  readonly key: string;
  /** 0 if the object is corrupt. */
  readonly value: number;
  readonly etag: string;
}

const minIntervalMs = 500;
/** With several brokers, up to two intervals pass between heartbeats. */
const startupIntervals = 3;
const maxObjectBytes = 1024;

export class StoreHeartbeat {
  readonly #broker: TieringBroker;
  readonly #store: HeartbeatStore;
  #firstCheckMs: number | null = null;
  #lastCheckMs = 0;
  /** The latest heartbeat that this broker knows, and the monotonic time at which it first saw or began to write it. */
  #latest = { value: 0, sinceMs: -Infinity };
  #isWriting = false;

  constructor(broker: TieringBroker, store: HeartbeatStore) {
    this.#broker = broker;
    this.#store = store;
  }

  /** Whether the store has passed a check so long after the first one that a running original would have been noticed. */
  get hasWaitedForOriginal(): boolean {
    if (!supportsStoreRecords(this.#broker.image())) return true;
    return this.#firstCheckMs !== null && this.#lastCheckMs - this.#firstCheckMs >= startupIntervals * this.#intervalMs;
  }

  get #intervalMs(): number {
    return Math.max(minIntervalMs, this.#broker.view.number('remote.log.manager.task.interval.ms'));
  }

  /** Resolves to null if the store has no heartbeat of this cluster. */
  async read(): Promise<StoredHeartbeat | null> {
    const { heartbeatId } = this.#broker.image().storeState;
    if (heartbeatId === '') return null;
    const key = heartbeatKeyOf(this.#broker.folder(), heartbeatId);
    const found = await this.#store.find(key, { maxBytes: maxObjectBytes });
    if (found === null) return null;
    const value = Number(found.body.toString());
    return { key, value: Number.isSafeInteger(value) ? value : 0, etag: found.etag };
  }

  /** Raises the heartbeat in the background if no broker has done so for an interval. `found` must not be ahead. */
  onCheckPassed(found: StoredHeartbeat | null): void {
    const { clock, image, warn } = this.#broker;
    const nowMs = clock.monotonicMs();
    this.#firstCheckMs ??= nowMs;
    this.#lastCheckMs = nowMs;
    if (this.#isWriting || !this.#store.isWritable || !supportsStoreRecords(image())) return;
    const foundValue = found?.value ?? 0;
    if (foundValue > this.#latest.value) this.#latest = { value: foundValue, sinceMs: nowMs };
    const { heartbeat } = image().storeState;
    const isDue = heartbeat === 0 || (this.hasWaitedForOriginal && nowMs - this.#latest.sinceMs >= this.#intervalMs);
    if (!isDue) return;
    this.#latest = { value: Math.max(foundValue + 1, heartbeat), sinceMs: nowMs };
    this.#isWriting = true;
    // A failure does not fail the check, because a full store must still allow deletions.
    void this.#write(this.#latest.value, found)
      .catch((error: unknown) => {
        rethrowIfAssertion(error);
        const hasLostRace = error instanceof StoreError && error.kind === 'preconditionFailed';
        if (!hasLostRace) warn({ reason: errorMessageOf(error) }, 'tiered storage cannot write its heartbeat');
      })
      .finally(() => (this.#isWriting = false));
  }

  async #write(value: number, found: StoredHeartbeat | null): Promise<void> {
    const { image, folder } = this.#broker;
    await this.#store.recordHeartbeat(value);
    const { heartbeatId, heartbeat } = image().storeState;
    if (heartbeat < value || !this.#store.isWritable) return;
    const condition = found === null ? { ifAbsent: true } : { ifMatch: found.etag };
    await this.#store.objects.put(heartbeatKeyOf(folder(), heartbeatId), Buffer.from(`${value}\n`), condition);
  }
}
