/**
 * Transactional producers, which write several records to arbitrary partitions atomically.
 *
 * They commit, abort, leave transactions to time out, and take over each other's transactional ids, which leaves zombies that
 * keep writing. history/checker-transactions.ts checks what consumers see.
 */
import { errorMessageOf } from '@jackdaw/base';
import {
  KafkaError,
  partitionKey,
  Producer,
  TimeoutError,
  TransactionalProducer,
  updateFeatures,
  type Cluster,
} from '@jackdaw/client';
import { transactionNotAtRest } from '../cluster/at-rest.ts';
import type { SimClient } from '../node/sim-client.ts';
import { withRetries, pauseOf, pick, type WorkloadContext } from './context.ts';
import { hasOwnEpochs, lateRequestsOf } from './plan.ts';
import { senderPrefix } from './senders.ts';
import { toValue } from './values.ts';

const restartPauseMs = 200;
const sharedIdChance = 0.3;
const deliveryTimeoutMs = 4_000;
/** The maximum number of attempts to commit a transaction when the commit keeps timing out. */
const commitAttempts = 3;

export function startTransactors(context: WorkloadContext): void {
  const { transactors = 0, raisesTransactionVersion = false } = context.plan.workload;
  if (raisesTransactionVersion) startUpgrade(context);
  for (let i = 1; i <= transactors; i++) {
    const client = context.newClient(`${senderPrefix}txn-${i}`, withRetries, lateRequestsOf(context.plan.workload));
    context.recorder.idempotent.add(client.name);
    const transactionalId = client.prng.chance(sharedIdChance) ? 'txn-shared' : `txn-${i}`;
    context.run(client, 'write transactions', () => new Transactor(context, client, transactionalId).run());
  }
}

class Transactor {
  readonly #context: WorkloadContext;
  readonly #client: SimClient;
  readonly #transactionalId: string;
  readonly #transactions: Transactions;

  constructor(context: WorkloadContext, client: SimClient, transactionalId: string) {
    this.#context = context;
    this.#client = client;
    this.#transactionalId = transactionalId;
    this.#transactions = new Transactions(context, client);
  }

  async run(): Promise<void> {
    const context = this.#context;
    const cluster = await context.connect(this.#client);
    while (!context.isDraining) {
      try {
        await this.#live(cluster);
      } catch (error) {
        context.recordError(this.#client.name, error, 'write transactions');
      }
      await this.#client.sleep(pauseOf(this.#client.prng, restartPauseMs));
    }
    await cluster.close();
  }

  /** Runs transactions for the lifetime of one producer instance. */
  async #live(cluster: Cluster): Promise<void> {
    const { prng } = this.#client;
    const { pauseMs } = this.#context.plan.workload;
    const producer = await openProducer(this.#client, cluster, this.#transactionalId);
    for (let left = prng.between(1, 15); left > 0 && !this.#context.isDraining; left--) {
      const isOpen = await this.#transact(producer);
      if (!isOpen) return;
      await this.#client.sleep(pauseOf(prng, pauseMs));
    }
    await producer.close();
  }

  /** Runs one transaction. Returns false if the producer cannot be used any more. */
  async #transact(producer: TransactionalProducer): Promise<boolean> {
    const context = this.#context;
    const { prng } = this.#client;
    const transaction = this.#transactions.begin(producer);
    const { maxBurst } = context.plan.workload;
    const sent: Promise<void>[] = [];
    for (let left = prng.between(1, maxBurst + 1); left > 0 && context.takeRecord(); left--) {
      const { topic, partition } = pick(prng, context.partitions);
      sent.push(transaction.send({ topic, partition }));
      if (prng.chance(0.3)) await this.#client.sleep(pauseOf(prng, 20));
      // Occasionally pause for longer than some transaction timeouts.
      if (prng.chance(0.03)) await this.#client.sleep(pauseOf(prng, 800));
    }
    const share = prng.float();
    // Abandon the transaction, to be aborted by its timeout or by the next producer with this id.
    if (share < 0.05) return false;
    return (share < 0.25 ? await transaction.abort() : await transaction.commit()) !== 'lost';
  }
}

/**
 * Waits until no transaction is open, and then writes a final record to each partition. If a log ended with a transaction
 * marker, a consumer group could not commit the log's end offset.
 */
export async function closeLogs(context: WorkloadContext, client: SimClient, cluster: Cluster): Promise<void> {
  const { recorder, plan } = context;
  while (transactionNotAtRest(context.cluster) !== null) await client.sleep(100);
  const producer = new Producer(cluster, {
    idempotent: true,
    requestTimeoutMs: withRetries.requestTimeoutMs,
    deliveryTimeoutMs: 600_000,
  });
  recorder.idempotent.add(client.name);
  for (const { key, topic, partition } of context.partitions) {
    const value = `${client.name}-${key}`;
    recorder.add({ op: 'send', type: 'invoke', process: client.name, key, value });
    const { offset } = await producer.send({ topic, partition, value: toValue(value, plan.workload.recordBytes) });
    recorder.add({ op: 'send', type: 'ok', value, offset });
  }
  await producer.close();
}

/** Starts an operator that upgrades `transaction.version` while transactions are running. */
function startUpgrade(context: WorkloadContext): void {
  const client = context.newClient('txn-operator');
  context.run(client, 'raise transaction.version', async () => {
    const cluster = await context.connect(client);
    await client.sleep(client.prng.between(200, context.plan.chaosMs));
    for (let isDone = false; !isDone;) {
      try {
        await updateFeatures(cluster, [{ name: 'transaction.version', level: 2 }]);
        isDone = true;
      } catch (error) {
        context.recordError(client.name, error, 'raise transaction.version');
        await client.sleep(restartPauseMs);
      }
    }
    await cluster.close();
  });
}

export function openProducer(client: SimClient, cluster: Cluster, transactionalId: string): Promise<TransactionalProducer> {
  const { prng } = client;
  return TransactionalProducer.open(cluster, {
    transactionalId,
    transactionTimeoutMs: prng.chance(0.3) ? prng.between(200, 1_000) : prng.between(2_000, 5_000),
    deliveryTimeoutMs,
    requestTimeoutMs: withRetries.requestTimeoutMs,
    lingerMs: prng.below(3),
    batchSizeBytes: prng.between(100, 2_000),
  });
}

interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** Starts one client's transactions and records them in the history. */
export class Transactions {
  readonly #context: WorkloadContext;
  readonly #client: SimClient;
  #begun = 0;
  #sent = 0;

