/**
 * Deduplication by id. In a topic with `jackdaw.dedup.window.ms`, the leader rejects a batch if one of its records has the
 * `jackdaw-dedup-id` of a record that was stored within the window. The record errors (KIP-467) name the duplicates,
 * so the producer can send the other records again.
 */
import { Quota } from '@jackdaw/base';
import type { TopicConfig } from '@jackdaw/metadata';
import {
  batchBaseSequence,
  batchProducerEpoch,
  batchProducerId,
  dedupIdHeader,
  ErrorCode,
  incrementSequence,
  isTransactionalBatch,
  uncompressedRecords,
} from '@jackdaw/protocol';
import {
  accepted,
  rejected,
  type AppendCheck,
  type AppendOrigin,
  type CheckResult,
  type ValidatedBatch,
} from '../../core/append/append-check.ts';
import type { BrokerFeature } from '../host/broker-feature.ts';
import { LeaderTasks } from '../host/leader-tasks.ts';
import type { DedupBroker } from './dedup-broker.ts';
import { DedupLeader } from './dedup-leader.ts';
import { eachRecordId } from './record-ids.ts';

/** The cost of looking up and indexing an id, expressed as the number of bytes that take as long to validate. */
const idCostBytes = 256;

export class DedupService implements BrokerFeature {
  /** The key is the window, so the ids are loaded again when it changes. */
  readonly leaderTasks: LeaderTasks<number, DedupLeader>;

  constructor(broker: DedupBroker) {
    const memory = new Quota(broker.limits.ledgerOf('dedupIds'));
    this.leaderTasks = new LeaderTasks({
      keyOf: (topicName) => windowOf(broker.topicConfigs.of(topicName)),
      start: (leadership, windowMs) => new DedupLeader(leadership, windowMs, broker, memory),
    });
  }

  /** Scheduled deliveries and dead letters come from brokers, and are never duplicates. */
  appendCheck(_topicName: string, config: TopicConfig, origin: AppendOrigin['kind']): AppendCheck | null {
    return origin === 'client' && windowOf(config) !== null ? { kind: 'sync', run: (batch) => this.#check(batch) } : null;
  }

  #check(batch: ValidatedBatch): CheckResult {
    const { config, work, replica, valid, progress } = batch;
    const records = uncompressedRecords(batch.records, work, { maxDecompressedBytes: config.maxDecompressedMessageBytes });
    if (eachRecordId(records).next().done === true) return accepted;
    if (isTransactionalBatch(valid.batches, 0)) {
      const message = `${dedupIdHeader} cannot be used in a transaction, whose abort would lose the duplicates too`;
      return rejected(ErrorCode.INVALID_RECORD, message);
    }
    if (isOutOfSequence(batch)) return accepted;
    work.addCost(valid.recordsCount * idCostBytes);
    return (
      this.leaderTasks.get(replica)?.check(eachRecordId(records), progress) ??
      rejected(ErrorCode.NOT_LEADER_OR_FOLLOWER, 'the leader is not ready')
    );
  }
}

/** A mirrored topic accepts no records from clients. */
function windowOf({ dedupWindowMs, mirrored }: TopicConfig): number | null {
  return dedupWindowMs > 0 && mirrored === null ? dedupWindowMs : null;
}

/**
 * True for an idempotent producer's retry of a stored batch, and for a batch that follows a gap. The log appends neither. It must
 * respond to the retry with the original offsets, because the producer would send a rejected batch's other records a second time.
 */
function isOutOfSequence({ replica, valid: { batches } }: ValidatedBatch): boolean {
  const producerId = batchProducerId(batches, 0);
  const producer = producerId < 0 ? undefined : replica.producers?.activeProducer(producerId);
  if (producer === undefined || producer.producerEpoch !== batchProducerEpoch(batches, 0)) return false;
  return batchBaseSequence(batches, 0) !== (producer.lastSequence < 0 ? 0 : incrementSequence(producer.lastSequence, 1));
}
