/**
 * Creates, reads and appends to the `_schemas` topic, and validates its configuration before schemas are registered.
 */
import type { Clock, NodeId, Offset, Timer, Timers } from '@jackdaw/base';
import type { MetadataImage, TopicImage } from '@jackdaw/metadata';
import {
  encodeBatch,
  ErrorCode,
  errorName,
  fullReplicationFactor,
  isError,
  minIsrKey,
  schemasTopic,
  type CreateTopicsRequestDraft,
  type ReadSchemaLogResponseDraft,
} from '@jackdaw/protocol';
import type { PartitionFollower, PartitionLeader } from '@jackdaw/replication';
import type { Partition } from '../../core/replica/partition.ts';
import type { ReplicaManager } from '../../core/replica/replica-manager.ts';
import { readOnlyText, type TopicConfigs } from '../../core/replica/topic-configs.ts';
import { findLeaderPartition, type LeaderPartition } from '../../core/replica/topic-lookup.ts';

type NewTopic = CreateTopicsRequestDraft['topics'][number];

export interface SchemaTopicOptions {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly image: () => MetadataImage;
  readonly expectedBrokers: () => number;
  readonly replicas: ReplicaManager;
  readonly topicConfigs: TopicConfigs;
  /** Resolves with null once the topic exists and has a leader, or with the reason for the failure. */
  readonly createTopic: (topic: NewTopic) => Promise<string | null>;
}

export interface RecordDraft {
  readonly key: string;
  readonly value: string | null;
}

/** The size limit of one read. A larger first batch is still returned in full. */
const maxReadBytes = 1024 * 1024;
/** How long a read waits for the log end to be committed. After that, it returns what is committed. */
const commitWaitMs = 5_000;
/**
 * The smallest backlog that is read from the local replica. A smaller one is read from the leader, which must be asked for the
 * end of the topic anyway.
 */
const minBacklogRecords = 1_000;

export class SchemaTopic {
  readonly #options: SchemaTopicOptions;

  constructor(options: SchemaTopicOptions) {
    this.#options = options;
  }

  get image(): TopicImage | null {
    return this.#options.image().topicByName(schemasTopic);
  }

  /** The leader's id, or −1 if the topic has no leader or does not exist. */
  get leaderId(): NodeId {
    return this.image?.partitions.get(0)?.leader ?? -1;
  }

  /** The reason why the topic's configuration prevents registrations, or null if it allows them. */
  get problem(): string | null {
    const { image } = this;
    if (image === null) return null;
    const { isCompacting, isDeleting, mirrored } = this.#options.topicConfigs.of(schemasTopic);
    if (mirrored !== null) return readOnlyText(schemasTopic, mirrored);
    if (!isCompacting || isDeleting) {
      const policy = `cleanup.policy=${[isCompacting ? 'compact' : '', isDeleting ? 'delete' : ''].filter(Boolean).join(',')}`;
      const remedy = `jackdaw topic config set ${schemasTopic} cleanup.policy=compact`;
      return `The topic ${schemasTopic} has ${policy}, so it would eventually lose schemas; it must be compacted: ` + `${remedy}`;
    }
    const { size } = image.partitions;
    return size === 1 ? null : `The topic ${schemasTopic} has ${size} partitions; a registry needs one with a single partition`;
  }

  /** Creates the topic with up to three replicas. Resolves with the reason if that fails. */
  create(): Promise<string | null> {
    const { expectedBrokers, createTopic, topicConfigs } = this.#options;
    const replicationFactor = Math.min(fullReplicationFactor, expectedBrokers());
    // A topic config would hide the operator's value, so set one only to raise the minimum.
    const needsMinIsr = replicationFactor === fullReplicationFactor && topicConfigs.of(schemasTopic).minInsyncReplicas === 1;
    return createTopic({
      name: schemasTopic,
      numPartitions: 1,
      replicationFactor,
      assignments: [],
      configs: [{ name: 'cleanup.policy', value: 'compact' }, ...(needsMinIsr ? [{ name: minIsrKey, value: '2' }] : [])],
    });
  }

  /** Reads committed records from an offset, after waiting for the current log end to be committed. */
  async read(topicId: string, offset: Offset): Promise<ReadSchemaLogResponseDraft> {
    const local = this.#localLeader(topicId);
    if (isError(local)) return failed(local);
    const end = local.replica.bounds.logEndOffset;
    await this.#whenCommitted(local.leader, end);
    return readUpTo(local.replica, local.leader, { offset, end });
  }

