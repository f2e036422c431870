/**
 * ListOffsets: finds the earliest or latest offset of partitions, or the offset for a timestamp.
 */
import { ErrorCode } from '@jackdaw/protocol';
import { apis } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { KafkaError } from '../errors.ts';
import { partitionKey, type TopicPartition } from '../records.ts';

/** `maxTimestamp`: the record with the largest timestamp (KIP-734). */
export type OffsetSpec = 'earliest' | 'latest' | 'maxTimestamp' | { readonly timestamp: number };

export interface OffsetQuery extends TopicPartition {
  readonly at: OffsetSpec;
}

export interface FoundOffset extends TopicPartition {
  /** -1 if no record has a timestamp at or after the requested one. */
  readonly offset: number;
  readonly timestamp: number;
  readonly leaderEpoch: number;
}

export interface ListOffsetsOptions {
  /** `read_committed` counts "latest" as the last stable offset. */
  readonly isolationLevel?: 'read_uncommitted' | 'read_committed';
  /** Includes records whose delivery delay has not elapsed. Jackdaw only; requires CLUSTER_ACTION. */
  readonly withDelayed?: boolean;
  readonly deadlineMs?: number;
  /** Ends the retries. */
  readonly signal?: AbortSignal;
}

/** Returns one result per query, in order. Throws if any partition cannot be resolved before the deadline. */
export async function listOffsets(
  cluster: Cluster,
  queries: readonly OffsetQuery[],
  options: ListOffsetsOptions = {},
): Promise<FoundOffset[]> {
  const found = new Map<OffsetQuery, FoundOffset>();
  const { deadlineMs, signal } = options;
  const retry = { ...(deadlineMs !== undefined && { deadlineMs }), ...(signal !== undefined && { signal }) };
  await cluster.retrying(() => queryLeaders(cluster, { queries, found, options }), { what: 'list offsets', ...retry });
  return queries.map((query) => found.get(query) as FoundOffset);
}

interface Search {
  readonly queries: readonly OffsetQuery[];
  readonly found: Map<OffsetQuery, FoundOffset>;
  readonly options: ListOffsetsOptions;
}

/** Sends each unresolved query to its partition's leader. Waits for all responses, then throws the first error. */
async function queryLeaders(cluster: Cluster, search: Search): Promise<void> {
  const byLeader = new Map<number, OffsetQuery[]>();
  for (const query of search.queries) {
    if (search.found.has(query)) continue;
    const leader = await cluster.leaderOf(query.topic, query.partition);
    byLeader.set(leader, [...(byLeader.get(leader) ?? []), query]);
  }
  const rounds = [...byLeader].map(([leader, queries]) => queryLeader(cluster, leader, { ...search, queries }));
  const failure = (await Promise.allSettled(rounds)).find((result) => result.status === 'rejected');
  if (failure !== undefined) throw failure.reason;
}

async function queryLeader(cluster: Cluster, leader: number, { queries, found, options }: Search): Promise<void> {
  // A partition may be queried twice (earliest and latest), but may appear only once in a request.
  for (const batch of withoutRepeats(queries)) {
    const topics = Array.from(
      Map.groupBy(batch, ({ topic }) => topic),
      ([name, ofTopic]) => ({
        name,
        partitions: ofTopic.map((query) => ({ partitionIndex: query.partition, timestamp: wireTimestamp(query.at) })),
      }),
    );
    const isolationLevel = options.isolationLevel === 'read_committed' ? 1 : 0;
    const body = await cluster.callNode(leader, apis.listOffsets, {
      replicaId: -1,
      isolationLevel,
      withDelayed: options.withDelayed ?? false,
      topics,
      timeoutMs: cluster.options.requestTimeoutMs,
    });
    const results = new Map(
      body.topics.flatMap((topic) => topic.partitions.map((part) => [partitionKey(topic.name, part.partitionIndex), part])),
    );
    for (const query of batch) {
      const result = results.get(partitionKey(query.topic, query.partition));
      const errorCode = result?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
      if (result === undefined || errorCode !== 0) throw new KafkaError(errorCode);
      const { topic, partition } = query;
      found.set(query, { topic, partition, offset: result.offset, timestamp: result.timestamp, leaderEpoch: result.leaderEpoch });
    }
  }
}

function withoutRepeats(queries: readonly OffsetQuery[]): OffsetQuery[][] {
  const batches: { readonly seen: Set<string>; readonly queries: OffsetQuery[] }[] = [];
  for (const query of queries) {
    const key = partitionKey(query.topic, query.partition);
    let batch = batches.find((candidate) => !candidate.seen.has(key));
    if (batch === undefined) {
      batch = { seen: new Set(), queries: [] };
      batches.push(batch);
    }
    batch.seen.add(key);
    batch.queries.push(query);
  }
  return batches.map((batch) => batch.queries);
}

function wireTimestamp(at: OffsetSpec): number {
  if (at === 'latest') return -1;
  if (at === 'earliest') return -2;
  return at === 'maxTimestamp' ? -3 : at.timestamp;
}
