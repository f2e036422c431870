/**
 * Two producers without idempotence, one with acks=1 and one with acks=all, that write to the first partition at a fixed rate.
 *
 * They pipeline their requests and never retry, so each record shows what one broker did with one request.
 * `write-promises.ts` judges the results.
 */
import { errorMessageOf, expectDefined } from '@jackdaw/base';
import { apis, KafkaError, type Connection } from '@jackdaw/client';
import { encodeBatch, ErrorCode } from '@jackdaw/protocol';
import type { SimClient } from '../node/sim-client.ts';
import { clientPort } from '../node/sim-node.ts';
import { withRetries, type WatchedPartition, type WorkloadContext } from './context.ts';
import type { SteadyWritersPlan } from './plan.ts';
import { senderPrefix } from './senders.ts';
import { toValue } from './values.ts';

export interface Write {
  readonly value: string;
  readonly acks: 1 | -1;
  readonly nodeId: number;
  /** Identifies the connection. */
  readonly connection: object;
  readonly sentMs: number;
  /** When the client received the response, or lost the connection. */
  endedMs: number;
  outcome: 'acknowledged' | 'rejected' | 'unknown';
}

/** Starts the writers. They add each write to `writes` when they send it, from their first acknowledgement on. */
export function startSteadyWriters(context: WorkloadContext, writes: Write[]): void {
  const plan = context.plan.workload.steadyWriters;
  if (plan === undefined) return;
  for (const acks of [1, -1] as const) {
    const intervalMs = acks === 1 ? plan.acksOneIntervalMs : plan.acksAllIntervalMs;
    if (intervalMs === null) continue;
    const client = context.newClient(`${senderPrefix}steady-${acks === 1 ? 'one' : 'all'}`);
    context.run(client, 'write', () => new SteadyWriter(context, client, { plan, acks, writes }).run(intervalMs));
  }
}

interface WriterOptions {
  readonly plan: SteadyWritersPlan;
  readonly acks: Write['acks'];
  readonly writes: Write[];
}

class SteadyWriter {
  readonly #context: WorkloadContext;
  readonly #client: SimClient;
  readonly #options: WriterOptions;
  readonly #target: WatchedPartition;
  /** Requests name the topic by its id, so that none reaches a later topic of the same name. */
  readonly #topicId: string;
  readonly #connections = new Map<number, Promise<Connection>>();
  #leaderId = -1;
  #hasSucceeded = false;

  constructor(context: WorkloadContext, client: SimClient, options: WriterOptions) {
    this.#context = context;
    this.#client = client;
    this.#options = options;
    this.#target = expectDefined(context.partitions[0], 'a plan has a partition');
    this.#topicId = expectDefined(context.cluster.image?.topicByName(this.#target.topic)?.id, 'the planned topics exist');
  }

  async run(intervalMs: number): Promise<void> {
    const { cluster } = this.#context;
    const brokers = cluster.nodes.filter(({ isBroker }) => isBroker);
    // An open connection lets the first write reach a successor before its handover has ended.
    await Promise.allSettled(brokers.map(({ id }) => this.#connectionTo(id)));
    for (const { host } of brokers) cluster.world.network.slow(host, this.#client.name, this.#options.plan.responseDelayMs);
    const sent: Promise<void>[] = [];
    while (!this.#context.isDraining) {
      if (this.#leaderId < 0) this.#findLeader();
      if (this.#leaderId >= 0 && this.#context.takeRecord()) sent.push(this.#write(`${this.#client.name}-${sent.length}`));
      await this.#client.sleep(intervalMs);
    }
    await Promise.all(sent);
    this.#client.process.die('killed');
  }

  async #write(value: string): Promise<void> {
    const { recorder, cluster } = this.#context;
    const { acks, writes } = this.#options;
    const { loop } = cluster.world;
    const { name: process } = this.#client;
    const nodeId = this.#leaderId;
    const connection = this.#connectionTo(nodeId);
    const write: Write = { value, acks, nodeId, connection, sentMs: loop.nowMs, endedMs: Infinity, outcome: 'unknown' };
    if (this.#hasSucceeded) writes.push(write);
    recorder.add({ op: 'send', type: 'invoke', process, key: this.#target.key, value, isWeak: acks === 1 });
    try {
      const offset = await this.#produce(await connection, value);
      recorder.add({ op: 'send', type: 'ok', value, offset });
      write.outcome = 'acknowledged';
      this.#hasSucceeded = true;
    } catch (error) {
      recorder.add({ op: 'send', type: 'info', value, error: errorMessageOf(error) });
      this.#context.recordError(process, error, `send ${value}`);
      if (error instanceof KafkaError) write.outcome = 'rejected';
      else if (this.#connections.get(nodeId) === connection) this.#connections.delete(nodeId);
      if (nodeId === this.#leaderId) this.#findLeader();
    }
    write.endedMs = loop.nowMs;
  }

  async #produce(connection: Connection, value: string): Promise<number> {
    const bytes = Buffer.from(toValue(value, this.#context.plan.workload.recordBytes));
    const records = encodeBatch({ records: [{ key: null, value: bytes, timestamp: this.#client.process.clock.wallMs() }] });
    const { topic: name, partition: index } = this.#target;
    const topicData = [{ name, topicId: this.#topicId, partitionData: [{ index, records }] }];
    const request = { acks: this.#options.acks, timeoutMs: withRetries.requestTimeoutMs, topicData };
    const { responses } = await connection.call(apis.produce, request);
    const { errorCode, baseOffset } = expectDefined(responses[0]?.partitionResponses[0], 'the response has the partition');
    if (errorCode !== ErrorCode.NONE) throw new KafkaError(errorCode);
    return baseOffset;
  }

  #findLeader(): void {
    const { cluster } = this.#context;
    const trusted = this.#options.plan.trustsLastLeader === true && this.#leaderId >= 0 ? cluster.node(this.#leaderId) : null;
    const image = trusted?.services?.image() ?? cluster.image;
    this.#leaderId = image?.partition(this.#topicId, this.#target.partition)?.leader ?? -1;
  }

  #connectionTo(nodeId: number): Promise<Connection> {
    const { host } = this.#context.cluster.node(nodeId);
    const connection = this.#connections.get(nodeId) ?? this.#client.connectWithoutLogin(`${host}:${clientPort}`);
    this.#connections.set(nodeId, connection);
    return connection;
  }
}
