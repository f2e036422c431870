/**
 * Fetches and scans offset ranges of a topic's partitions. One fetch and scan is a step of a page, download or tail.
 *
 * Each search runs one step at a time, only a few steps run concurrently, and users take turns. This bounds memory however many
 * users search, and an abandoned search stops after its current step.
 */
import {
  fetchBatches,
  listOffsets,
  readStatusRanges,
  schemaKeyOf,
  type Cluster,
  type FetchedRange,
  type SchemaName,
  type StatusRange,
  type StatusReader,
} from '@jackdaw/client';
import { ApiError } from '@jackdaw/http';
import { eachBatch, isBatchPrefix, readBatchHeader } from '@jackdaw/protocol';
import type { ConsoleHost } from '../host.ts';
import type { OffsetRange } from './positions.ts';
import type { RegisteredSchema } from './scan-schemas.ts';
import type { ScannedPart, ScanRequest } from './scan-request.ts';

/** An offset range and the offset to fetch from in this step. For a tail, the range ends at Infinity. */
export interface RequestedRange extends Readonly<OffsetRange> {
  readonly offset: number;
}

/** The records found in a range, and the part of the range that remains to be read. */
export interface SteppedPart extends ScannedPart {
  /** The end of the readable log, or −1 if this step did not learn it. */
  readonly end: number;
  /** The requested offset, if it is no longer in the log. */
  readonly deletedOffset?: number;
}

export type SchemaLookup = (name: SchemaName) => Promise<RegisteredSchema | null>;

export interface Step extends Omit<ScanRequest, 'parts' | 'schemas'> {
  /** Looks up a schema as the user, so that a filter can match decoded records. Absent if the broker has no registry. */
  readonly schemaOf?: SchemaLookup | undefined;
  readonly wanted: readonly RequestedRange[];
  readonly isCommittedOnly: boolean;
  /** The user that the step is scheduled under. */
  readonly owner: string;
  /** Aborted when the request is cancelled. */
  readonly signal: AbortSignal;
}

/** The fetch size per leader and step. A larger batch is still read in full. */
const maxBytes = 1024 * 1024;
const maxSteps = 4;
/**
 * The limit on concurrent steps for admitting a user who has no step running. It is higher than `maxSteps`, so that such a user
 * does not wait for the slow steps of other users.
 */
const maxStepsWithFirst = 16;

export class LogReader {
  readonly #host: Pick<ConsoleHost, 'scan' | 'largeBatches'>;
  /** The queued steps by owner, in round-robin order. */
  readonly #waiting = new Map<string, (() => void)[]>();
  /** The owner of each step in progress. */
  readonly #running: string[] = [];

  constructor(host: Pick<ConsoleHost, 'scan' | 'largeBatches'>) {
    this.#host = host;
  }

  /**
   * Runs one step and returns the results in the order of the ranges. Partitions that did not fit in the fetch response should
   * come first in the next step.
   */
  async take(cluster: Cluster, step: Step): Promise<SteppedPart[]> {
    await new Promise<void>((resolve) => {
      const waiting = this.#waiting.get(step.owner) ?? [];
      this.#waiting.set(step.owner, waiting);
      waiting.push(resolve);
      this.#startWaiting();
    });
    try {
      throwIfCancelled(step);
      return await this.#fetch(cluster, step);
    } finally {
      this.#running.splice(this.#running.indexOf(step.owner), 1);
      this.#startWaiting();
    }
  }

  #startWaiting(): void {
    for (const [owner, waiting] of this.#waiting) {
      if (this.#running.length >= (this.#running.includes(owner) ? maxSteps : maxStepsWithFirst)) continue;
      this.#waiting.delete(owner);
      if (waiting.length > 1) this.#waiting.set(owner, waiting);
      this.#running.push(owner);
      waiting.shift()?.();
    }
  }

