/**
 * A bounded cache of downloads from the object store. Its memory counts toward the broker's memory for responses.
 *
 * A download belongs to the cache, not to the fetch that asked for it, and is not evicted until it has been read once or has been
 * idle for `protectedMs`. A consumer therefore makes progress however short its fetch timeout is, and however many partitions
 * compete. Part of the cache is reserved for users who have no unread downloads in it, and read-ahead never evicts an entry that
 * is in use.
 */
import type { Clock, RatePacer, Timers } from '@jackdaw/base';
import { TierFormatError } from '@jackdaw/tier';
import type { ResponseMemory } from '../../core/net/response-memory.ts';
import { unavailable, type RemoteDelay } from '../../core/replica/remote-log.ts';
import { isStoreError } from './tier-store.ts';
import { WakeUp } from './wake-up.ts';

export interface DownloadCacheOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly memory: Pick<ResponseMemory, 'overdraw' | 'release'>;
  readonly pacer: Pick<RatePacer, 'tryStart'>;
  readonly maxBytes: number;
}

export interface Download<T> {
  /** The keys under which the result is found. None may be in the cache. */
  readonly keys: readonly string[];
  readonly sizeBytes: number;
  readonly owner: string;
  readonly isReadAhead: boolean;
  readonly run: () => Promise<T>;
  /** Called when the result leaves the cache. */
  readonly dispose?: (value: T) => void;
}

export interface Cached<T> {
  readonly kind: 'cached';
  readonly value: T;
}

interface Entry<T> {
  readonly keys: readonly string[];
  readonly countedBytes: number;
  readonly owner: string;
  readonly wakeUp: WakeUp;
  readonly dispose: Download<T>['dispose'];
  /** `consumed` means that a reader has reached the end, and is unlikely to return. */
  use: 'unread' | 'reading' | 'consumed';
  /** Null during the download. */
  outcome: Cached<T> | RemoteDelay | null;
  usedAtMs: number;
}

const maxDownloads = 16;
/** The most entries in the cache. To enforce it, each entry is charged at least the cache size divided by this number. */
const maxEntries = 256;
/**
 * How much of the cache, and of the concurrent downloads, may be filled on behalf of a user who already has unread entries.
 * `readAheadShare` is the same limit for read-ahead.
 */
const busyUserShare = 0.75;
const readAheadShare = 0.6;
/** An entry that has not been read for this long may be evicted, even if it is unread or partly read. */
const protectedMs = 5_000;
const expiryMs = 60_000;
/** How long a failure is remembered, which is the backoff before the download is repeated. */
const failureMs = 1_000;

export class DownloadCache<T> {
  readonly #options: DownloadCacheOptions;
  readonly #byKey = new Map<string, Entry<T>>();
  /** The least recently used entry comes first. */
  readonly #entries = new Set<Entry<T>>();
  readonly #room: WakeUp;
  #usedBytes = 0;
  #downloads = 0;

