/** The inputs of an append, and the state that the batches of one request share. */
import type { TopicConfig, TopicImage } from '@jackdaw/metadata';
import type { CheckedRecords, Codecs, ProduceRequest, RejectedBatches } from '@jackdaw/protocol';
import type { BrokerLifecycle } from '../quorum/broker-lifecycle.ts';
import type { TrafficCounters } from '../replica/traffic-counters.ts';
import type { UncommittedTails } from '../replica/uncommitted-tails.ts';
import type { FirstBatch, FirstBatches } from '../transactions/first-batches.ts';
import type { ProducerAdmission } from '../transactions/producer-admission.ts';
import type { TransactionalBroker } from '../transactions/transactional-broker.ts';
import type { AppendOrigin } from './append-check.ts';
import type { PartitionResult } from './append-result.ts';
import type { AppendWork } from './append-work.ts';
import type { TopicChecks } from './topic-checks.ts';
import type { ValidationPool } from './validation-pool.ts';
import type { ReplicationWait } from './when-replicated.ts';
import type { WriteAdmission } from './write-admission.ts';

export const acksAll = -1;

/** Returns the `acks` that apply to a request's batches for one topic. */
export function effectiveAcks({ broker, body }: AppendRequest, topicName: string): number {
  return body.acks === 1 && broker.topicConfigs.of(topicName).acksOneMode === 'all' ? acksAll : body.acks;
}

/** The parts of the broker that appends need. */
export interface AppendingBroker extends TransactionalBroker {
  readonly codecs: Codecs;
  readonly lifecycle: BrokerLifecycle;
  readonly traffic: TrafficCounters;
  readonly checks: TopicChecks;
  readonly firstBatches: FirstBatches;
  readonly admission: WriteAdmission;
  readonly tails: Pick<UncommittedTails, 'onReceived'>;
  readonly producerAdmission: ProducerAdmission;
  readonly validationPool: ValidationPool;
}

export interface AppendRequest {
  readonly broker: AppendingBroker;
  readonly body: ProduceRequest;
  /** The Produce version, which determines the allowed codecs and the transaction protocol. */
  readonly version: number;
  readonly origin: AppendOrigin;
  readonly work: AppendWork;
  /** The appended batches that the response has to wait for. */
  readonly waits: ReplicationWait[];
  /** How long the response may wait for them. */
  timeoutMs: number;
  /** The batches that are waiting for verification by their transaction coordinator. */
  readonly firstBatches: FirstBatch[];
  /** The number of record errors in all rejected batches so far. */
  recordErrorCount: number;
}

/** One partition's part of a request. */
export interface PartitionBatch {
  readonly topic: TopicImage;
  readonly records: Uint8Array;
  readonly result: PartitionResult;
  /** Set once the records have been checked under this config, by a validation thread or as an oversized batch. */
  prevalidated: { readonly config: TopicConfig; readonly checkedRecords: CheckedRecords | RejectedBatches } | null;
}
