/**
 * Admin functions to list and describe transactions, and to find and abort hanging ones (KIP-664).
 */
import { ErrorCode } from '@jackdaw/protocol';
import { apis } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess, KafkaError } from '../errors.ts';
import type { TopicPartition } from '../records.ts';
import { askBrokers, type OnUnreachable } from './broker-fan-out.ts';

export interface ListedTransaction {
  readonly transactionalId: string;
  readonly producerId: number;
  /** "Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort". */
  readonly state: string;
  readonly coordinatorId: number;
}

export interface TransactionFilter {
  readonly states?: readonly string[];
  readonly producerIds?: readonly number[];
  /** Selects only transactions that have been open for longer than this. */
  readonly olderThanMs?: number;
  /**
   * Called for each unreachable broker, whose transactions are then missing from the list. Without it, such a broker fails the
   * call.
   */
  readonly onSilent?: OnUnreachable;
}

/** Lists the transactional ids of all coordinators. */
export async function listTransactions(cluster: Cluster, filter: TransactionFilter = {}): Promise<ListedTransaction[]> {
  await cluster.fetchMetadata([]);
  const draft = {
    stateFilters: [...(filter.states ?? [])],
    producerIdFilters: [...(filter.producerIds ?? [])],
    durationFilter: filter.olderThanMs ?? -1,
  };
  const ask = async (nodeId: number): Promise<ListedTransaction[]> => {
    const body = await cluster.callNode(nodeId, apis.listTransactions, draft);
    expectSuccess(body.errorCode);
    return body.transactionStates.map(({ transactionalId, producerId, transactionState: state }) => {
      return { transactionalId, producerId, state, coordinatorId: nodeId };
    });
  };
  const nodeIds = [...cluster.brokers.keys()];
  const lists = await askBrokers(cluster, nodeIds, { ask, what: 'list transactions', onSilent: filter.onSilent });
  const all = [...lists.values()].flat();
  return all.sort((a, b) => (a.transactionalId < b.transactionalId ? -1 : 1));
}

export interface TransactionDescription extends ListedTransaction {
  readonly producerEpoch: number;
  readonly timeoutMs: number;
  /** When the transaction began; undefined while none is open. */
  readonly startedMs: number | undefined;
  /** The transaction's partitions that have not received a marker yet. */
  readonly partitions: readonly TopicPartition[];
}

/** Throws TRANSACTIONAL_ID_NOT_FOUND for an unknown transactional id. */
export async function describeTransaction(cluster: Cluster, transactionalId: string): Promise<TransactionDescription> {
  return atCoordinator(cluster, transactionalId, async (coordinatorId) => {
    const body = await cluster.callNode(coordinatorId, apis.describeTransactions, { transactionalIds: [transactionalId] });
    const found = body.transactionStates[0];
    if (found === undefined) throw new KafkaError(ErrorCode.TRANSACTIONAL_ID_NOT_FOUND);
    expectSuccess(found.errorCode);
    return {
      transactionalId,
      coordinatorId,
      state: found.transactionState,
      producerId: found.producerId,
      producerEpoch: found.producerEpoch,
      timeoutMs: found.transactionTimeoutMs,
      startedMs: found.transactionStartTimeMs < 0 ? undefined : found.transactionStartTimeMs,
      partitions: found.topics.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition }))),
    };
  });
}

/** A producer's state on a partition leader. */
export interface PartitionProducer extends TopicPartition {
  readonly producerId: number;
  readonly producerEpoch: number;
  /** The coordinator epoch of the last transaction marker, or -1 if there has been none. */
  readonly coordinatorEpoch: number;
  readonly lastTimestamp: number;
  /** The first offset of the producer's open transaction, if it has one. */
  readonly transactionStart: number | undefined;
}

export function describeProducers(cluster: Cluster, topic: string, partition: number): Promise<PartitionProducer[]> {
  const draft = { topics: [{ name: topic, partitionIndexes: [partition] }] };
  return cluster.retrying(
    async () => {
      const body = await cluster.callNode(await cluster.leaderOf(topic, partition), apis.describeProducers, draft);
      const found = body.topics[0]?.partitions[0];
      if (found === undefined) throw new KafkaError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
      expectSuccess(found.errorCode, found.errorMessage);
      return found.activeProducers.map(({ currentTxnStartOffset: start, ...producer }) => ({
        topic,
        partition,
        producerId: producer.producerId,
        producerEpoch: producer.producerEpoch,
        coordinatorEpoch: producer.coordinatorEpoch,
        lastTimestamp: producer.lastTimestamp,
        transactionStart: start < 0 ? undefined : start,
      }));
    },
    { what: `describe the producers of ${topic}-${partition}` },
  );
}

