/**
 * `GET /topics/T/partitions/P/records?offset=0`: reads from an offset without a consumer. This is Redpanda's extension of the
 * API.
 */
import {
  fetchBatches,
  findOpenTransactions,
  KafkaError,
  listOffsets,
  openTransactionsHeader,
  openTransactionsText,
  sleepUnlessAborted,
  type Cluster,
  type ConsumedRecord,
} from '@jackdaw/client';
import { wholeIn } from '@jackdaw/http';
import { int32Max } from '@jackdaw/protocol';
import { type RouteResponse, type Call, type Route } from '../http/call.ts';
import { acceptedFormat } from '../http/media-types.ts';
import { isolationIn, type IsolationLevel } from '../http/query-choices.ts';
import { queryNameCheck } from '../http/query-names.ts';
import { restCodes, RestError } from '../http/rest-error.ts';
import { partitionIn, topicOf } from '../topics/find-topic.ts';
import { rowsOf } from './record-rows.ts';
import { markRecords } from './record-statuses.ts';

const expectQueryNames = queryNameCheck('offset', 'timeout', 'max_bytes', 'isolation');

const defaultBytes = 1024 * 1024;
export const maxResponseBytes = 4 * 1024 * 1024;
/**
 * The size of one fetch, which matches the most that the record decoder returns per call. A larger first batch is still fetched
 * in full.
 */
const maxFetchBytes = 1024 * 1024;
/** The memory for one fetch, its decompressed and decoded records, and their JSON. */
const readCostBytes = 4 * maxFetchBytes;
export const maxTimeoutMs = 60_000;
/** The interval for polling the log end offset. */
const pollIntervalMs = 100;

export const partitionReadRoutes: readonly Route[] = [
  { method: 'GET', path: '/topics/:topic/partitions/:partition/records', handle: readPartition },
];

interface ReadParams {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly maxBytes: number;
  readonly timeoutMs: number;
  readonly isolationLevel: IsolationLevel;
}

async function readPartition(call: Call): Promise<RouteResponse> {
  const { query, request, withClient } = call;
  expectQueryNames(query);
  const format = acceptedFormat(request) ?? 'binary';
  const { name: topic, partitions } = await topicOf(call);
  const params: ReadParams = {
    topic,
    partition: partitionIn(call.parameters['partition'] ?? '', partitions.size),
    offset: wholeIn(query, 'offset', { min: 0, max: Number.MAX_SAFE_INTEGER, fallback: 0 }),
    maxBytes: wholeIn(query, 'max_bytes', { min: 1, max: int32Max, fallback: defaultBytes }),
    timeoutMs: timeoutIn(query, 0),
    isolationLevel: isolationIn(query),
  };
  const records = await withClient(async (cluster) => {
    const found = await readFrom(call, cluster, params);
    if (params.isolationLevel === 'read_uncommitted') return markRecords(call, cluster, found);
    const open = found.length === 0 ? await findOpenTransactions(cluster, [params]) : [];
    if (open.length > 0) call.response.setHeader(openTransactionsHeader, openTransactionsText(open));
    return found;
  });
  return (await rowsOf(call, records, format)).response;
}

async function readFrom(call: Call, cluster: Cluster, params: ReadParams): Promise<ConsumedRecord[]> {
  const { host, decoder, scope } = call;
  const { topic, partition, timeoutMs, isolationLevel } = params;
  const endMs = host.clock.monotonicMs() + timeoutMs;
  const expectWanted = (): void => scope.signal.throwIfAborted();
  let { offset } = params;
  const maxBytes = Math.min(params.maxBytes, maxResponseBytes);
  for (;;) {
    const fetchBytes = Math.min(maxBytes, maxFetchBytes);
    const fetchParams = { topic, from: [{ partition, offset }], isolationLevel, maxBytes: fetchBytes };
    // Reserve the full cost before fetching, because the size of the fetch response is not known until it is already in memory.
    await scope.admit(readCostBytes);
    const [found] = await fetchBatches(cluster, fetchParams);
    if (found === undefined || found.kind === 'outside') throw outside(params);
    if (found.kind === 'data') {
      const { bytes, aborted } = found;
      let reservedBytes = 0;
      const reserve = (more: number): void => {
        scope.reserve(more);
        reservedBytes += more;
      };
      const fetched = { topic, partition, bytes, fromOffset: offset, aborted };
      const { records, nextOffset } = await decoder.decode(fetched, { owner: scope.owner, reserve, cluster, expectWanted });
      scope.tryReserveAhead(Math.min(2 * reservedBytes, Math.max(0, readCostBytes - reservedBytes)));
      if (records.length > 0) return within(records, maxBytes);
      // The fetch held only transaction markers, aborted records or batches emptied by compaction, so fetch again after them.
      offset = nextOffset;
      scope.release(reservedBytes);
      continue;
    }
    scope.tryReserveAhead(0);
    if (!(await waitForRecords(call, cluster, { ...params, offset, endMs }))) return [];
  }
}

/** Waits for the end offset to advance, without reserving memory for records. Returns false if it has not by `endMs`. */
async function waitForRecords(
  { host, signal, user }: Call,
  cluster: Cluster,
  { topic, partition, offset, isolationLevel, endMs }: ReadParams & { readonly endMs: number },
): Promise<boolean> {
  while (host.clock.monotonicMs() < endMs) {
    await sleepUnlessAborted(host.scheduler, pollIntervalMs, signal).catch(() => undefined);
    signal.throwIfAborted();
    host.onWaitingRead(user, topic);
    const [end] = await listOffsets(cluster, [{ topic, partition, at: 'latest' }], { isolationLevel });
    if (end?.offset !== offset) return true;
  }
  return false;
}

/** Returns the leading records that fit in `maxBytes`, but at least one. */
function within(records: readonly ConsumedRecord[], maxBytes: number): ConsumedRecord[] {
  let bytes = 0;
  const fitting = records.findIndex(({ key, value }, i) => {
    bytes += (key?.length ?? 0) + (value?.length ?? 0);
    return bytes > maxBytes && i > 0;
  });
  return records.slice(0, fitting < 0 ? records.length : fitting);
}

function outside({ topic, partition, offset }: ReadParams): RestError {
  const { message } = new KafkaError(1);
  const remedy = `GET /topics/${topic}/partitions/${partition}/offsets returns the valid range`;
  return new RestError(restCodes.badKafkaRequest, `offset=${offset}: ${message}; ${remedy}`);
}

/**
 * Reads the `timeout` parameter, capped at `maxTimeoutMs`. A client that asks for longer gets an empty response at the cap, and
 * polls again.
 */
export function timeoutIn(query: URLSearchParams, fallback: number): number {
  return Math.min(maxTimeoutMs, wholeIn(query, 'timeout', { min: 0, max: Number.MAX_SAFE_INTEGER, fallback }));
}
