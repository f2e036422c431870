/**
 * Compares the object store with the replicas after every event. Records that any replica has removed from its disk must be in an
 * uploaded object (a piece) that exists and is listed in the manifest, unless a client has deleted them (H1). Each manifest must
 * be a valid successor of the previous one (H2).
 */
import { maxOf } from '@jackdaw/base';
import { decodeManifest, manifestKeyOf, partitionPrefixOf, pieceKeyOf, type Manifest } from '@jackdaw/tier';
import { CheckFailure } from '../checks/check.ts';
import { topic, type PartitionRecord } from './tier-applications.ts';
import type { TierStage } from './tier-stage.ts';

export class TierSafety {
  readonly #stage: TierStage;
  readonly #record: PartitionRecord;
  #prefix: string | null = null;
  #manifest: Manifest | null = null;
  #manifestBytes: Uint8Array | null = null;
  /** The highest local log start offset that any replica has had. */
  #localStartOffset = 0;
  #checkedCalls = 0;

  constructor(stage: TierStage, record: PartitionRecord) {
    this.#stage = stage;
    this.#record = record;
  }

  /**
   * Checks the partition's manifest and uploaded objects against what the replicas have removed from disk. Throws CheckFailure.
   */
  check(): void {
    const { nodes, store } = this.#stage;
    const starts = nodes.map(
      ({ services }) => services?.replicas.get(topic, this.#record.partition)?.bounds.localLogStartOffset ?? 0,
    );
    const localStartOffset = maxOf(starts, this.#localStartOffset);
    if (localStartOffset === this.#localStartOffset && store.calls === this.#checkedCalls) return;
    this.#localStartOffset = localStartOffset;
    this.#checkedCalls = store.calls;
    this.#prefix ??= this.#findPrefix();
    if (this.#prefix === null) return;
    this.#checkSuccession(this.#prefix);
    this.#checkCoverage(this.#prefix);
  }

  #findPrefix(): string | null {
    for (const { services } of this.#stage.nodes) {
      const topicId = services?.image().topicIdsByName.get(topic) ?? '';
      const generation = services?.image().tiers.active.get(topicId);
      if (services === null || generation === undefined) continue;
      return partitionPrefixOf(services.clusterId(), { topicId, generation }, this.#record.partition);
    }
    return null;
  }

  #checkSuccession(prefix: string): void {
    const bytes = this.#stage.world.store.peek(manifestKeyOf(prefix));
    if (bytes === null || bytes === this.#manifestBytes) return;
    const [before, after] = [this.#manifest, decodeManifest(bytes)];
    [this.#manifest, this.#manifestBytes] = [after, bytes];
    if (before === null || (after.leaderEpoch >= before.leaderEpoch && after.revision === before.revision + 1)) return;
    const describe = ({ revision, leaderEpoch }: Manifest): string => `revision ${revision} of epoch ${leaderEpoch}`;
    throw new CheckFailure('ManifestIsFenced', `${prefix}: ${describe(after)} replaces ${describe(before)}`);
  }

  #checkCoverage(prefix: string): void {
    const { startOffset = 0, pieces = [] } = this.#manifest ?? {};
    if (startOffset > this.#record.deletableBelow)
      throw new CheckFailure('RecordIsSomewhere', `${prefix} starts at ${startOffset}`);
    let coveredEnd = startOffset;
    for (const piece of pieces) {
      const key = pieceKeyOf(prefix, piece);
      if (this.#stage.world.store.peek(key) === null) throw new CheckFailure('RecordIsSomewhere', `${key} is named, but missing`);
      if (piece.baseOffset <= coveredEnd) coveredEnd = piece.endOffset;
    }
    if (coveredEnd >= this.#localStartOffset) return;
    const gap = `the store has the records up to ${coveredEnd}, but a disk starts at ${this.#localStartOffset}`;
    throw new CheckFailure('RecordIsSomewhere', `${prefix}: ${gap}`);
  }
}
