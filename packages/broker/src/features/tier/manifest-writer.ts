/**
 * Writes a partition's manifest (its list of tiered objects) on behalf of one leader epoch, one change at a time.
 *
 * Every write is conditional on the version that it replaces. The first write stores this leader's epoch, which makes the writes
 * of earlier leaders fail, and a leader that finds a later epoch writes nothing (H2). After any failed write the manifest is read
 * again, because the write may have succeeded. If that write reaches the store even later, either it or the next write fails its
 * condition.
 *
 * The metadata gets each revision before the store does, and the manifest's offsets afterwards (H12). A leader builds neither on
 * a manifest that is ahead of the metadata, nor on one that lacks records which have left the disk. Both wait for an operator.
 *
 * A manifest is ahead only if, after it was read, the quorum confirms that the leader's own epoch is still current. A successor
 * then cannot have written that version, and if one writes afterwards, this leader's conditional write fails. Below
 * `jackdaw.version` 8, the metadata records nothing, and the leader takes such a manifest over.
 */
import { anyRevision, type ManifestMark } from '@jackdaw/metadata';
import { crc32c } from '@jackdaw/protocol';
import {
  claimManifest,
  decodeManifest,
  encodeManifest,
  manifestKeyOf,
  parsePieceKey,
  rewindManifest,
  tierEndOf,
  withStart,
  type LeaderLog,
  type Manifest,
} from '@jackdaw/tier';
import { describeLaterGeneration } from '../../core/quorum/generation.ts';
import { TaskQueue } from '../../runtime/time/task-queue.ts';
import { findDivergence, type ComparedTiers } from './find-divergence.ts';
import { findStoredPieces } from './stored-pieces.ts';
import { asBuffer, isStoreError } from './tier-store.ts';

type Recorded = Omit<ManifestMark, 'leaderEpoch'>;

/** The metadata's record of one partition's manifest. */
export interface ManifestRegistry {
  /** False below `jackdaw.version` 8. */
  isEnabled(): boolean;
  mark(): ManifestMark | null;
  /** Resolves once the metadata has committed the change. Rejects if the leader epoch has ended. */
  record(recorded: Recorded): Promise<void>;
  /** Stops the cluster's writes to the store, and rejects. */
  failAsAhead(): Promise<never>;
}

/** The signal is aborted when the leader epoch ends. */
export interface ManifestWriterOptions extends ComparedTiers {
  /** Runs a manifest change under the broker-wide limit on concurrent changes. */
  readonly inTurn: (change: () => Promise<void>) => Promise<void>;
  readonly leaderLog: () => LeaderLog;
  /** Asks the quorum whether the leader epoch is still the partition's latest. */
  readonly isStillLeader: () => Promise<boolean>;
  readonly registry: ManifestRegistry;
  readonly onChanged: (manifest: Manifest) => void;
  /** Called before a write that gives up the tiered records in [startOffset, endOffset). */
  readonly onDiverged: (startOffset: number, endOffset: number) => void;
}

export type ManifestChange = (manifest: Manifest, log: LeaderLog) => Manifest;

interface Version {
  readonly manifest: Manifest;
  readonly etag: string;
  readonly crc: number;
}

const maxManifestBytes = 16 * 1024 * 1024;
/**
 * How often a manifest write is attempted if its condition fails. Such a conflict comes from an earlier leader's write, or from
 * one of this leader's own that arrived late.
 */
const maxAttempts = 3;
/** The number of failed writes that a leader still recognizes as its own if they arrive late. */
const maxUnconfirmedWrites = 1_000;

export class ManifestWriter {
  readonly #options: ManifestWriterOptions;
  readonly #queue = new TaskQueue();
  #current: Manifest | null = null;
  /** The version that the store is believed to have. Null after a failed write. */
  #stored: Version | null = null;
  /**
   * The CRC of the last manifest from this leader that the store is known to have had. `#unconfirmedCrcs` has the CRCs of the
   * writes since, whose outcome is unknown.
   */
  #confirmedCrc: number | null = null;
  #unconfirmedCrcs: readonly number[] = [];
  #isLost = false;
  #incomplete: Manifest | null = null;
  /** What this leader last recorded in the metadata. */
  #recorded: Recorded | null = null;

  constructor(options: ManifestWriterOptions) {
    this.#options = options;
  }

