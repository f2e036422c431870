/**
 * Changes a partition's manifest for one leader epoch, one change at a time.
 *
 * Every write is conditional on the version that it replaces. The first one stores this leader's epoch, which makes the writes of
 * earlier leaders fail, and a leader that finds a later epoch writes nothing (H2). After any failed write the manifest is read
 * again, because the write may have happened. If it arrives later still, either it or the next write fails its condition.
 */
import {
  claimManifest,
  decodeManifest,
  divergenceOf,
  encodeManifest,
  manifestKeyOf,
  parsePieceKey,
  tierEndOf,
  type LeaderLog,
  type Manifest,
} from '@jackdaw/tier';
import { TaskQueue } from '../time/task-queue.ts';
import { asBuffer, isStoreError, type TierStore } from './tier-store.ts';

export interface ManifestWriterOptions {
  readonly store: TierStore;
  readonly prefix: string;
  /** Aborted when the leader epoch ends. */
  readonly signal: AbortSignal;
  /** Runs a change when the broker has room for it. */
  readonly inTurn: (change: () => Promise<void>) => Promise<void>;
  readonly leaderLog: () => LeaderLog;
  readonly onChanged: (manifest: Manifest) => void;
  /** Called before a write that gives up the tiered records in [startOffset, endOffset). */
  readonly onDiverged: (startOffset: number, endOffset: number) => void;
}

export type ManifestChange = (manifest: Manifest, log: LeaderLog) => Manifest;

interface Version {
  readonly manifest: Manifest;
  readonly etag: string;
}

const maxManifestBytes = 16 * 1024 * 1024;
/** A conflict comes from an earlier leader, or from one of this leader's own writes that arrived late. */
const maxAttempts = 3;

export class ManifestWriter {
  readonly #options: ManifestWriterOptions;
  readonly #queue = new TaskQueue();
  #current: Manifest | null = null;
  /** The version that the store is believed to have. Null after a failed write. */
  #stored: Version | null = null;

  constructor(options: ManifestWriterOptions) {
    this.#options = options;
  }

  /** The last version that the store is known to have had in this epoch. Only this may justify a deletion (H1). */
  get current(): Manifest | null {
    return this.#current;
  }

  /** Applies an idempotent change, and first claims the manifest if necessary. If this rejects, the change may still happen. */
  update(change: ManifestChange): Promise<void> {
    return this.#queue.run(() => this.#options.inTurn(() => this.#updateWithRetries(change)));
  }

  /** Asks the store whether it still has this version, so that neither a later leader nor a late write has replaced it. */
  async isLatest(manifest: Manifest): Promise<boolean> {
    return (await this.#read())?.manifest.revision === manifest.revision;
  }

  async #updateWithRetries(change: ManifestChange): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#update(change);
      } catch (error) {
        if (!isStoreError(error, 'preconditionFailed') || attempt === maxAttempts) throw error;
      }
    }
  }

  async #update(change: ManifestChange): Promise<void> {
    const { store, prefix, signal, leaderLog, onChanged } = this.#options;
    signal.throwIfAborted();
    let version = this.#stored ?? (await this.#read());
    // After the epoch has ended, the log may be another leader's.
    signal.throwIfAborted();
    const log = leaderLog();
    const changed = change(this.#claim(version?.manifest ?? null, log), log);
    if (version === null || changed !== version.manifest) {
      const manifest = { ...changed, revision: changed.revision + 1 };
      const condition = version === null ? { ifAbsent: true } : { ifMatch: version.etag };
      this.#stored = null;
      const { etag } = await store.objects.put(manifestKeyOf(prefix), asBuffer(encodeManifest(manifest)), {
        ...condition,
        signal,
      });
      signal.throwIfAborted();
      version = { manifest, etag };
    }
    this.#stored = version;
    if (this.#current === version.manifest) return;
    this.#current = version.manifest;
    onChanged(version.manifest);
  }

  #claim(found: Manifest | null, log: LeaderLog): Manifest {
    if (found !== null && found.leaderEpoch > log.leaderEpoch) {
      throw new Error(`the manifest belongs to leader epoch ${found.leaderEpoch}, but this broker leads in ${log.leaderEpoch}`);
    }
    if (found !== null && found.leaderEpoch < log.leaderEpoch) {
      const divergence = divergenceOf(found, log);
      if (divergence !== null) this.#options.onDiverged(divergence, tierEndOf(found));
    }
    return claimManifest(found, log);
  }

  /** Resolves to null only if the partition has never had a manifest. A lost one must not be replaced by an empty one (H4). */
  async #read(): Promise<Version | null> {
    const { store, prefix, signal } = this.#options;
    const key = manifestKeyOf(prefix);
    const found = await store.find(key, { maxBytes: maxManifestBytes, signal });
    if (found !== null) {
      const manifest = decodeManifest(found.body);
      if (manifest.revision < (this.#current?.revision ?? 0)) throw new Error(`${key} was replaced by an older version`);
      return { manifest, etag: found.etag };
    }
    const { objects } = await store.objects.list(prefix, { maxKeys: 10, signal });
    const hasPieces = objects.some((object) => parsePieceKey(prefix, object.key) !== null);
    if (this.#current !== null || hasPieces) throw new Error(`${key} is missing, although the partition has tiered records`);
    return null;
  }
}
