/**
 * Checks a run against the queue's promises. It uses none of the library's code: only the topics as a plain consumer reads them,
 * and the journal that the handlers wrote. What the library has reported about each job is compared with those.
 */
import { behaviorOf, idOf, keyOf, maxJobsPerSecond, repeatingJobs, repeatMs } from './behavior.ts';

export interface StoredJob {
  /** `ID:TIME` for an occurrence of a repeating job. */
  readonly id: string;
  readonly key: string;
}

export interface JournalEvent {
  /**
   * `abandoned`: the handler has failed in a way that must make the job a dead letter. `removing` and `removed` enclose the calls
   * that remove it.
   */
  readonly kind: 'started' | 'completed' | 'abandoned' | 'removing' | 'removed';
  readonly id: string;
  readonly attempt: number;
  readonly atMs: number;
}

/** What the library has said about a job, at some moment between two wall-clock times. */
export interface Lookup {
  readonly id: string;
  /** The outcome of a finished job, the state of any other, or `missing`. */
  readonly status: string;
  readonly fromMs: number;
  readonly toMs: number;
}

export interface History {
  readonly jobCount: number;
  /** In offset order within each partition. */
  readonly stored: readonly StoredJob[];
  readonly dead: ReadonlySet<string>;
  readonly journal: readonly JournalEvent[];
  /** The results of `getJob` during the run, in the order in which they arrived. */
  readonly lookups: readonly Lookup[];
  /** The statuses that the listings and `getJob` gave after the queue had drained. */
  readonly finalStatuses: readonly Pick<Lookup, 'id' | 'status'>[];
  /** The wall-clock times between which the repeating jobs must have fired. */
  readonly repeated: { readonly fromMs: number; readonly toMs: number };
}

export function checkHistory(history: History): string[] {
  return [
    checkStored,
    checkOutcomes,
    checkRemovals,
    checkOrder,
    checkRate,
    checkOccurrences,
    checkLookups,
    checkFinalStatuses,
  ].flatMap((check) => [...check(history)]);
}

export function parseJournal(text: string): JournalEvent[] {
  return Array.from(text.matchAll(/^(\w+) (\S+) (\d+)(?: (\d+))?\n/gm), ([, kind, id = '', attempt, atMs = '0']) => ({
    kind: kind as JournalEvent['kind'],
    id,
    attempt: Number(attempt),
    atMs: Number(atMs),
  }));
}

/** Returns null for an occurrence. */
function numberOf(id: string): number | null {
  return id.startsWith('job-') ? Number(id.slice('job-'.length)) : null;
}

/** Every job is stored once, with its key, and after the key's earlier jobs unless it was delayed. */
function* checkStored({ jobCount, stored }: History): Generator<string> {
  const ids = new Set<string>();
  const latest = new Map<string, number>();
  for (const { id, key } of stored) {
    if (ids.has(id)) yield `${id} is stored twice`;
    ids.add(id);
    const job = numberOf(id);
    if (job === null) continue;
    if (key !== keyOf(job)) yield `${id} is stored with the key ${key}`;
    if (behaviorOf(job) === 'is delayed') continue;
    if (job < (latest.get(key) ?? -1))
      yield `${id} is stored after job ${latest.get(key)}, which was added later with the same key`;
    latest.set(key, job);
  }
  for (let job = 0; job < jobCount; job++) if (!ids.has(idOf(job))) yield `${idOf(job)} is not stored`;
}

function* checkOutcomes({ stored, dead, journal }: History): Generator<string> {
  const completed = new Set(journal.filter(({ kind }) => kind === 'completed' || kind === 'removed').map(({ id }) => id));
  for (const { id } of stored) {
    const job = numberOf(id);
    const behavior = job === null ? 'succeeds' : behaviorOf(job);
    const mustBeDead = behavior === 'crashes' || behavior === 'rejects' || behavior === 'always fails';
    if (mustBeDead ? dead.has(id) : completed.has(id)) continue;
    yield `${id}, which ${behavior}, ${dead.has(id) ? 'was dead-lettered without completing' : 'is lost'}`;
  }
}

function* checkRemovals({ dead, journal }: History): Generator<string> {
  const removed = new Set<string>();
  for (const { kind, id } of journal) {
    if (kind === 'removed') removed.add(id);
    if (kind === 'started' && removed.has(id)) yield `${id} started after it was removed`;
  }
  for (const id of removed) if (dead.has(id)) yield `${id} was removed, but is a dead letter`;
}

function* checkLookups({ dead, journal, lookups }: History): Generator<string> {
  const events = Map.groupBy(journal, ({ id }) => id);
  const endings = new Map<string, Lookup>();
  for (const lookup of lookups) {
    const { id, status } = lookup;
    const ending = endings.get(id);
    const isReversal = ending !== undefined && ending.toMs < lookup.fromMs && ending.status !== status;
    const problem = isReversal ? `it was ${ending.status} before` : problemOf(lookup, events.get(id) ?? [], dead.has(id));
    if (problem !== null) yield `getJob said that ${id} was ${status} at ${lookup.toMs}, but ${problem}`;
    if (finalStates.has(status) && ending === undefined) endings.set(id, lookup);
  }
}

/** Nothing in the run retries or discards a dead job. */
const finalStates: ReadonlySet<string> = new Set(['completed', 'removed', 'dead']);