  constructor(context: WorkloadContext, client: SimClient) {
    this.#context = context;
    this.#client = client;
  }

  begin(producer: TransactionalProducer): RecordedTransaction {
    producer.begin();
    const name = `${this.#client.name}/${this.#begun++}`;
    const nextValue = (): string => `${this.#client.name}-${this.#sent++}`;
    return new RecordedTransaction({ context: this.#context, client: this.#client, producer, name, nextValue });
  }
}

interface TransactionOptions {
  readonly context: WorkloadContext;
  readonly client: SimClient;
  readonly producer: TransactionalProducer;
  readonly name: string;
  readonly nextValue: () => string;
}

/** `lost` means that the producer is unusable and the transaction's outcome is unknown. */
type Outcome = 'committed' | 'aborted' | 'lost';

class RecordedTransaction {
  readonly #options: TransactionOptions;

  constructor(options: TransactionOptions) {
    this.#options = options;
  }

  /** Sends a record and resolves when the send completes. Never rejects. */
  async send({ topic, partition }: TopicPartition, copyOf?: { readonly key: string; readonly offset: number }): Promise<void> {
    const { context, client, producer, name: transaction, nextValue } = this.#options;
    const { recorder, plan } = context;
    const value = nextValue();
    const key = partitionKey(topic, partition);
    const part = copyOf === undefined ? { transaction } : { transaction, copyOf };
    recorder.add({ op: 'send', type: 'invoke', process: client.name, key, value, ...part });
    try {
      const { offset } = await producer.send({ topic, partition, value: toValue(value, plan.workload.recordBytes) });
      recorder.add({ op: 'send', type: 'ok', value, offset });
    } catch (error) {
      recorder.add({ op: 'send', type: 'info', value, error: errorMessageOf(error) });
      context.recordError(client.name, error, `send ${value}`);
    }
  }

  async commit(): Promise<Outcome> {
    const { client, producer } = this.#options;
    this.#record('commit');
    for (let attempt = 1; attempt <= commitAttempts; attempt++) {
      try {
        await producer.commit();
        this.#record('committed');
        return 'committed';
      } catch (error) {
        this.#recordError(error, 'commit');
        if (error instanceof KafkaError || !(error instanceof TimeoutError)) break;
      }
      // After a commit timeout, sometimes try to abort instead. The response reveals the actual outcome.
      if (client.prng.chance(0.2)) break;
    }
    return this.abort();
  }

  async abort(): Promise<Outcome> {
    const { producer, context } = this.#options;
    try {
      await producer.abort();
      // Record the abort only from transaction version 2 on. In earlier versions, an abort can report success although an earlier
      // commit attempt went through.
      if (hasOwnEpochs(context.plan.workload)) this.#record('aborted');
      return 'aborted';
    } catch (error) {
      this.#recordError(error, 'abort');
      return 'lost';
    }
  }

  #record(type: 'commit' | 'committed' | 'aborted'): void {
    const { context, client, name } = this.#options;
    context.recorder.add({ op: 'transaction', type, process: client.name, name });
  }

  #recordError(error: unknown, what: string): void {
    const { context, client, name } = this.#options;
    context.recordError(client.name, error, `${what} ${name}`);
    context.cluster.note(client.name, `${what} ${name}: ${errorMessageOf(error)}`);
  }
}