/** A transaction that is open on a partition but unknown to every coordinator, so that it will never complete. */
export interface HangingTransaction extends PartitionProducer {
  readonly transactionStart: number;
}

/** Scans these topics for hanging transactions whose producer has been idle for longer than `olderThanMs`. */
export async function findHangingTransactions(
  cluster: Cluster,
  { topics, olderThanMs }: { readonly topics: readonly string[]; readonly olderThanMs: number },
): Promise<HangingTransaction[]> {
  const found: HangingTransaction[] = [];
  const nowMs = cluster.options.platform.clock.wallMs();
  for (const name of topics) {
    const { partitions } = await cluster.topic(name);
    const lists = await Promise.all(partitions.map(({ partition }) => describeProducers(cluster, name, partition)));
    for (const producer of lists.flat()) {
      const isOld = nowMs - producer.lastTimestamp > olderThanMs;
      if (isOpen(producer) && isOld) found.push(producer);
    }
  }
  if (found.length === 0) return found;
  // Query the coordinators after the partitions. Transactions that began in between are not old enough to be candidates.
  const owners = await listTransactions(cluster, { producerIds: [...new Set(found.map(({ producerId }) => producerId))] });
  const known = await Promise.all(owners.map(({ transactionalId }) => describeTransaction(cluster, transactionalId)));
  const isKnown = (one: HangingTransaction): boolean =>
    known.some(
      ({ producerId, partitions }) =>
        producerId === one.producerId &&
        partitions.some(({ topic, partition }) => topic === one.topic && partition === one.partition),
    );
  return found.filter((one) => !isKnown(one));
}

function isOpen(producer: PartitionProducer): producer is HangingTransaction {
  return producer.transactionStart !== undefined;
}

/** Writes the missing abort marker. Use it only for a transaction that no coordinator knows. */
export function abortHangingTransaction(cluster: Cluster, transaction: HangingTransaction): Promise<void> {
  const { topic, partition, producerId, producerEpoch, coordinatorEpoch } = transaction;
  const marker = {
    producerId,
    producerEpoch,
    transactionResult: false,
    topics: [{ name: topic, partitionIndexes: [partition] }],
    // Use the partition's own coordinator epoch, so that later markers from the real coordinator are not fenced.
    coordinatorEpoch: Math.max(0, coordinatorEpoch),
  };
  return cluster.retrying(
    async () => {
      const leader = await cluster.leaderOf(topic, partition);
      const body = await cluster.callNode(leader, apis.writeTxnMarkers, { markers: [marker] });
      expectSuccess(body.markers[0]?.topics[0]?.partitions[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR);
    },
    { what: `abort the transaction in ${topic}-${partition}` },
  );
}

/** Fences the current producer of a transactional id: its open transaction is aborted and its further requests are rejected. */
export function fenceProducer(cluster: Cluster, transactionalId: string, transactionTimeoutMs: number): Promise<void> {
  const draft = { transactionalId, transactionTimeoutMs, producerId: -1, producerEpoch: -1 };
  return atCoordinator(cluster, transactionalId, async (nodeId) => {
    expectSuccess((await cluster.callNode(nodeId, apis.initProducerId, draft)).errorCode);
  });
}

/**
 * Aborts the transaction that began at `startedMs`, and fences its producer. Returns false, and changes nothing, if that
 * transaction is no longer open. Jackdaw's coordinator checks this atomically. With Apache Kafka, a short race remains.
 */
export async function abortTransaction(cluster: Cluster, transactionalId: string, startedMs: number): Promise<boolean> {
  const current = await describeTransaction(cluster, transactionalId);
  if (current.state !== 'Ongoing' || current.startedMs !== startedMs) return false;
  const draft = {
    transactionalId,
    transactionTimeoutMs: current.timeoutMs,
    producerId: -1,
    producerEpoch: -1,
    abortsStartTimeMs: startedMs,
  };
  return await atCoordinator(cluster, transactionalId, async (nodeId) => {
    const { errorCode } = await cluster.callNode(nodeId, apis.initProducerId, draft);
    if (errorCode === ErrorCode.INVALID_TXN_STATE) return false;
    expectSuccess(errorCode);
    return true;
  });
}

function atCoordinator<T>(cluster: Cluster, transactionalId: string, call: (nodeId: number) => Promise<T>): Promise<T> {
  return cluster.retrying(
    async () => {
      try {
        return await call(await cluster.coordinatorOf('transaction', transactionalId));
      } catch (error) {
        cluster.forgetCoordinator('transaction', transactionalId);
        throw error;
      }
    },
    { what: `transactional id ${transactionalId}` },
  );
}
