/**
 * Copies the committed offsets of consumer groups. Rounds run sequentially, so that a slow round cannot overwrite newer
 * offsets.
 */
import { errorMessageOf, grouped } from '@jackdaw/base';
import { fetchOffsets, isRetriable, listGroups, TimeoutError, type Cluster } from '@jackdaw/client';
import type { MirrorDefinition } from './definition.ts';
import type { MirrorHost } from './host.ts';
import { isSelected } from './names.ts';
import type { LocalOffset, TargetCluster } from './target.ts';

/** Unchanged offsets are recommitted at this interval, because the offsets of an empty group would otherwise expire. */
const repeatMs = 3_600_000;

/** A round is abandoned after this many groups fail with retriable errors, since the source is probably down. */
const maxFailures = 3;

interface CopyOptions {
  readonly mirror: string;
  /** Maps each source topic to the local topics that mirror it. */
  readonly names: ReadonlyMap<string, readonly string[]>;
  readonly isLast: boolean;
}

interface Committed {
  readonly text: string;
  readonly atMs: number;
}

export class OffsetCopier {
  readonly #host: MirrorHost;
  readonly #target: TargetCluster;
  /** The offsets last committed for each group, used to skip unchanged commits. */
  readonly #committed = new Map<string, Committed>();
  #round: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor({ host, target }: { readonly host: MirrorHost; readonly target: TargetCluster }) {
    this.#host = host;
    this.#target = target;
  }

  close(): void {
    this.#isClosed = true;
  }

  /**
   * Runs a round after the previous one. With `isLast`, any retriable failure rejects the promise, because no later round will
   * retry it.
   */
  copyAll(cluster: Cluster, definition: MirrorDefinition, { isLast = false } = {}): Promise<void> {
    const round = this.#round.then(() => this.#copyAll(cluster, definition, isLast));
    this.#round = round.catch(() => undefined);
    return round;
  }

  async #copyAll(cluster: Cluster, definition: MirrorDefinition, isLast: boolean): Promise<void> {
    const report = (text: string): void => this.#host.onProblem({ mirror: definition.name, text });
    const names = this.#localNames(definition);
    if (names.size === 0) return;
    // A partial list of groups is acceptable, except in the final round.
    const groups = await listGroups(
      cluster,
      isLast ? {} : { onSilent: (id) => report(`source broker ${id} did not respond to ListGroups`) },
    );
    const selected = groups.filter(({ groupId, protocolType, type }) => {
      const hasOffsets = type !== 'share' && ['', 'consumer'].includes(protocolType);
      return hasOffsets && isSelected(groupId, definition.groups);
    });
    let failures = 0;
    for (const { groupId } of selected) {
      if (this.#isClosed) return;
      try {
        await this.#copy(cluster, groupId, { mirror: definition.name, names, isLast });
      } catch (error) {
        const mayPass = isRetriable(error) || error instanceof TimeoutError;
        if (mayPass && (isLast || ++failures === maxFailures)) throw error;
        report(`failed to copy the offsets of group ${groupId}: ${errorMessageOf(error)}`);
      }
    }
    const known = new Set(selected.map(({ groupId }) => groupId));
    for (const groupId of this.#committed.keys()) if (!known.has(groupId)) this.#committed.delete(groupId);
  }

  async #copy(cluster: Cluster, groupId: string, { mirror, names, isLast }: CopyOptions): Promise<void> {
    const committed = await fetchOffsets(cluster, groupId);
    // A topic that was promoted in the meantime now has its own consumers' offsets, which must not be overwritten.
    const isCopy = (topic: string): boolean => this.#target.topic(topic)?.settings.get('mirror.name') === mirror;
    const offsets: LocalOffset[] = committed.flatMap(({ topic, partition, offset, metadata }) =>
      (names.get(topic) ?? []).filter(isCopy).map((here) => ({ topic: here, partition, offset, metadata })),
    );
    if (offsets.length === 0) return;
    const text = JSON.stringify(offsets);
    const before = this.#committed.get(groupId);
    const nowMs = this.#host.platform.clock.monotonicMs();
    if (!isLast && before?.text === text && nowMs - before.atMs < repeatMs) return;
    if (await this.#target.commitOffsets(groupId, offsets)) this.#committed.set(groupId, { text, atMs: nowMs });
    else this.#committed.delete(groupId);
  }

  /** Maps each source topic to the local topics that mirror it. */
  #localNames({ name }: MirrorDefinition): Map<string, string[]> {
    return grouped(
      this.#target.topicsOf(name),
      (topic) => this.#target.topic(topic)?.settings.get('mirror.source.topic') ?? topic,
    );
  }
}
