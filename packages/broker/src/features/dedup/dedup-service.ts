/**
 * Deduplication by id. In a topic with `jackdaw.dedup.window.ms`, the leader rejects a batch if one of its records has the
 * `jackdaw-dedup-id` of a record that was stored within the window. The record errors (KIP-467) name the duplicates,
 * so the producer can send the other records again.
 */
import { limitTable, Quota } from '@jackdaw/base';
import type { TopicConfig } from '@jackdaw/metadata';
import { dedupIdHeader, ErrorCode, isTransactionalBatch, retryIdPrefix, uncompressedRecords } from '@jackdaw/protocol';
import {
  accepted,
  isUnreadableBatch,
  rejected,
  type AppendCheck,
  type AppendOrigin,
  type CheckResult,
  type DeferredBatch,
  type ValidatedBatch,
} from '../../core/append/append-check.ts';
import { isOutOfSequence } from '../delivery/out-of-sequence.ts';
import type { BrokerFeature } from '../host/broker-feature.ts';
import { LeaderTasks } from '../host/leader-tasks.ts';
import type { DedupBroker } from './dedup-broker.ts';
import { DedupLeader } from './dedup-leader.ts';
import { eachRecordId, type RecordId } from './record-ids.ts';

/** The cost of looking up and indexing an id, expressed as the number of bytes that take as long to validate. */
const idCostBytes = 256;
const notReady = rejected(ErrorCode.NOT_LEADER_OR_FOLLOWER, 'the leader is not ready');

export class DedupService implements BrokerFeature {
  /** The key describes the topic's settings, so the ids are loaded again when they change. */
  readonly leaderTasks: LeaderTasks<string, DedupLeader>;
  readonly #broker: DedupBroker;

  constructor(broker: DedupBroker) {
    const memory = new Quota(broker.limits.ledgerOf('dedupIds'));
    this.#broker = broker;
    this.leaderTasks = new LeaderTasks({
      keyOf: (topicName) => this.#settingsKeyOf(topicName, broker.topicConfigs.of(topicName)),
      start: (leadership) => new DedupLeader(leadership, broker, memory),
    });
  }

  appendCheck(topicName: string, config: TopicConfig, origin: AppendOrigin['kind']): AppendCheck | null {
    if (this.#settingsKeyOf(topicName, config) === null) return null;
    if (origin === 'client' && !config.dedupsUntilFinished) {
      // Without a window, only the ids of redriven dead letters count.
      const checksAll = config.dedupWindowMs > 0;
      return { kind: 'sync', run: (batch) => this.#check(batch, undefined, checksAll) };
    }
    return { kind: 'async', run: (batch) => this.#lookUpJobs(batch) };
  }

  /** The scope of a queue's ids also depends on its group's config, and on the feature level. */
  onMetadata(): void {
    this.leaderTasks.refreshRunning();
  }

  /** Finds out which of the batch's ids belong to unfinished jobs, and then continues with the usual check. */
  async #lookUpJobs(batch: DeferredBatch): Promise<CheckResult> {
    const { topicName, replica, origin } = batch;
    const { queues, topicConfigs, findPendingIds } = this.#broker;
    const leader = this.leaderTasks.get(replica);
    let pendingIds: ReadonlySet<string> | undefined;
    if (queues.isQueue(topicName)) {
      const result = (await leader?.freeFinished(readIds(batch, leader))) ?? notReady;
      if (result.kind === 'rejected') return result;
    } else if (origin.kind === 'broker') {
      // Dead letters keep the ids of their originals, and are never duplicates.
      return accepted;
    } else if (topicConfigs.scheduledOf(topicName) !== null) {
      const ids = readIds(batch, leader).flatMap(({ id, isRelease }) =>
        id === null || isRelease ? [] : Buffer.from(id, 'latin1').toString(),
      );
      const found = ids.length === 0 ? [] : await findPendingIds(replica, ids);
      if (found === null) return notReady;
      pendingIds = new Set(found.map((id) => Buffer.from(id).toString('latin1')));
    }
    const finish = (valid: ValidatedBatch): CheckResult =>
      this.leaderTasks.get(replica) === leader ? this.#check(valid, pendingIds) : notReady;
    return { kind: 'accepted', finish };
  }

  #check(batch: ValidatedBatch, pendingIds?: ReadonlySet<string>, checksAll = true): CheckResult {
    const { config, work, replica, valid } = batch;
    const leader = this.leaderTasks.get(replica);
    const records = uncompressedRecords(batch.records, work, { maxDecompressedBytes: config.maxDecompressedMessageBytes });
    const idsOf = (): Generator<RecordId, void> =>
      checksAll ? (leader?.idsOf(records) ?? eachRecordId(records)) : eachRetryId(records);
    if (idsOf().next().done === true) return accepted;
    if (isTransactionalBatch(valid.batches, 0)) {
      const message = `${dedupIdHeader} cannot be used in a transaction, whose abort would lose the duplicates too`;
      return rejected(ErrorCode.INVALID_RECORD, message);
    }
    if (isOutOfSequence(batch)) return accepted;
    work.addCost(valid.recordsCount * idCostBytes);
    return leader?.check(idsOf(), batch, pendingIds) ?? notReady;
  }

  /**
   * Returns null if the topic does not deduplicate. A mirrored topic accepts no records from clients. A restore writes records in
   * quick succession that were once more than a window apart.
   */
  #settingsKeyOf(topicName: string, config: TopicConfig): string | null {
    const { dedupWindowMs, dedupsUntilFinished, mirrored, isRestoreIncomplete } = config;
    // A queue whose window is set to 0 still checks the ids of redriven jobs, and of repeating jobs that must not overlap.
    const hasIds = dedupWindowMs > 0 || dedupsUntilFinished || this.#broker.queues.hasQueueConfigs(topicName);
    return hasIds && mirrored === null && !isRestoreIncomplete
      ? `${dedupWindowMs} ${dedupsUntilFinished} ${this.#broker.queues.idScopeOf(topicName)}`
      : null;
  }
}

function* eachRetryId(records: Uint8Array): Generator<RecordId, void> {
  for (const recordId of eachRecordId(records)) if (recordId.id?.startsWith(retryIdPrefix) === true) yield recordId;
}

/** Reads the ids of a batch that is not validated yet. The later checks reject one that is unreadable or has too many. */
function readIds({ records, work, config }: DeferredBatch, leader: DedupLeader | null): RecordId[] {
  const limits = { maxDecompressedBytes: config.maxDecompressedMessageBytes };
  const ids: RecordId[] = [];
  try {
    for (const id of leader?.idsOf(uncompressedRecords(records, work, limits)) ?? []) {
      if (ids.push(id) > limitTable.dedupIdsPerBatch.value) break;
    }
  } catch (error) {
    if (!isUnreadableBatch(error)) throw error;
  }
  return ids;
}