function problemOf({ id, status, fromMs, toMs }: Lookup, events: readonly JournalEvent[], isDead: boolean): string | null {
  const has = (kind: JournalEvent['kind'], byMs: number): boolean => events.some((one) => one.kind === kind && one.atMs <= byMs);
  if (finalStates.has(status)) {
    // A worker that has lost its lock may still start an attempt that another worker has made too.
    const starts = events.filter(({ kind }) => kind === 'started');
    const attempts = Math.max(0, ...starts.filter(({ atMs }) => atMs <= toMs).map(({ attempt }) => attempt));
    if (starts.some(({ attempt }) => attempt > attempts)) return 'it ran later';
    if (isDead !== (status === 'dead')) return isDead ? 'it is a dead letter' : 'it has no dead letter';
    if (status === 'completed' && !has('completed', toMs)) return 'no handler had completed it';
    return status === 'removed' && !has('removing', toMs) ? 'nothing had removed it' : null;
  }
  if (!['waiting', 'running', 'backoff', 'delayed'].includes(status)) return 'it was added, and has not been discarded';
  if (has('removed', fromMs - 1)) return 'it had been removed';
  if (status === 'backoff' && !has('started', toMs)) return 'it had not started';
  if (status !== 'delayed') return null;
  return behaviorOf(numberOf(id) ?? 0) === 'is delayed' && !has('started', fromMs - 1) ? null : 'it was in the job topic';
}

function* checkFinalStatuses({ stored, dead, journal, finalStatuses }: History): Generator<string> {
  const removed = new Set(journal.filter(({ kind }) => kind === 'removed').map(({ id }) => id));
  const reported = Map.groupBy(finalStatuses, ({ id }) => id);
  for (const { id } of stored) {
    const expected = dead.has(id) ? 'dead' : removed.has(id) ? 'removed' : 'completed';
    for (const { status } of reported.get(id) ?? [{ status: 'missing' }])
      if (status !== expected) yield `${id} is finally reported as ${status}, but is ${expected}`;
  }
}

/** Returns the most jobs that started per second, over any five seconds. */
export function peakRate(journal: readonly JournalEvent[]): number {
  const times = journal.flatMap(({ kind, atMs }) => (kind === 'started' ? atMs : [])).sort((a, b) => a - b);
  let [first, peak] = [0, 0];
  for (const [last, atMs] of times.entries()) {
    while ((times[first] ?? atMs) <= atMs - 5_000) first++;
    peak = Math.max(peak, last - first + 1);
  }
  return peak / 5;
}

/** The margin is for jobs that were delivered before the five seconds began, and for each new leader's first deliveries. */
function* checkRate({ journal }: History): Generator<string> {
  const rate = peakRate(journal);
  if (rate > 1.1 * maxJobsPerSecond) yield `${rate} jobs started per second, although the limit is ${maxJobsPerSecond}`;
}

/**
 * A job starts only after its key's previous job has finished, and that one is not delivered again afterwards. A worker that has
 * lost its lock may still be running an earlier attempt.
 */
function* checkOrder({ stored, dead, journal }: History): Generator<string> {
  const predecessors = new Map<string, string | undefined>();
  const latest = new Map<string, string>();
  for (const { id, key } of stored) {
    predecessors.set(id, latest.get(key));
    latest.set(key, id);
  }
  const lastAttempts = new Map<string, number>();
  const finished = new Set<string>();
  const removing = new Set<string>();
  const overtaken = new Set<string>();
  for (const { kind, id, attempt } of journal) {
    if (kind !== 'started') {
      (kind === 'removing' ? removing : finished).add(id);
      continue;
    }
    const lastAttempt = lastAttempts.get(id) ?? 0;
    if (overtaken.has(id) && attempt > lastAttempt) yield `${id} began attempt ${attempt} after its key's next job had started`;
    lastAttempts.set(id, Math.max(attempt, lastAttempt));
    let previous = predecessors.get(id);
    // A job can be removed while it still waits for its own predecessor.
    while (previous !== undefined && removing.has(previous)) previous = predecessors.get(previous);
    if (previous === undefined || overtaken.has(previous)) continue;
    overtaken.add(previous);
    // A job that kills its worker cannot record its end. If it was not dead yet, its next attempt is reported above.
    // A job with few attempts can also lose them all to its neighbors' crashes, before it has started.
    const hasFewAttempts = behaviorOf(Number(previous.slice('job-'.length))) === 'always fails';
    const hasCrashed = dead.has(previous) && (lastAttempts.has(previous) || hasFewAttempts);
    if (!finished.has(previous) && !hasCrashed) yield `${id} started before ${previous}, which has the same key, had finished`;
  }
}

function* checkOccurrences({ stored, repeated: { fromMs, toMs } }: History): Generator<string> {
  for (const name of Object.keys(repeatingJobs)) {
    const times = stored.filter(({ id }) => id.startsWith(`${name}:`)).map(({ id }) => Number(id.slice(name.length + 1)));
    if ((times[0] ?? Infinity) > fromMs + repeatMs) yield `${name} first fired for ${times[0]}, although it existed at ${fromMs}`;
    if ((times.at(-1) ?? 0) < toMs - repeatMs) yield `${name} last fired for ${times.at(-1)}, although it existed until ${toMs}`;
    for (const [i, time] of times.entries()) {
      const previous = times[i - 1] ?? time - repeatMs;
      if (time !== previous + repeatMs) yield `${name} fired for ${previous} and then for ${time}`;
    }
  }
}
