/**
 * Copies the configs and committed offsets of groups, and the start offsets of share groups. Rounds run sequentially, so that a
 * slow round cannot overwrite newer offsets. A streams group's offsets are stored as those of an empty classic group, which Kafka
 * Streams takes over when it joins.
 */
import { errorMessageOf, rethrowIfAssertion, type Clock } from '@jackdaw/base';
import {
  fetchOffsets,
  isRetriable,
  KafkaError,
  partitionKey,
  TimeoutError,
  type Cluster,
  type MirrorPartitionStatus,
} from '@jackdaw/client';
import { ErrorCode, zeroUuid } from '@jackdaw/protocol';
import { isPreparedGroup, syncGroupConfigs } from './group-configs.ts';
import { groupSelectionOf, listSelectedGroups, type SelectedGroup } from './group-listing.ts';
import { isSelected } from './names.ts';
import { mustClearStartOffset, offsetToCommit, type CopiedOffset } from './offset-choice.ts';
import { expectStableOffsets, groupOffsets, orNoneIfMissing } from './source-groups.ts';
import { findStreamsProblems } from './streams-problems.ts';
import type { GroupKey, LocalOffset, TopicCopy } from './target.ts';
import { metadataPages, type SyncContext } from './topic-sync.ts';

/** Unchanged offsets are recommitted at this interval, so that they do not expire as soon as the mirror has been deleted. */
const repeatMs = 3_600_000;

/** A round is abandoned after this many groups fail with retriable errors, since the source is probably down. */
const maxFailures = 3;

/**
 * The number of deleted source groups whose copy history is kept. With the history, a group that is recreated with lower offsets
 * still has them copied.
 */
const maxDeletedGroups = 1_000;

interface Round extends SyncContext {
  /** The local copies of each source topic. */
  readonly copies: ReadonlyMap<string, readonly TopicCopy[]>;
  /** The source's names of the promoted topics. */
  readonly promoted: ReadonlySet<string>;
  /** The mirroring progress, keyed by the `partitionKey` of the local partition. */
  readonly progress: ReadonlyMap<string, MirrorPartitionStatus>;
  /** True for the final round during a promotion. No later round can make up for a failure in it. */
  readonly isLast: boolean;
}

interface CopyOptions {
  readonly isLast: boolean;
  /**
   * The names of the source's topics. If given, the round also reports the Kafka Streams applications that are only partly
   * copied.
   */
  readonly sourceTopics?: readonly string[];
}

interface GroupHistory {
  /** The offsets that were last copied for the group, keyed by the `partitionKey` of the local partition. */
  readonly copied: Map<string, CopiedOffset>;
  readonly copiedConfigKeys: Set<string>;
  hasOffsets: boolean;
  renewedMs: number;
}

export class OffsetCopier {
  readonly #clock: Clock;
  readonly #groups = new Map<string, GroupHistory>();
  #round: Promise<void> = Promise.resolve();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Copies the groups' offsets for these topics, after the previous round. With `isLast`, any retriable failure rejects. */
  copy(context: SyncContext, copies: readonly TopicCopy[], options: CopyOptions): Promise<void> {
    const round = this.#round.then(() => this.#copyAll(context, copies, options));
    this.#round = round.catch(() => undefined);
    return round;
  }