  async #fetch(cluster: Cluster, step: Step): Promise<SteppedPart[]> {
    const { topic, wanted: requested, isCommittedOnly, owner } = step;
    const isolationLevel = isCommittedOnly ? 'read_committed' : 'read_uncommitted';
    const fetched = await fetchBatches(cluster, { topic, from: requested, isolationLevel, maxBytes });
    const statuses = isCommittedOnly ? [] : await this.#statusesOf(cluster, step, fetched);
    const large = fetched.find(({ bytes }) => isBatchPrefix(bytes));
    if (large === undefined) return this.#scanFetched(cluster, step, fetched, statuses);
    // The fetch returned only the start of each large batch. To bound memory, this step reads one of them in full, and marks the
    // other partitions with a large batch to be read in a later step.
    const rest = fetched.map((range): FetchedRange => (isBatchPrefix(range.bytes) ? { ...range, kind: 'later' } : range));
    const reader = { cluster, owner, expectWanted: () => throwIfCancelled(step) };
    return this.#host.largeBatches.read({ ...large, topic, fromOffset: large.offset }, reader, (whole) =>
      this.#scanFetched(cluster, step, rest.with(fetched.indexOf(large), whole), statuses),
    );
  }

  /** Finds the records of each fetched range that are not committed. */
  async #statusesOf(cluster: Cluster, step: Step, fetched: readonly FetchedRange[]): Promise<StatusRange[][]> {
    const { topic, owner } = step;
    const largeReader = { cluster, owner, expectWanted: () => throwIfCancelled(step) };
    const reader: StatusReader = { cluster, readLarge: (prefix, use) => this.#host.largeBatches.read(prefix, largeReader, use) };
    const statuses: StatusRange[][] = [];
    for (const { kind, partition, offset, bytes, end } of fetched) {
      // A prefix does not tell where its batch ends. The batch has one status, which its first offset decides.
      const last = isBatchPrefix(bytes) ? undefined : [...eachBatch(bytes)].at(-1);
      const to = last === undefined ? offset + 1 : readBatchHeader(bytes, last).lastOffset + 1;
      const ranges = kind === 'data' ? await readStatusRanges(reader, { topic, partition, from: offset, to }) : [];
      statuses.push(ranges.map((range) => (range.status === 'unstable' ? { ...range, to: Math.max(to, end) } : range)));
    }
    return statuses;
  }

  async #scanFetched(
    cluster: Cluster,
    step: Step,
    fetched: readonly FetchedRange[],
    statuses: readonly StatusRange[][],
  ): Promise<SteppedPart[]> {
    const {
      wanted: requested,
      isCommittedOnly: _isCommittedOnly,
      owner: _owner,
      signal: _signal,
      schemaOf: _schemaOf,
      ...request
    } = step;
    const { topic, isBackward } = request;
    const withData = requested.flatMap((range, i) => {
      const { kind, bytes, aborted } = fetched[i] as FetchedRange;
      return kind === 'data' ? [{ ...range, bytes, aborted, statuses: statuses[i] ?? [] }] : [];
    });
    const scanned = withData.length === 0 ? [] : await this.#scanWithSchemas({ ...request, parts: withData }, step);
    const byPartition = new Map(scanned.map((part) => [part.partition, part]));
    const within = fetched.some(({ kind }) => kind === 'outside') ? await boundsOf(cluster, topic, requested) : null;
    return requested.map((range, i): SteppedPart => {
      const { partition, from, to, offset } = range;
      const { kind, end } = fetched[i] as FetchedRange;
      const untouched = { partition, found: [], matched: 0, scanned: 0, from, to, missingFrom: null, bytesPerOffset: 0, end };
      if (kind === 'data') return { ...untouched, ...byPartition.get(partition) };
      if (kind === 'outside') return { ...untouched, ...clamped(range, within?.[i]), deletedOffset: offset };
      if (kind === 'later' || to === Number.POSITIVE_INFINITY) return untouched;
      return { ...untouched, ...(isBackward ? { to: Math.max(from, Math.min(to, offset)) } : { from: to }) };
    });
  }

  /** Scans the records. If the scan reports schemas that it lacks, looks them up and scans again, until no more can be found. */
  async #scanWithSchemas(request: ScanRequest, step: Step): Promise<ScannedPart[]> {
    const { schemaOf, owner } = step;
    if (schemaOf === undefined) return this.#host.scan(request, owner);
    const schemas = new Map<string, RegisteredSchema | null>();
    for (;;) {
      const parts = await this.#host.scan({ ...request, schemas }, owner);
      const missing = parts[0]?.missingSchemas ?? [];
      const found = await Promise.all(missing.map(schemaOf));
      if (found.every((schema) => schema === null)) return parts;
      for (const [i, name] of missing.entries()) schemas.set(schemaKeyOf(name), found[i] ?? null);
      throwIfCancelled(step);
    }
  }
}

function throwIfCancelled({ signal }: Step): void {
  if (!signal.aborted) return;
  const reason: unknown = signal.reason;
  throw reason instanceof ApiError ? reason : new ApiError(503, 'CANCELLED', 'the request was cancelled');
}

/** Returns the total length of the JSON that a step found. The caller holds it in memory until it is sent. */
export function foundLengthOf(parts: readonly Pick<ScannedPart, 'found'>[]): number {
  return parts.reduce((sum, { found }) => found.reduce((length, { json }) => length + json.length, sum), 0);
}

/** Orders the partitions for the next step, starting with those that did not fit in the last response. */
export function unreadFirst(parts: readonly SteppedPart[]): SteppedPart[] {
  return parts.toSorted((a, b) => Number(a.bytesPerOffset > 0) - Number(b.bytesPerOffset > 0));
}

interface Bounds {
  readonly start: number;
  readonly end: number;
}

/** Fetches the current start and end offsets, after retention or truncation has removed records during a search. */
async function boundsOf(cluster: Cluster, topic: string, stretches: readonly RequestedRange[]): Promise<Bounds[]> {
  const offsetsAt = (at: 'earliest' | 'latest') =>
    listOffsets(
      cluster,
      stretches.map(({ partition }) => ({ topic, partition, at })),
    );
  const [starts, ends] = await Promise.all([offsetsAt('earliest'), offsetsAt('latest')]);
  return starts.map(({ offset: start }, i) => ({ start, end: ends[i]?.offset ?? start }));
}

function clamped({ from, to }: RequestedRange, { start, end }: Bounds = { start: to, end: to }): { from: number; to: number } {
  const first = Math.min(to, Math.max(from, start));
  return { from: first, to: Math.max(first, Math.min(to, end)) };
}
