/**
 * Fetches raw record batches once, from given offsets. It serves tools that page through a log and decode the batches
 * elsewhere; use `Consumer` to follow a log.
 */
import { ErrorCode, zeroUuid, type FetchResponse } from '@jackdaw/protocol';
import { apis } from '@jackdaw/protocol';
import { listOffsets } from './admin/offsets.ts';
import type { Cluster } from './cluster.ts';
import { expectSuccess, KafkaError } from './errors.ts';
import type { AbortedTransaction } from './fetched-batches.ts';
import { sleepUnlessAborted } from './sleep.ts';

export interface FetchBatchesParams {
  readonly topic: string;
  readonly from: readonly { readonly partition: number; readonly offset: number }[];
  readonly isolationLevel: 'read_uncommitted' | 'read_committed';
  /** The response size limit per leader. A first batch that is larger is still returned whole. */
  readonly maxBytes: number;
}

export interface FetchedRange {
  readonly partition: number;
  readonly offset: number;
  /**
   * `empty`: there are no readable records at the offset. `later`: the response had no room for this partition, so fetch again.
   * `outside`: the offset is out of range.
   */
  readonly kind: 'data' | 'empty' | 'later' | 'outside';
  /** A view into the response buffer. The first batch may start before `offset`. */
  readonly bytes: Uint8Array;
  /** Null for read_uncommitted. */
  readonly aborted: readonly AbortedTransaction[] | null;
  /** The high watermark or last stable offset, depending on the isolation level. -1 if unknown. */
  readonly end: number;
}

/** The minimum per-partition limit. With less, partitions that have large batches would be served only one per request. */
const minShareBytes = 64 * 1024;

type FetchPosition = FetchBatchesParams['from'][number];

/** Returns one result per entry of `from`, in order. Retries after leader changes until the client's deadline. */
export async function fetchBatches(cluster: Cluster, params: FetchBatchesParams): Promise<FetchedRange[]> {
  const ranges = await fetchOnce(cluster, params);
  const withheld = ranges.filter(({ kind, offset, end }) => kind === 'empty' && offset < end);
  if (withheld.length === 0) return ranges;
  // A new leader serves its last records only once it knows the high watermark, and ListOffsets is retried until then.
  await listOffsets(
    cluster,
    withheld.map(({ partition }) => ({ topic: params.topic, partition, at: 'latest' })),
  );
  return await fetchOnce(cluster, params);
}

async function fetchOnce(cluster: Cluster, params: FetchBatchesParams): Promise<FetchedRange[]> {
  const found = new Map<FetchPosition, FetchedRange>();
  await cluster.retrying(() => fetchFromLeaders(cluster, params, found), { what: `read ${params.topic}` });
  return params.from.map((position) => found.get(position) as FetchedRange);
}

/** Fetches from all leaders in parallel. Waits for every response, then throws the first error. */
async function fetchFromLeaders(
  cluster: Cluster,
  params: FetchBatchesParams,
  found: Map<FetchPosition, FetchedRange>,
): Promise<void> {
  const byLeader = new Map<number, FetchPosition[]>();
  for (const position of params.from) {
    if (found.has(position)) continue;
    const leader = await cluster.leaderOf(params.topic, position.partition);
    const ofLeader = byLeader.get(leader);
    if (ofLeader === undefined) byLeader.set(leader, [position]);
    else ofLeader.push(position);
  }
  const rounds = [...byLeader].map(([leader, from]) => fetchFromLeader(cluster, leader, { params: { ...params, from }, found }));
  const failure = (await Promise.allSettled(rounds)).find((result) => result.status === 'rejected');
  if (failure !== undefined) throw failure.reason;
}

async function fetchFromLeader(
  cluster: Cluster,
  leader: number,
  { params, found }: { readonly params: FetchBatchesParams; readonly found: Map<FetchPosition, FetchedRange> },
): Promise<void> {
  const { topic, from, isolationLevel, maxBytes } = params;
  const topicId = cluster.cachedTopic(topic)?.topicId ?? zeroUuid;
  const partitionMaxBytes = Math.max(Math.min(minShareBytes, maxBytes), Math.floor(maxBytes / from.length));
  const partitions = from.map(({ partition, offset }) => ({ partition, fetchOffset: offset, partitionMaxBytes }));
  const isCommittedOnly = isolationLevel === 'read_committed';
  const limits = { maxWaitMs: 0, minBytes: 0, maxBytes, isolationLevel: isCommittedOnly ? 1 : 0 };
  const hasMoved = (): boolean => from.every(({ partition }) => (cluster.cachedLeaderOf(topic, partition) ?? leader) !== leader);
  const response = await cluster.callLeader(
    leader,
    apis.fetch,
    { ...limits, topics: [{ topic, topicId, partitions }] },
    { watch: { topics: [topic], hasMoved }, ...(topicId === zeroUuid && { maxVersion: 12 }) },
  );
  expectSuccess(response.errorCode);
  const results = new Map(response.responses.flatMap((one) => one.partitions.map((part) => [part.partitionIndex, part])));
  // A throttled fetch returns no partitions, so wait for the throttle time.
  if (results.size === 0) await sleepUnlessAborted(cluster.options.platform.scheduler, response.throttleTimeMs, undefined);
  const hasData = [...results.values()].some(({ records }) => (records?.length ?? 0) > 0);
  for (const position of from) {
    const part = results.get(position.partition);
    found.set(
      position,
      part === undefined ? { ...position, ...none, kind: 'later' } : toFetchedRange(position, part, { hasData, isCommittedOnly }),
    );
  }
}

type FetchPart = FetchResponse['responses'][number]['partitions'][number];

function toFetchedRange(
  position: FetchPosition,
  part: FetchPart,
  { hasData, isCommittedOnly }: { readonly hasData: boolean; readonly isCommittedOnly: boolean },
): FetchedRange {
  const { errorCode, records, abortedTransactions: aborted, highWatermark, lastStableOffset } = part;
  if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) return { ...position, ...none, kind: 'outside' };
  if (errorCode !== 0) throw new KafkaError(errorCode);
  const end = isCommittedOnly ? lastStableOffset : highWatermark;
  if (records !== null && records.length > 0) return { ...position, kind: 'data', bytes: records, aborted, end };
  return { ...position, ...none, kind: hasData && position.offset < end ? 'later' : 'empty', end };
}

const none = { bytes: new Uint8Array(0), aborted: null, end: -1 };