  /**
   * The last manifest that the store is known to have had in this leader epoch. Records may be deleted only on the basis of this
   * version (H1).
   */
  get current(): Manifest | null {
    return this.#current;
  }

  /**
   * What is left of a manifest that lacks records which the metadata knows to be tiered. It serves reads, and stays unchanged in
   * the store, so that an operator can still put the complete one in its place.
   */
  get incomplete(): Manifest | null {
    return this.#incomplete;
  }

  /** Whether the metadata could record the manifest but has not, as after the level was raised. Any update records it. */
  get isUnrecorded(): boolean {
    return this.#recorded === null && this.#options.registry.isEnabled();
  }

  /** Whether the last completed read found the manifest missing or corrupt. */
  get isLost(): boolean {
    return this.#isLost;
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
    const { store, prefix, signal, leaderLog, registry, onChanged } = this.#options;
    signal.throwIfAborted();
    let version = this.#stored ?? (await this.#read());
    // Check again after the read. If the leader epoch has ended meanwhile, the local log may already hold another leader's
    // records.
    signal.throwIfAborted();
    const claimed =
      version !== null && this.#recognize(version) ? version.manifest : await this.#claim(version?.manifest ?? null, change);
    signal.throwIfAborted();
    const changed = change(claimed, leaderLog());
    if (version === null || changed !== version.manifest) {
      // Do not reuse the revisions that the store has lost, or the manifest would seem to be ahead if it were put back.
      const manifest = { ...changed, revision: Math.max(changed.revision + 1, registry.mark()?.revision ?? 0) };
      // The write may fail, so the recorded offsets must hold for both the old and the new version.
      const { startOffset = 0, endOffset = 0 } = this.#recorded ?? registry.mark() ?? {};
      await this.#record({
        revision: manifest.revision,
        startOffset: Math.min(startOffset, manifest.startOffset),
        endOffset: Math.min(endOffset, tierEndOf(manifest)),
      });
      const bytes = asBuffer(encodeManifest(manifest));
      const crc = crc32c(bytes);
      const condition = version === null ? { ifAbsent: true } : { ifMatch: version.etag };
      this.#stored = null;
      this.#unconfirmedCrcs = [...this.#unconfirmedCrcs, crc].slice(-maxUnconfirmedWrites);
      const { etag } = await store.objects.put(manifestKeyOf(prefix), bytes, { ...condition, signal });
      signal.throwIfAborted();
      version = { manifest, etag, crc };
      this.#recognize(version);
    }
    this.#stored = version;
    const { manifest } = version;
    await this.#record({ revision: manifest.revision, startOffset: manifest.startOffset, endOffset: tierEndOf(manifest) });
    if (this.#current === manifest) return;
    this.#current = manifest;
    this.#incomplete = null;
    onChanged(manifest);
  }

  async #record(next: Recorded): Promise<void> {
    const { registry, signal } = this.#options;
    const last = this.#recorded;
    const isSame =
      last !== null &&
      next.revision === last.revision &&
      next.startOffset === last.startOffset &&
      next.endOffset === last.endOffset;
    if (isSame || !registry.isEnabled()) return;
    await registry.record(next);
    signal.throwIfAborted();
    this.#recorded = next;
  }

  /**
   * Returns whether a manifest version read from the store was written by this leader. If it was an unconfirmed write, the other
   * unconfirmed writes are forgotten, because their conditions can no longer be met.
   */
  #recognize({ crc }: Version): boolean {
    if (crc === this.#confirmedCrc) return true;
    if (!this.#unconfirmedCrcs.includes(crc)) return false;
    this.#confirmedCrc = crc;
    this.#unconfirmedCrcs = [];
    return true;
  }

  async #claim(stored: Manifest | null, change: ManifestChange): Promise<Manifest> {
    const { leaderLog, registry, onDiverged } = this.#options;
    const log = leaderLog();
    if (stored !== null) await this.#expectClaimable(stored, log);
    const found = stored && (await this.#withoutUnknownDeletions(stored, log));
    this.#expectComplete(found, log, change);
    if (found === null) return claimManifest(null, log, null);
    const divergence = await findDivergence(this.#options, found, log);
    const lostEndOffset = found.pieces.at(-1)?.endOffset ?? 0;
    if (divergence !== null && divergence < lostEndOffset) onDiverged(divergence, lostEndOffset);
    // An older version of the manifest may predate a deletion, whose records must not count as lost.
    const deletedEndOffset = Math.min(registry.mark()?.startOffset ?? 0, log.localStartOffset);
    return withStart(claimManifest(found, log, divergence), deletedEndOffset, log);
  }

  /**
   * A deletion takes effect only once the metadata has it. Any other was made by a copy of the cluster, has been rolled back, or
   * was interrupted before a client saw it. Its records are kept if the store still has them, and are otherwise a gap.
   */
  async #withoutUnknownDeletions(found: Manifest, { localStartOffset, nowMs }: LeaderLog): Promise<Manifest> {
    const mark = this.#options.registry.mark();
    if (mark === null) return found;
    const hasOffsets = mark.endOffset > 0;
    if (mark.revision !== anyRevision && !(hasOffsets && found.startOffset > mark.startOffset)) return found;
    const startOffset = Math.min(found.startOffset, hasOffsets ? mark.startOffset : localStartOffset);
    return rewindManifest(found, { startOffset, localStartOffset, stored: await findStoredPieces(this.#options, found), nowMs });
  }

  /** Throws if the manifest lacks records that were tiered and have left the disk, unless `change` deletes them. */
  #expectComplete(found: Manifest | null, log: LeaderLog, change: ManifestChange): void {
    const mark = this.#options.registry.mark();
    if (mark === null) return;
    const left = withStart(found ?? claimManifest(null, { ...log, localStartOffset: 0 }, null), mark.startOffset, log);
    const neededEndOffset = Math.min(mark.endOffset, log.localStartOffset);
    if (tierEndOf(left) >= neededEndOffset) return;
    this.#incomplete = left;
    if (change(left, log).startOffset >= neededEndOffset) return;
    throw new Error(`${manifestKeyOf(this.#options.prefix)} is ${found === null ? 'missing' : 'an older version'}`);
  }

  async #expectClaimable(found: Manifest, { quorumGeneration, leaderEpoch }: LeaderLog): Promise<void> {
    if (found.quorumGeneration > quorumGeneration) {
      throw new Error(describeLaterGeneration('the manifest', found.quorumGeneration, quorumGeneration));
    }
    const { registry, isStillLeader } = this.#options;
    const isAhead = (): boolean => {
      if (!registry.isEnabled()) return false;
      if (this.#confirmedCrc !== null) return true;
      const mark = registry.mark();
      return mark === null ? found.leaderEpoch >= leaderEpoch : mark.revision !== anyRevision && found.revision > mark.revision;
    };
    if ((found.leaderEpoch > leaderEpoch || isAhead()) && !(await isStillLeader())) {
      throw new Error(`the manifest belongs to leader epoch ${found.leaderEpoch}, but this broker leads in ${leaderEpoch}`);
    }
    // Ask again, because the local metadata has caught up meanwhile.
    if (isAhead()) await registry.failAsAhead();
    // Claim the manifest only once per epoch. If it was replaced after this leader's claim, a second copy of the cluster is using
    // the store. Two copies that kept reclaiming it would each delete the other's records.
    if (this.#confirmedCrc === null) return;
    throw new Error('another copy of this cluster has changed the manifest; stop that copy, and then restart this broker');
  }

  /**
   * A lost manifest must not be replaced by an empty one (H4). So this resolves to null only if the partition has never had one,
   * or if the metadata tells what it had.
   */
  async #read(): Promise<Version | null> {
    const { store, prefix, signal, registry } = this.#options;
    const key = manifestKeyOf(prefix);
    const found = await store.find(key, { maxBytes: maxManifestBytes, signal });
    if (found !== null) {
      const manifest = this.#decode(found.body);
      if (manifest.revision < (this.#current?.revision ?? 0)) throw new Error(`${key} was replaced by an older version`);
      return { manifest, etag: found.etag, crc: crc32c(found.body) };
    }
    const { objects } = await store.objects.list(prefix, { maxKeys: 10, signal });
    const hasPieces = objects.some((object) => parsePieceKey(prefix, object.key) !== null);
    this.#isLost = this.#current !== null || (hasPieces && registry.mark() === null);
    if (this.#isLost) throw new Error(`${key} is missing, although the partition has tiered records`);
    return null;
  }

  #decode(bytes: Buffer): Manifest {
    try {
      const manifest = decodeManifest(bytes);
      this.#isLost = false;
      return manifest;
    } catch (error) {
      this.#isLost = true;
      throw error;
    }
  }
}