  async #copyAll(context: SyncContext, copies: readonly TopicCopy[], { isLast, sourceTopics = [] }: CopyOptions): Promise<void> {
    if (copies.length === 0) return;
    const { source, target, definition, problems, signal } = context;
    const onSilent = (id: number): void => problems.add('group', '', `source broker ${id} did not list its groups`);
    const selection = groupSelectionOf(definition, target);
    const { groups, types, coverage } = await listSelectedGroups(source, selection, isLast ? {} : { onSilent });
    if (coverage.kind === 'incomplete') {
      if (isLast) throw new KafkaError(ErrorCode.COORDINATOR_NOT_AVAILABLE, coverage.reason);
      problems.add('group', '', coverage.reason);
    }
    const partitions =
      groups.length === 0 ? [] : [...(await target.progressOf(copies)).values()].flatMap((one) => one.partitions);
    const round: Round = {
      ...context,
      copies: Map.groupBy(groups.length === 0 ? [] : await withoutRecreated(source, copies), ({ sourceTopic }) => sourceTopic),
      promoted: new Set(target.promotedTopicsOf(definition.name).map(({ sourceTopic }) => sourceTopic)),
      progress: new Map(partitions.map((one) => [partitionKey(one.topic, one.partition), one])),
      isLast,
    };
    let failures = 0;
    for (const group of groups) {
      if (signal.aborted) return;
      const { groupId } = group;
      try {
        await this.#copyGroup(round, group);
      } catch (error) {
        rethrowIfAssertion(error);
        const mayPass = isRetriable(error) || error instanceof TimeoutError;
        if (mayPass && (isLast || ++failures === maxFailures)) throw error;
        problems.add('group', groupId, `cannot copy the offsets of group ${groupId}: ${errorMessageOf(error)}`);
      }
    }
    const streamsProblems = await findStreamsProblems(source, {
      topics: sourceTopics,
      groups: types,
      isGroupSelected: (groupId) => isSelected(groupId, definition.groups),
      hasCopiedOffsets: (groupId) => this.#groups.get(groupId)?.hasOffsets === true,
      localNameOf: (name) => {
        const localName = definition.prefix + name;
        return isSelected(name, definition.topics) || target.topic(localName)?.copy?.mirror === definition.name
          ? localName
          : null;
      },
    });
    for (const { kind, groupId, message } of streamsProblems) problems.add(kind, groupId, message);
    // Forget deleted groups only after a complete listing. An unlisted group may still exist, and without its history its local
    // offsets could be rewound.
    if (coverage.kind === 'incomplete') return;
    const known = new Set(groups.map(({ groupId }) => groupId));
    const deleted = [...this.#groups.keys()].filter((groupId) => !known.has(groupId));
    for (const groupId of deleted.slice(0, -maxDeletedGroups)) this.#groups.delete(groupId);
  }

