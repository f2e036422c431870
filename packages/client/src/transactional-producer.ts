/**
 * A producer that commits records and consumed offsets atomically (KIP-98).
 *
 * It supports both transaction protocols. From `transaction.version` 2, the EndTxn response carries a new epoch for each
 * transaction, and brokers add partitions implicitly (KIP-890). At lower levels the client sends AddPartitionsToTxn.
 */
import { asError } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { apis } from '@jackdaw/protocol';
import type { Cluster } from './cluster.ts';
import { ConnectionError, expectSuccess, KafkaError } from './errors.ts';
import type { CommitMember, OffsetToCommit } from './admin/groups.ts';
import { Producer } from './producer.ts';
import type { ProducerIdentity } from './producer-batch.ts';
import type { TransactionalProducerOptions } from './producer-options.ts';
import type { Delivery, DeliveryListener, ProducerRecord, TopicPartition } from './records.ts';

/** `failed`: the transaction can only be aborted. `fenced`: another producer has taken over the transactional id. */
type State = 'idle' | 'open' | 'failed' | 'fenced';

const transactionV2Level = 2;
/** The last API versions that use the protocol from before KIP-890. */
const classicVersions = { endTxn: 4, txnOffsetCommit: 4 } as const;
const fencedCodes: ReadonlySet<number> = new Set([
  ErrorCode.PRODUCER_FENCED,
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
]);

export class TransactionalProducer {
  readonly #cluster: Cluster;
  readonly #options: TransactionalProducerOptions;
  readonly #producer: Producer;
  #identity: ProducerIdentity = { producerId: -1, producerEpoch: -1 };
  #usesTransactionV2 = false;
  #state: State = 'idle';
  #failure: Error | undefined;
  /** True once the transaction has sent records or offsets, so that the coordinator may know about it. */
  #hasBegun = false;

