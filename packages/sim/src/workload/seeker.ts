/**
 * A consumer that sends raw Fetch requests. It keeps a fetch session for all partitions that one broker leads, seeks to random
 * offsets, and removes and re-adds partitions (KIP-227).
 *
 * Every response must contain only partitions in the session, and start with the batch that contains the requested offset.
 */
import { apis, listOffsets, type Cluster } from '@jackdaw/client';
import { eachBatch, ErrorCode, isValidCrc, readBatchHeader } from '@jackdaw/protocol';
import type { SimClient } from '../node/sim-client.ts';
import { pauseOf, pick, singleAttempt, type WatchedPartition, type WorkloadContext } from './context.ts';

const meanPauseMs = 80;
/** The last Fetch version that uses topic names. */
const maxVersion = 12;
/** The number of requests per session, after which a new session is started. */
const maxRequests = 25;

interface SessionPartition {
  readonly about: WatchedPartition;
  readonly start: number;
  readonly end: number;
  position: number;
}

export function startSeeker(context: WorkloadContext): void {
  if (!context.plan.workload.hasSeeker) return;
  const client = context.newClient('seeker', singleAttempt);
  context.run(client, 'seek', async () => {
    const cluster = await context.connect(client);
    while (!context.isDraining) {
      try {
        await new Session(context, client, cluster).run();
      } catch (error) {
        context.recordError(client.name, error, 'seek');
        await cluster.fetchMetadata(context.topics.map(({ name }) => name)).catch(() => undefined);
      }
      await client.sleep(pauseOf(client.prng, meanPauseMs));
    }
    await cluster.close();
  });
}

class Session {
  readonly #context: WorkloadContext;
  readonly #client: SimClient;
  readonly #cluster: Cluster;
  readonly #partitions = new Map<string, SessionPartition>();
  readonly #forgotten: SessionPartition[] = [];
  #id = 0;
  #epoch = 0;

  constructor(context: WorkloadContext, client: SimClient, cluster: Cluster) {
    this.#context = context;
    this.#client = client;
    this.#cluster = cluster;
  }

  async run(): Promise<void> {
    const { prng } = this.#client;
    const first = pick(prng, this.#context.partitions);
    const leader = await this.#cluster.leaderOf(first.topic, first.partition);
    for (const about of this.#context.partitions) {
      if ((await this.#cluster.leaderOf(about.topic, about.partition)) === leader) await this.#add(about);
    }
    let changed: SessionPartition[] = [...this.#partitions.values()];
    let dropped: SessionPartition[] = [];
    for (let left = maxRequests; left > 0 && !this.#context.isDraining && this.#partitions.size > 0; left--) {
      if (!(await this.#fetch(leader, changed, dropped))) return;
      [changed, dropped] = this.#change();
      await this.#client.sleep(pauseOf(prng, meanPauseMs));
    }
  }

  async #add(about: WatchedPartition): Promise<void> {
    const { topic, partition } = about;
    const [first, last] = await listOffsets(this.#cluster, [
      { topic, partition, at: 'earliest' },
      { topic, partition, at: 'latest' },
    ]);
    const start = first?.offset ?? 0;
    const end = Math.max(start, last?.offset ?? 0);
    this.#partitions.set(about.key, { about, start, end, position: this.#client.prng.between(start, end) });
  }

  /**
   * Makes random changes to the fetch session. Returns the partitions that were added or given a new fetch offset, and the
   * partitions that were removed.
   */
  #change(): [SessionPartition[], SessionPartition[]] {
    const { prng } = this.#client;
    const dropped: SessionPartition[] = [];
    const changed = new Set([...this.#partitions.values()].filter(() => prng.chance(0.5)));
    for (const entry of changed) entry.position = prng.between(entry.start, entry.end);
    if (this.#partitions.size > 1 && prng.chance(0.3)) {
      const entry = pick(prng, [...this.#partitions.values()]);
      this.#partitions.delete(entry.about.key);
      changed.delete(entry);
      this.#forgotten.push(entry);
      dropped.push(entry);
    } else if (this.#forgotten.length > 0 && prng.chance(0.3)) {
      const entry = this.#forgotten.shift();
      if (entry !== undefined) {
        this.#partitions.set(entry.about.key, entry);
        changed.add(entry);
      }
    }
    return [[...changed], dropped];
  }

  /** Sends one fetch. Returns false if the broker has no session for it, or if a partition returns an error. */
  async #fetch(leader: number, changed: readonly SessionPartition[], dropped: readonly SessionPartition[]): Promise<boolean> {
    const draft = {
      maxWaitMs: 20,
      minBytes: 1,
      maxBytes: 1_048_576,
      isolationLevel: 0,
      sessionId: this.#id,
      sessionEpoch: this.#epoch,
      topics: changed.map(({ about: { topic, partition }, position }) => ({
        topic,
        partitions: [{ partition, fetchOffset: position, partitionMaxBytes: 2_000 }],
      })),
      forgottenTopicsData: dropped.map(({ about: { topic, partition } }) => ({ topic, partitions: [partition] })),
    };
    const body = await this.#cluster.callNode(leader, apis.fetch, draft, { maxVersion, lane: 'fetch' });
    if (body.errorCode !== 0) return false;
    for (const { topic, partitions } of body.responses) {
      for (const { partitionIndex, errorCode, records } of partitions) {
        const entry = this.#partitions.get(`${topic}/${partitionIndex}`);
        if (entry === undefined) this.#reportUnexpected(`${topic}/${partitionIndex} is not in the session, and came`);
        else if (errorCode === ErrorCode.NONE) this.#expectPosition(entry, records ?? new Uint8Array(0));
        else return false;
      }
    }
    this.#id = body.sessionId;
    this.#epoch = body.sessionId === 0 ? 0 : this.#epoch + 1;
    return this.#id !== 0;
  }

  #expectPosition({ about: { key }, position }: SessionPartition, records: Uint8Array): void {
    for (const at of eachBatch(records)) {
      const { baseOffset, lastOffset } = readBatchHeader(records, at);
      if (!isValidCrc(records, at)) this.#reportUnexpected(`${key}: the batch at ${baseOffset} fails its checksum`);
      if (at > 0 || (baseOffset <= position && position <= lastOffset)) continue;
      this.#reportUnexpected(`${key}: asked for ${position}, and got the batch from ${baseOffset} to ${lastOffset}`);
    }
  }

  #reportUnexpected(error: string): void {
    this.#context.recorder.add({ op: 'unexpected', process: this.#client.name, error });
  }
}
