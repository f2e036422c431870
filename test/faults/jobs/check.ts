/**
 * Checks a run against the queue's promises. It uses none of the library's code: only the topics as a plain consumer reads them,
 * and the journal that the handlers wrote.
 */
import { behaviorOf, idOf, keyOf, repeatingJobs, repeatMs } from './behavior.ts';

export interface StoredJob {
  /** `ID:TIME` for an occurrence of a repeating job. */
  readonly id: string;
  readonly key: string;
}

export interface JournalEvent {
  /** `abandoned`: the handler has failed in a way that must make the job a dead letter. */
  readonly kind: 'started' | 'completed' | 'abandoned';
  readonly id: string;
  readonly attempt: number;
}

export interface History {
  readonly jobCount: number;
  /** In offset order within each partition. */
  readonly stored: readonly StoredJob[];
  readonly dead: ReadonlySet<string>;
  readonly journal: readonly JournalEvent[];
  /** The wall-clock times between which the repeating jobs must have fired. */
  readonly repeated: { readonly fromMs: number; readonly toMs: number };
}

export function checkHistory(history: History): string[] {
  return [...checkStored(history), ...checkOutcomes(history), ...checkOrder(history), ...checkOccurrences(history)];
}

export function parseJournal(text: string): JournalEvent[] {
  return Array.from(text.matchAll(/^(\w+) (\S+) (\d+)\n/gm), ([, kind, id = '', attempt]) => ({
    kind: kind as JournalEvent['kind'],
    id,
    attempt: Number(attempt),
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
  const completed = new Set(journal.filter(({ kind }) => kind === 'completed').map(({ id }) => id));
  for (const { id } of stored) {
    const job = numberOf(id);
    const behavior = job === null ? 'succeeds' : behaviorOf(job);
    const mustBeDead = behavior === 'crashes' || behavior === 'rejects' || behavior === 'always fails';
    if (mustBeDead ? dead.has(id) : completed.has(id)) continue;
    yield `${id}, which ${behavior}, ${dead.has(id) ? 'was dead-lettered without completing' : 'is lost'}`;
  }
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
  const overtaken = new Set<string>();
  for (const { kind, id, attempt } of journal) {
    if (kind !== 'started') {
      finished.add(id);
      continue;
    }
    const lastAttempt = lastAttempts.get(id) ?? 0;
    if (overtaken.has(id) && attempt > lastAttempt) yield `${id} began attempt ${attempt} after its key's next job had started`;
    lastAttempts.set(id, Math.max(attempt, lastAttempt));
    const previous = predecessors.get(id);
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
