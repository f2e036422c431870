/**
 * Selects the offset commits that are recorded as resets.
 *
 * Every backward move is recorded, even by a group member or in a transaction. On the wire, a forward reset looks like any commit
 * of a consumer that uses `assign()`. Such a consumer keeps its connection, so the trail records each connection's first move in
 * a partition, as a routine event. Clients that are known to be admin tools have all of their commits without a member recorded.
 *
 * The coordinator reports which offsets it has stored and what they replaced, and the events say the same.
 */
import { isAdminTool, type CommitEffect } from '@jackdaw/coordinator';
import { ErrorCode, zeroUuid, type OffsetCommitRequest, type OffsetCommitResponseDraft } from '@jackdaw/protocol';
import { change, item, partitionName, type AuditedBroker, type AuditItem, type AuditRule } from './audit-rule.ts';

/** The partitions that a connection has committed, by group and topic. */
type Committed = Map<string, Map<string, Set<number>>>;

/** When this much has been remembered, all of it is forgotten, and each connection's next commit is recorded again. */
const maxRememberedBytes = 16 * 1024 * 1024;
const partitionBytes = 24;
const collectionBytes = 250;

/** The fields that OffsetCommit and TxnOffsetCommit have in common. */
export type CommitRequest = Pick<OffsetCommitRequest, 'groupId' | 'generationIdOrMemberEpoch' | 'topics'>;

export interface AuditedCommit {
  readonly rule: AuditRule<unknown, OffsetCommitResponseDraft>;
  /** True if the commit may be a consumer's first. */
  readonly isRoutine: boolean;
  readonly logsAttempt: boolean;
}

export class OffsetResets {
  readonly #isTransactional: boolean;
  #committed = new WeakMap<object, Committed>();
  #rememberedBytes = 0;
  /** The connections whose commits a live reset has ignored. They may repeat them at every poll, which must not flood the log. */
  readonly #ignored = new WeakSet<object>();

  constructor({ isTransactional }: { readonly isTransactional: boolean }) {
    this.#isTransactional = isTransactional;
  }

  /** Returns null if the commit is a consumer's ordinary progress. */
  select(
    { image, groups }: Pick<AuditedBroker, 'image' | 'groups'>,
    { groupId, generationIdOrMemberEpoch, topics }: CommitRequest,
    { connection, clientId }: { readonly connection: object; readonly clientId: string },
  ): AuditedCommit | null {
    const isConsumer = generationIdOrMemberEpoch >= 0 || this.#isTransactional;
    const isTool = !isConsumer && isAdminTool(clientId);
    const committed = this.#committed.get(connection)?.get(groupId);
    const offsetOf = groups.committedOffsetOf(groupId);
    const nameOf = ({ name, topicId = zeroUuid }: { name?: string | undefined; topicId?: string | undefined }): string =>
      name || (image().topicsById.get(topicId)?.name ?? topicId);
    let [hasBackwardMove, hasFirstMove] = [false, false];
    for (const topic of topics) {
      const name = nameOf(topic);
      for (const { partitionIndex, committedOffset } of topic.partitions) {
        const before = offsetOf(name, partitionIndex) ?? -1;
        hasBackwardMove ||= committedOffset < before;
        hasFirstMove ||= !isConsumer && committedOffset > before && committed?.get(name)?.has(partitionIndex) !== true;
      }
    }
    if (!isTool && !hasBackwardMove && !hasFirstMove) return null;
    const remember = (topic: string, partition: number): void => this.#remember(connection, groupId, topic, partition);
    const ignored = this.#ignored;
    const rule: AuditedCommit['rule'] = {
      *items() {
        for (const topic of topics) {
          const name = nameOf(topic);
          for (const { partitionIndex, committedOffset } of topic.partitions) {
            const [key, before] = [partitionName(name, partitionIndex), offsetOf(name, partitionIndex)];
            if (!isConsumer || committedOffset < (before ?? -1))
              yield item('group', groupId, [change(key, before, committedOffset)], key);
          }
        }
      },
      *results(response) {
        for (const topic of response.topics) {
          const name = nameOf(topic);
          for (const result of topic.partitions) {
            const { partitionIndex, errorCode, isIgnored, replacedOffset }: typeof result & CommitEffect = result;
            if (isIgnored === true) ignored.add(connection);
            if (errorCode === ErrorCode.NONE && !isTool && !isConsumer) remember(name, partitionIndex);
            const actual = (requested: AuditItem): AuditItem[] =>
              isIgnored === true ? [] : [replacing(requested, replacedOffset)];
            yield { key: partitionName(name, partitionIndex), errorCode, actual };
          }
        }
      },
    };
    return { rule, isRoutine: !isTool && !hasBackwardMove, logsAttempt: !isConsumer || !ignored.has(connection) };
  }

  #remember(connection: object, groupId: string, topic: string, partition: number): void {
    if (this.#rememberedBytes > maxRememberedBytes) {
      this.#committed = new WeakMap();
      this.#rememberedBytes = 0;
    }
    const byGroup = this.#committed.get(connection) ?? new Map<string, Map<string, Set<number>>>();
    const byTopic = byGroup.get(groupId) ?? new Map<string, Set<number>>();
    const partitions = byTopic.get(topic) ?? new Set<number>();
    if (partitions.has(partition)) return;
    this.#rememberedBytes += partitionBytes + (partitions.size === 0 ? 2 * collectionBytes + groupId.length + topic.length : 0);
    this.#committed.set(connection, byGroup.set(groupId, byTopic.set(topic, partitions.add(partition))));
  }
}

/** Corrects an item's old offset, because another commit may have been stored while this one waited for its turn. */
function replacing(requested: AuditItem, replacedOffset: CommitEffect['replacedOffset']): AuditItem {
  if (replacedOffset === undefined) return requested;
  return { ...requested, changes: requested.changes.map((one) => change(one.name, replacedOffset, one.new)) };
}