  private constructor(cluster: Cluster, options: TransactionalProducerOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#producer = new Producer(cluster, options, {
      transactionalId: options.transactionalId,
      addsPartitions: () => !this.#usesTransactionV2,
      addPartitions: (partitions) => this.#addPartitions(partitions),
      failure: () => (this.#state === 'failed' || this.#state === 'fenced' ? this.#failure : undefined),
      onFailure: (error) => this.#fail(error),
    });
  }

  /** Initializes the transactional id. This fences its previous producer and aborts any transaction that was left open. */
  static async open(cluster: Cluster, options: TransactionalProducerOptions): Promise<TransactionalProducer> {
    const producer = new TransactionalProducer(cluster, options);
    await producer.#initialize(null);
    return producer;
  }

  begin(): void {
    if (this.#state !== 'idle') throw this.#failure ?? new RangeError('the last transaction is still open');
    this.#state = 'open';
    this.#hasBegun = false;
  }

  send(record: ProducerRecord): Promise<Delivery> {
    return new Promise((resolve, reject) => this.dispatch(record, { resolve, reject }));
  }

  /** Like `send`, but reports to a listener. */
  dispatch(record: ProducerRecord, listener: DeliveryListener): void {
    if (this.#state !== 'open') return listener.reject(this.#failure ?? new RangeError('no transaction is open'));
    this.#hasBegun = true;
    this.#producer.dispatch(record, listener);
  }

  /** Adds a group's offsets to the transaction. They take effect only if it commits. */
  async sendOffsets(groupId: string, offsets: readonly OffsetToCommit[], member?: CommitMember): Promise<void> {
    this.#expectOpen();
    this.#hasBegun = true;
    const { transactionalId } = this.#options;
    try {
      if (!this.#usesTransactionV2) {
        await this.#atCoordinator('add a group', async (nodeId) => {
          const draft = { transactionalId, ...this.#identity, groupId };
          expectSuccess((await this.#cluster.callNode(nodeId, apis.addOffsetsToTxn, draft)).errorCode);
        });
      }
      await this.#commitOffsets(groupId, offsets, member);
    } catch (error) {
      this.#fail(error);
      throw error;
    }
  }

  /**
   * Resolves once the commit is durable. After a timeout or connection error the outcome is unknown, and `commit` may be
   * retried.
   */
  async commit(): Promise<void> {
    this.#expectOpen();
    await this.#producer.flush();
    this.#expectOpen();
    await this.#end(true);
  }

  async abort(): Promise<void> {
    if (this.#state === 'fenced' || this.#state === 'idle') throw this.#failure ?? new RangeError('no transaction is open');
    const hadFailed = this.#state === 'failed';
    this.#fail(new KafkaError(ErrorCode.TRANSACTION_ABORTABLE, 'the transaction was aborted'));
    await this.#producer.flush();
    // Before KIP-890, a failed batch leaves a sequence gap that only an epoch bump resets (KIP-360).
    if (hadFailed && !this.#usesTransactionV2) await this.#initialize(this.#identity);
    else await this.#end(false);
  }

  async close(): Promise<void> {
    if (this.#state === 'open' || this.#state === 'failed') await this.abort();
    await this.#producer.close();
  }

  #expectOpen(): void {
    if (this.#state !== 'open') throw this.#failure ?? new RangeError('no transaction is open');
  }

  #fail(error: unknown): void {
    if (this.#state === 'fenced') return;
    this.#failure = asError(error);
    const isFenced = error instanceof KafkaError && fencedCodes.has(error.code);
    if (isFenced) this.#state = 'fenced';
    else if (this.#state === 'open') this.#state = 'failed';
  }

  async #initialize(expected: ProducerIdentity | null): Promise<void> {
    const { transactionalId, transactionTimeoutMs = 60_000 } = this.#options;
    this.#usesTransactionV2 = await this.#findProtocol();
    const identity = await this.#atCoordinator('initialize', async (nodeId) => {
      const draft = { transactionalId, transactionTimeoutMs, ...(expected ?? { producerId: -1, producerEpoch: -1 }) };
      const body = await this.#cluster.callNode(nodeId, apis.initProducerId, draft);
      expectSuccess(body.errorCode);
      return { producerId: body.producerId, producerEpoch: body.producerEpoch };
    });
    this.#become(identity);
  }

  async #findProtocol(): Promise<boolean> {
    const draft = { clientSoftwareName: 'jackdaw-client', clientSoftwareVersion: '1' };
    const { finalizedFeatures } = await this.#cluster.callAny(apis.apiVersions, draft);
    const level = finalizedFeatures.find(({ name }) => name === 'transaction.version')?.maxVersionLevel ?? 0;
    return level >= transactionV2Level;
  }

  async #end(committed: boolean): Promise<void> {
    if (!this.#hasBegun) return this.#become(this.#identity);
    const { transactionalId } = this.#options;
    try {
      const identity = await this.#atCoordinator(committed ? 'commit' : 'abort', async (nodeId) => {
        const draft = { transactionalId, ...this.#identity, committed };
        const options = this.#usesTransactionV2 ? {} : { maxVersion: classicVersions.endTxn };
        const body = await this.#cluster.callNode(nodeId, apis.endTxn, draft, options);
        expectSuccess(body.errorCode);
        return body.producerId < 0 ? this.#identity : { producerId: body.producerId, producerEpoch: body.producerEpoch };
      });
      this.#become(identity);
    } catch (error) {
      if (error instanceof KafkaError) this.#fail(error);
      throw error;
    }
  }

  #become(identity: ProducerIdentity): void {
    this.#identity = identity;
    this.#state = 'idle';
    this.#failure = undefined;
    this.#producer.beginTransaction(identity);
  }

  async #addPartitions(partitions: readonly TopicPartition[]): Promise<void> {
    const names = [...new Set(partitions.map(({ topic }) => topic))];
    const { transactionalId } = this.#options;
    const { producerId, producerEpoch } = this.#identity;
    const draft = {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: names.map((name) => ({
        name,
        partitions: partitions.filter(({ topic }) => topic === name).map(({ partition }) => partition),
      })),
    };
    await this.#atCoordinator('add partitions', async (nodeId) => {
      const body = await this.#cluster.callNode(nodeId, apis.addPartitionsToTxn, draft, { maxVersion: 3 });
      for (const { resultsByPartition } of body.resultsByTopicV3AndBelow) {
        for (const { partitionErrorCode } of resultsByPartition) expectSuccess(partitionErrorCode);
      }
    });
  }

  async #commitOffsets(groupId: string, offsets: readonly OffsetToCommit[], member?: CommitMember): Promise<void> {
    const names = [...new Set(offsets.map(({ topic }) => topic))];
    const draft = {
      transactionalId: this.#options.transactionalId,
      groupId,
      ...this.#identity,
      generationIdOrMemberEpoch: member?.generationId ?? -1,
      memberId: member?.memberId ?? '',
      groupInstanceId: member?.groupInstanceId ?? null,
      topics: names.map((name) => ({
        name,
        partitions: offsets
          .filter(({ topic }) => topic === name)
          .map(({ partition, offset, leaderEpoch, metadata }) => ({
            partitionIndex: partition,
            committedOffset: offset,
            committedLeaderEpoch: leaderEpoch ?? -1,
            committedMetadata: metadata ?? '',
          })),
      })),
    };
    // Do not use TxnOffsetCommit version 6, which identifies topics by id instead of by name.
    const maxVersion = this.#usesTransactionV2 ? 5 : classicVersions.txnOffsetCommit;
    await this.#retrying('send offsets', { kind: 'group', key: groupId }, async (nodeId) => {
      const body = await this.#cluster.callNode(nodeId, apis.txnOffsetCommit, draft, { maxVersion });
      for (const { partitions } of body.topics) for (const { errorCode } of partitions) expectSuccess(errorCode);
    });
  }

  #atCoordinator<T>(what: string, call: (nodeId: number) => Promise<T>): Promise<T> {
    return this.#retrying(what, { kind: 'transaction', key: this.#options.transactionalId }, call);
  }

  #retrying<T>(
    what: string,
    { kind, key }: { readonly kind: 'group' | 'transaction'; readonly key: string },
    call: (nodeId: number) => Promise<T>,
  ): Promise<T> {
    const attempt = async (): Promise<T> => {
      try {
        return await call(await this.#cluster.coordinatorOf(kind, key));
      } catch (error) {
        if (error instanceof ConnectionError || error instanceof KafkaError) this.#cluster.forgetCoordinator(kind, key);
        throw error;
      }
    };
    return this.#cluster.retrying(attempt, { what: `${what} (transactional id ${this.#options.transactionalId})` });
  }
}