  /** Reads from the local replica, which may lag. Returns null if this broker has no replica. */
  #readCopy(topicId: string, offset: Offset): Promise<ReadSchemaLogResponseDraft> | null {
    const replica = this.#options.replicas.getById(topicId, 0);
    const role = replica?.leader ?? replica?.follower ?? null;
    return replica === undefined || role === null ? null : readUpTo(replica, role, { offset, end: role.highWatermark });
  }

  /**
   * Reads part of a large backlog from the local replica, so that the leader need not send it at startup. Returns null if the
   * leader must be asked instead, because the end is near or the replica is not in sync.
   */
  async readBacklog(topicId: string, offset: Offset): Promise<ReadSchemaLogResponseDraft | null> {
    const { replicas, nodeId } = this.#options;
    const committed = replicas.getById(topicId, 0)?.follower?.highWatermark ?? 0;
    if (committed - offset < minBacklogRecords || this.image?.partitions.get(0)?.isr.includes(nodeId) !== true) return null;
    const read = await this.#readCopy(topicId, offset);
    return read?.errorCode === ErrorCode.NONE && read.nextOffset > offset ? { ...read, isEnd: false } : null;
  }

  /**
   * Appends one batch if the log end offset is `at`, and resolves when it is committed. Returns null if the offset differs or
   * another broker is the leader. Throws if too few replicas are in sync.
   */
  append(records: readonly RecordDraft[], at: Offset): Promise<void> | null {
    const local = this.#localLeader(this.image?.id ?? '');
    if (isError(local) || local.replica.bounds.logEndOffset !== at) return null;
    const errorCode = local.leader.checkAppend(-1);
    if (errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER) return null;
    if (errorCode !== ErrorCode.NONE) throw new Error(messageFor(errorCode));
    const timestamp = this.#options.clock.wallMs();
    const drafts = records.map(({ key, value }) => ({
      timestamp,
      headers: [],
      key: Buffer.from(key),
      value: value === null ? null : Buffer.from(value),
    }));
    const result = local.replica.append(local.leader, encodeBatch({ records: drafts }));
    if (result.kind === 'error') throw new Error(result.message ?? messageFor(result.error));
    return new Promise((resolve, reject) => {
      local.leader.whenReplicated(result.lastOffset + 1, (error) => {
        if (error === ErrorCode.NONE) resolve();
        else reject(new Error(messageFor(error)));
      });
    });
  }

  #localLeader(topicId: string): LeaderPartition | ErrorCode {
    const { replicas } = this.#options;
    const topic = this.image;
    return topic?.id === topicId ? findLeaderPartition({ replicas }, topic, 0) : ErrorCode.NOT_LEADER_OR_FOLLOWER;
  }

  #whenCommitted(leader: PartitionLeader, end: Offset): Promise<void> {
    return new Promise((resolve) => {
      let timer: Timer | null = null;
      const waiter = leader.whenCommitted(end, () => {
        timer?.cancel();
        resolve();
      });
      if (waiter === null) return;
      timer = this.#options.timers.setTimer(commitWaitMs, () => {
        waiter.cancel();
        resolve();
      });
    });
  }
}

async function readUpTo(
  replica: Partition,
  role: PartitionLeader | PartitionFollower,
  { offset, end }: { readonly offset: Offset; readonly end: Offset },
): Promise<ReadSchemaLogResponseDraft> {
  const { bounds, reader } = replica;
  const maxOffset = Math.min(end, role.highWatermark);
  const from = offset === 0 ? bounds.logStartOffset : offset;
  if (from < bounds.logStartOffset || from > Math.max(end, bounds.logEndOffset)) return failed(ErrorCode.OFFSET_OUT_OF_RANGE);
  if (from >= maxOffset) return { errorCode: ErrorCode.NONE, nextOffset: from, isEnd: true, records: [] };
  const read = await reader.read(role, { fetchOffset: from, maxOffset, maxBytes: maxReadBytes, minOneBatch: true });
  if (isError(read)) return failed(read);
  if (read.kind === 'outOfRange') return failed(ErrorCode.OFFSET_OUT_OF_RANGE);
  if (read.kind === 'corrupt') return failed(ErrorCode.KAFKA_STORAGE_ERROR);
  const { nextOffset, chunks } = read;
  return { errorCode: ErrorCode.NONE, nextOffset, isEnd: nextOffset >= maxOffset || nextOffset === from, records: chunks };
}

function failed(errorCode: ErrorCode): ReadSchemaLogResponseDraft {
  return { errorCode, nextOffset: 0, isEnd: false, records: [] };
}

function messageFor(error: ErrorCode): string {
  const isShort = error === ErrorCode.NOT_ENOUGH_REPLICAS || error === ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND;
  return isShort ? 'too few of its replicas are in sync; start the brokers that are down' : errorName(error);
}