  constructor(options: DownloadCacheOptions) {
    this.#options = options;
    this.#room = new WakeUp(options.timers);
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  has(key: string): boolean {
    return this.#entryOf(key) !== undefined;
  }

  /** Returns a finished download without counting as a use. */
  peek(key: string): T | null {
    const outcome = this.#byKey.get(key)?.outcome;
    return outcome?.kind === 'cached' ? outcome.value : null;
  }

  /** Returns null if no download has been started for the key. */
  get(key: string): Cached<T> | RemoteDelay | null {
    const entry = this.#entryOf(key);
    if (entry === undefined) return null;
    if (entry.outcome?.kind !== 'cached') return entry.outcome ?? entry.wakeUp.pending();
    entry.usedAtMs = this.#options.clock.monotonicMs();
    this.#entries.delete(entry);
    this.#entries.add(entry);
    return entry.outcome;
  }

  /** Call this once a reader has taken something from the entry. */
  onRead(key: string, isConsumed: boolean): void {
    const entry = this.#byKey.get(key);
    if (entry === undefined) return;
    if (entry.use === 'unread') this.#room.notify();
    entry.use = isConsumed ? 'consumed' : 'reading';
  }

  /** Starts a download for a waiting reader, if there is room. Either way, the reader has to ask again. */
  request(download: Download<T>): RemoteDelay {
    return (this.#start(download)?.wakeUp ?? this.#room).pending();
  }

  /** Returns false if there is no room. */
  readAhead(download: Download<T>): boolean {
    return this.#start(download) !== null;
  }

  /** Releases the memory of entries that are no longer read. Call it periodically. */
  expire(): void {
    const nowMs = this.#options.clock.monotonicMs();
    for (const entry of this.#entries) if (entry.outcome !== null && nowMs - entry.usedAtMs > expiryMs) this.#remove(entry);
  }

  #entryOf(key: string): Entry<T> | undefined {
    const entry = this.#byKey.get(key);
    if (entry === undefined || !this.#isStaleFailure(entry, this.#options.clock.monotonicMs())) return entry;
    this.#remove(entry);
    return undefined;
  }

  #isStaleFailure({ outcome, usedAtMs }: Entry<T>, nowMs: number): boolean {
    return outcome !== null && outcome.kind !== 'cached' && nowMs - usedAtMs > failureMs;
  }

  #start(download: Download<T>): Entry<T> | null {
    const { clock, timers, memory, pacer, maxBytes } = this.#options;
    // Charge at most the cache's size, so that a larger batch can still be cached, as the only entry.
    const countedBytes = Math.min(maxBytes, Math.max(download.sizeBytes, Math.ceil(maxBytes / maxEntries)));
    const victims = this.#downloads < maxDownloads ? this.#victimsFor(download, countedBytes) : null;
    if (victims === null || !pacer.tryStart(download.sizeBytes)) return null;
    for (const victim of victims) this.#remove(victim);
    const { keys, owner, dispose } = download;
    const wakeUp = new WakeUp(timers);
    const entry: Entry<T> = {
      keys,
      countedBytes,
      owner,
      wakeUp,
      dispose,
      use: 'unread',
      outcome: null,
      usedAtMs: clock.monotonicMs(),
    };
    for (const key of keys) this.#byKey.set(key, entry);
    this.#entries.add(entry);
    this.#usedBytes += countedBytes;
    memory.overdraw(countedBytes);
    void this.#download(entry, download);
    return entry;
  }

  /** Returns the entries to evict for a download, or null if it has to wait. */
  #victimsFor({ owner, isReadAhead }: Download<T>, bytes: number): Entry<T>[] | null {
    const { clock, maxBytes } = this.#options;
    const nowMs = clock.monotonicMs();
    const spare: Entry<T>[] = [];
    const inUse: Entry<T>[] = [];
    let keptBytes = 0;
    let isOwnerBusy = false;
    for (const entry of this.#entries) {
      const isIdle = entry.outcome !== null && (nowMs - entry.usedAtMs > protectedMs || this.#isStaleFailure(entry, nowMs));
      if (isIdle || entry.use === 'consumed') spare.push(entry);
      else if (entry.use === 'reading' && !isReadAhead) inUse.push(entry);
      else {
        keptBytes += entry.countedBytes;
        isOwnerBusy ||= entry.owner === owner;
      }
    }
    const share = isReadAhead ? readAheadShare : isOwnerBusy ? busyUserShare : 1;
    if (keptBytes + bytes > maxBytes * share || this.#downloads >= maxDownloads * share) return null;
    let excessBytes = this.#usedBytes + bytes - maxBytes;
    const victims: Entry<T>[] = [];
    for (const entry of [...spare, ...inUse]) {
      if (excessBytes <= 0) break;
      excessBytes -= entry.countedBytes;
      victims.push(entry);
    }
    return victims;
  }

  async #download(entry: Entry<T>, { run }: Download<T>): Promise<void> {
    this.#downloads++;
    try {
      entry.outcome = { kind: 'cached', value: await run() };
    } catch (error) {
      const isLost = error instanceof TierFormatError || isStoreError(error, 'notFound');
      entry.outcome = isLost ? { kind: 'corrupt' } : unavailable;
    }
    this.#downloads--;
    entry.usedAtMs = this.#options.clock.monotonicMs();
    entry.wakeUp.notify();
    this.#room.notify();
  }

  #remove(entry: Entry<T>): void {
    for (const key of entry.keys) this.#byKey.delete(key);
    this.#entries.delete(entry);
    if (entry.outcome?.kind === 'cached') entry.dispose?.(entry.outcome.value);
    this.#usedBytes -= entry.countedBytes;
    this.#options.memory.release(entry.countedBytes);
  }
}