  async #copyGroup(round: Round, selected: SelectedGroup): Promise<void> {
    const { source, target, progress, isLast, signal } = round;
    const group = { groupId: selected.groupId, isShare: selected.type === 'share' };
    const allOffsets = await orNoneIfMissing(selected, async () => {
      if (isLast && !group.isShare) await expectStableOffsets(source, group.groupId, round.copies);
      return sourceOffsets(source, group);
    });
    if (allOffsets.length === 0) return this.#copyPreparedGroup(round, selected);
    const offsets = allOffsets.flatMap((offset) =>
      (round.copies.get(offset.topic) ?? []).map(({ name }) => ({ ...offset, topic: name })),
    );
    if (offsets.length === 0) return;
    const nowMs = this.#clock.monotonicMs();
    const history = this.#historyOf(group.groupId);
    history.hasOffsets = true;
    // A group that reads a promoted topic is configured in this cluster. A queue's configs are copied with its topic.
    const hasMoved = allOffsets.some(({ topic }) => round.promoted.has(topic));
    if (!hasMoved && !target.isQueue(group.groupId)) await syncGroupConfigs(round, selected, history.copiedConfigKeys);
    const local = await target.groupOffsets(group, offsets);
    const localOffsets = new Map(local.map((one) => [partitionKey(one.topic, one.partition), one]));
    // Recommit unchanged offsets periodically so that they do not expire. Skip share groups: their offsets do not expire, and
    // setting them resets the delivery counts.
    const mustRenew = !group.isShare && !isLast && nowMs - history.renewedMs >= repeatMs;
    const commits: LocalOffset[] = [];
    const copied = new Map<string, CopiedOffset>();
    let movedBack: string | null = null;
    let isBehind = false;
    for (const one of offsets) {
      // Skip a topic that was promoted in the meantime. Its offsets belong to this cluster's consumers.
      if ((target.topic(one.topic)?.copy?.state ?? 'promoted') === 'promoted') continue;
      const key = partitionKey(one.topic, one.partition);
      const { copiedEndOffset = null, logEndOffset = 0 } = progress.get(key) ?? {};
      if (copiedEndOffset === null && isLast)
        throw new TimeoutError(`the leader of ${one.topic}-${one.partition} did not respond`);
      if (copiedEndOffset === null) continue;
      const previous = history.copied.get(key) ?? null;
      const stored = localOffsets.get(key);
      const here = stored?.offset ?? null;
      if (one.offset < 0) {
        if (!mustClearStartOffset(here, previous, isLast)) continue;
        copied.set(key, { offset: one.offset, source: one.offset });
        commits.push(one);
        continue;
      }
      const offset = offsetToCommit({ source: one.offset, local: here, previous, copiedEndOffset, logEndOffset });
      if (offset === null && here !== null && here < Math.min(one.offset, copiedEndOffset))
        movedBack ??= `${one.topic}-${one.partition}`;
      if (offset === null) continue;
      copied.set(key, { offset, source: one.offset });
      isBehind ||= here === null || here < offset;
      const hasNewMetadata = stored?.offset === one.offset && stored.metadata !== one.metadata;
      if (offset !== here || hasNewMetadata || mustRenew) commits.push({ ...one, offset });
    }
    if (movedBack !== null) {
      const { groupId } = group;
      const remedy = 'reset its offsets here, or exclude it from the mirror';
      round.problems.add(
        'group',
        groupId,
        `group ${groupId} has its own offset here for ${movedBack}, behind the source's; ${remedy}`,
      );
    }
    if (signal.aborted) return;
    if (commits.length > 0 && !(await target.commitOffsets(group, commits))) {
      if (isBehind) round.problems.add('group', group.groupId, hasMembersMessage(group.groupId));
      return;
    }
    for (const [key, offset] of copied) history.copied.set(key, offset);
    if (mustRenew) history.renewedMs = nowMs;
  }

  /** Copies the configs of a group that has no offsets yet. */
  async #copyPreparedGroup(round: Round, group: SelectedGroup): Promise<void> {
    const { source, target, promoted } = round;
    const wasCopied = (this.#groups.get(group.groupId)?.copiedConfigKeys.size ?? 0) > 0;
    // After the first promotion, the group may be running in this cluster, so its configs are no longer overwritten.
    if (promoted.size > 0 && (wasCopied || target.groupSettings(group.groupId).size > 0)) return;
    if (target.isQueue(group.groupId) || !(wasCopied || (await isPreparedGroup(source, group)))) return;
    await syncGroupConfigs(round, group, this.#historyOf(group.groupId).copiedConfigKeys);
  }

  #historyOf(groupId: string): GroupHistory {
    return this.#groups.getOrInsertComputed(groupId, () => ({
      copied: new Map(),
      copiedConfigKeys: new Set(),
      hasOffsets: false,
      renewedMs: -Infinity,
    }));
  }
}

function hasMembersMessage(groupId: string): string {
  const remedy = 'stop its consumers here until the offsets are copied, or exclude it from the mirror';
  return `the offsets of group ${groupId} are not copied, because it has members here; ${remedy}`;
}

/** Omits the copies whose source topic was deleted and recreated. Offsets in the new topic mean nothing in the old one. */
async function withoutRecreated(source: Cluster, copies: readonly TopicCopy[]): Promise<TopicCopy[]> {
  const names = [...new Set(copies.filter(({ sourceTopicId }) => sourceTopicId !== '').map(({ sourceTopic }) => sourceTopic))];
  const ids = new Map<string, string>();
  for await (const topics of metadataPages(source, names)) {
    for (const { name, topicId } of topics) if (topicId !== zeroUuid) ids.set(name, topicId);
  }
  return copies.filter(
    ({ sourceTopic, sourceTopicId }) => sourceTopicId === '' || (ids.get(sourceTopic) ?? sourceTopicId) === sourceTopicId,
  );
}

async function sourceOffsets(source: Cluster, { groupId, isShare }: GroupKey): Promise<LocalOffset[]> {
  if (!isShare)
    return (await fetchOffsets(source, groupId)).map(({ topic, partition, offset, metadata }) => ({
      topic,
      partition,
      offset,
      metadata,
    }));
  return (await groupOffsets(source, groupId, 'share')).map((offset) => ({ ...offset, metadata: '' }));
}
