/**
 * Reads stretches of a topic's partitions and has them looked through: one step of a page, a download or a tail.
 *
 * Whoever searches takes a step at a time, and a few steps are taken at once, and users take turns. So many
 * people can search, the memory for it has a limit, and a search ends with its step when nobody waits for it any more.
 */
import { fetchBatches, listOffsets, type Cluster, type FetchedRange } from '@jackdaw/client';
import { ApiError, isBatchPrefix } from '@jackdaw/http';
import type { ConsoleHost } from '../host.ts';
import type { Stretch } from './positions.ts';
import type { ScannedPart, ScanRequest } from './scan.ts';

/** A stretch, and the offset from which on it is read now. One that follows the log ends at infinity. */
export interface WantedStretch extends Readonly<Stretch> {
  readonly offset: number;
}

/** What was found in a stretch, and what is left of it. */
export interface SteppedPart extends ScannedPart {
  /** The log can be read as far as this; −1: not known this time. */
  readonly end: number;
}

export interface Step extends Omit<ScanRequest, 'parts'> {
  readonly wanted: readonly WantedStretch[];
  readonly isCommittedOnly: boolean;
  /** The user whose turn this step takes. */
  readonly owner: string;
  /** Aborted when nobody waits for it. */
  readonly signal: AbortSignal;
}

/** Batches of one leader that are read in a step; a larger batch comes whole. */
const maxBytes = 1024 * 1024;
const maxSteps = 4;
/** A user's only step may exceed `maxSteps`, so that it does not wait for the slow steps of others. */
const maxStepsWithFirst = 16;

export class LogReader {
  readonly #host: Pick<ConsoleHost, 'scan' | 'largeBatches'>;
  /** By owner, in the order of their turns. */
  readonly #waiting = new Map<string, (() => void)[]>();
  /** The owner of each step in progress. */
  readonly #running: string[] = [];

  constructor(host: Pick<ConsoleHost, 'scan' | 'largeBatches'>) {
    this.#host = host;
  }

  /** In the order of the stretches. An answer may have no room for some: they are to come first the next time. */
  async take(cluster: Cluster, step: Step): Promise<SteppedPart[]> {
    await new Promise<void>((resolve) => {
      const waiting = this.#waiting.get(step.owner) ?? [];
      this.#waiting.set(step.owner, waiting);
      waiting.push(resolve);
      this.#startWaiting();
    });
    try {
      expectWanted(step);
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
    const { topic, wanted, isCommittedOnly, owner } = step;
    const isolationLevel = isCommittedOnly ? 'read_committed' : 'read_uncommitted';
    const fetched = await fetchBatches(cluster, { topic, from: wanted, isolationLevel, maxBytes });
    const large = fetched.find(({ bytes }) => isBatchPrefix(bytes));
    if (large === undefined) return this.#look(cluster, step, fetched);
    // One step reads one large batch. Those of other leaders are left for the next.
    const rest = fetched.map((range): FetchedRange => (isBatchPrefix(range.bytes) ? { ...range, kind: 'later' } : range));
    const reader = { cluster, owner, expectWanted: () => expectWanted(step) };
    return this.#host.largeBatches.read({ ...large, topic, fromOffset: large.offset }, reader, (whole) =>
      this.#look(cluster, step, rest.with(fetched.indexOf(large), whole)),
    );
  }

  async #look(cluster: Cluster, step: Step, fetched: readonly FetchedRange[]): Promise<SteppedPart[]> {
    const { wanted, isCommittedOnly: _isCommittedOnly, owner, signal: _signal, ...request } = step;
    const { topic, isBackward } = request;
    const withData = wanted.flatMap((stretch, i) => {
      const { kind, bytes, aborted } = fetched[i] as FetchedRange;
      return kind === 'data' ? [{ ...stretch, bytes, aborted }] : [];
    });
    const scanned = withData.length === 0 ? [] : await this.#host.scan({ ...request, parts: withData }, owner);
    const byPartition = new Map(scanned.map((part) => [part.partition, part]));
    const within = fetched.some(({ kind }) => kind === 'outside') ? await boundsOf(cluster, topic, wanted) : null;
    return wanted.map((stretch, i): SteppedPart => {
      const { partition, from, to, offset } = stretch;
      const { kind, end } = fetched[i] as FetchedRange;
      const untouched = { partition, found: [], matched: 0, scanned: 0, from, to, missingFrom: null, bytesPerOffset: 0, end };
      if (kind === 'data') return { ...untouched, ...byPartition.get(partition) };
      if (kind === 'outside') return { ...untouched, ...clamped(stretch, within?.[i]) };
      if (kind === 'later' || to === Number.POSITIVE_INFINITY) return untouched;
      return { ...untouched, ...(isBackward ? { to: Math.max(from, Math.min(to, offset)) } : { from: to }) };
    });
  }
}

function expectWanted({ signal }: Step): void {
  if (!signal.aborted) return;
  const reason: unknown = signal.reason;
  throw reason instanceof ApiError ? reason : new ApiError(503, 'CANCELLED', 'nobody waits for the answer any more');
}

/** The characters that a step has found, which its caller holds until they are sent. */
export function foundLengthOf(parts: readonly Pick<ScannedPart, 'found'>[]): number {
  return parts.reduce((sum, { found }) => found.reduce((length, { json }) => length + json.length, sum), 0);
}

/** For the next step: those first for which the answer had no room. */
export function unreadFirst(parts: readonly SteppedPart[]): SteppedPart[] {
  return parts.toSorted((a, b) => Number(a.bytesPerOffset > 0) - Number(b.bytesPerOffset > 0));
}

interface Bounds {
  readonly start: number;
  readonly end: number;
}

/** What the logs hold now: retention, or a new leader, has cut off what was there when the search began. */
async function boundsOf(cluster: Cluster, topic: string, stretches: readonly WantedStretch[]): Promise<Bounds[]> {
  const asked = (at: 'earliest' | 'latest') =>
    listOffsets(
      cluster,
      stretches.map(({ partition }) => ({ topic, partition, at })),
    );
  const [starts, ends] = await Promise.all([asked('earliest'), asked('latest')]);
  return starts.map(({ offset: start }, i) => ({ start, end: ends[i]?.offset ?? start }));
}

function clamped({ from, to }: WantedStretch, { start, end }: Bounds = { start: to, end: to }): { from: number; to: number } {
  const first = Math.min(to, Math.max(from, start));
  return { from: first, to: Math.max(first, Math.min(to, end)) };
}
