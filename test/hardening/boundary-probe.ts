/** A broker with a topic, a compacted topic, a group and a queue, and the checks that it survives an admin request. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { Cluster } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { apis, encodeBatch, ErrorCode, errorName } from '@jackdaw/protocol';
import { Worker } from '@jackdaw/queue';
import { startCluster, type ClusterOptions, type TestCluster } from '@jackdaw/testing';

export const seed = Number(process.env['FUZZ_SEED'] ?? 20_260_101);

const topics = ['orders', 'prices', 'mail'];

export class ProbedBroker {
  readonly cluster: TestCluster;
  readonly #warnings: string[] = [];
  #topicIds: string[] = [];
  #count = 0;

  private constructor(cluster: TestCluster) {
    this.cluster = cluster;
  }

  static async start(context: TestContext, { config, secure = false }: ClusterOptions = {}): Promise<ProbedBroker> {
    const cluster = await startCluster({
      secure,
      topics: { orders: {}, prices: { configs: { 'cleanup.policy': 'compact' } } },
      config: {
        'log.retention.check.interval.ms': 50,
        'log.cleaner.backoff.ms': 50,
        'offsets.topic.num.partitions': 1,
        'share.coordinator.state.topic.num.partitions': 1,
        ...config,
      },
    });
    const broker = new ProbedBroker(cluster);
    const onWarning = ({ name, stack }: Error) => name.startsWith('Timeout') && broker.#warnings.push(stack ?? name);
    process.on('warning', onWarning);
    context.after(() => (process.off('warning', onWarning), cluster.stop()));
    await cluster.createQueue('mail', { partitions: 1 });
    const metadata = await (await cluster.client()).fetchMetadata(topics);
    broker.#topicIds = topics.map((name) => metadata.topics.find((one) => one.name === name)?.topicId ?? '');
    await broker.expectServing('the start');
    return broker;
  }

  /** Runs `work` on new connections, as a command does. */
  async withNewClient<T>(work: (client: Cluster) => Promise<T>): Promise<T> {
    const { bootstrapServers, login } = this.cluster;
    const client = await Cluster.connect({ bootstrapServers, ...(login !== null && { tls: { ca: login.ca }, sasl: login }) });
    try {
      return await work(client);
    } finally {
      await client.close();
    }
  }

  /** Writes, reads, commits and joins groups, without retries. Every request must get a response. Returns their errors. */
  async exercise(what: string): Promise<string[]> {
    const responses = await this.#sendWorkload().catch((cause: unknown) => {
      throw new Error(`no response after ${what}\n${this.cluster.logs().slice(-2_000)}`, { cause });
    });
    const errors = errorsIn(responses);
    assert.ok(!errors.includes('UNKNOWN_SERVER_ERROR'), `${what}: ${errors.join()}`);
    return errors;
  }

  async #sendWorkload(): Promise<unknown[]> {
    const client = await this.cluster.client();
    const memberId = `member-${this.#count++}`;
    const bytes = Buffer.from(JSON.stringify(memberId));
    const partitionData = () => [
      {
        index: 0,
        records: encodeBatch({ records: [{ key: Buffer.from('k'), value: bytes, timestamp: Date.now(), headers: [] }] }),
      },
    ];
    const topicData = this.#topicIds.map((topicId) => ({ topicId, partitionData: partitionData() }));
    const produced = await client.callNode(1, apis.produce, { acks: -1, timeoutMs: 5_000, topicData });
    const [orders = '', , mail = ''] = this.#topicIds;
    const fetchOffset = Math.max(0, produced.responses[0]?.partitionResponses[0]?.baseOffset ?? 0);
    const member = { memberId, memberEpoch: 0, subscribedTopicNames: ['orders'] };
    const jobs = { groupId: 'mail', memberId, maxWaitMs: 0, minBytes: 0, maxRecords: 10, batchSize: 10, forgottenTopicsData: [] };
    const calls = [
      () => {
        const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: 1_000 }];
        return client.callNode(1, apis.fetch, { maxWaitMs: 0, minBytes: 0, topics: [{ topicId: orders, partitions }] });
      },
      () => client.callNode(1, apis.findCoordinator, { keyType: 0, coordinatorKeys: ['billing'] }),
      () =>
        client.callNode(1, apis.consumerGroupHeartbeat, {
          ...member,
          groupId: 'billing',
          rebalanceTimeoutMs: 1_000,
          topicPartitions: [],
        }),
      () => client.callNode(1, apis.consumerGroupHeartbeat, { groupId: 'billing', memberId, memberEpoch: -1 }),
      () => {
        const partitions = [{ partitionIndex: 0, committedOffset: fetchOffset, committedMetadata: '' }];
        const offsets = [{ name: 'orders', topicId: orders, partitions }];
        return client.callNode(1, apis.offsetCommit, { groupId: 'billing', generationIdOrMemberEpoch: -1, topics: offsets });
      },
      () => client.callNode(1, apis.shareGroupHeartbeat, { ...member, groupId: 'mail', subscribedTopicNames: ['mail'] }),
      () =>
        client.callNode(1, apis.shareFetch, {
          ...jobs,
          shareSessionEpoch: 0,
          topics: [{ topicId: mail, partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }],
        }),
      () => client.callNode(1, apis.shareFetch, { ...jobs, shareSessionEpoch: -1, topics: [] }),
      () => client.callNode(1, apis.shareGroupHeartbeat, { groupId: 'mail', memberId, memberEpoch: -1 }),
      () => client.callNode(1, apis.describeLimits, {}),
      () => client.callNode(1, apis.describeHealth, { wantsAddressCheck: false }),
    ];
    const responses: unknown[] = [produced];
    for (const call of calls) responses.push(await call());
    return responses;
  }

  async expectServing(what: string): Promise<void> {
    const isServing = async () => (assert.deepEqual(await this.exercise(what), []), true);
    await retryUntil(`the broker serves after ${what}`, isServing, { timeoutMs: 60_000 });
    assert.deepEqual(this.#warnings, [], what);
    assert.deepEqual(this.cluster.logs().match(/^\S+ broker 1 (error|fatal).*/gm), null, what);
  }

  async expectJobsToRun(): Promise<void> {
    const seen = new Set<unknown>();
    const worker = new Worker('mail', ({ data }) => void seen.add(data), {
      brokers: this.cluster.bootstrapServers,
      concurrency: 50,
    });
    try {
      await this.cluster.produce('mail', ['"last"']);
      await retryUntil('the last job has run', () => seen.has('last'), { timeoutMs: 60_000 });
    } finally {
      await worker.close();
    }
  }

  async restart(how: 'kill' | 'stop'): Promise<void> {
    await (await this.cluster.client()).close();
    await this.cluster.broker(1)[how]();
    await this.cluster.broker(1).start();
  }
}

/** Returns the names of the error codes at any depth of a response. */
export function errorsIn(value: unknown): string[] {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return [];
  return Object.entries(value).flatMap(([name, member]: [string, unknown]) =>
    name === 'errorCode' && member !== ErrorCode.NONE ? [errorName(member as ErrorCode)] : errorsIn(member),
  );
}
