/**
 * Groups timeline events into incidents. The events of one failover form one incident and are timed from its start.
 */
import type { TimelineEvent, TimelineKind } from '../../src/contract.ts';

export interface Incident {
  readonly id: number;
  readonly at: number;
  /** Oldest first. */
  readonly events: readonly TimelineEvent[];
  /** The event that names the incident. A broker's failure does, even if one of its effects arrived first. */
  readonly main: TimelineEvent | undefined;
  /** True if the incident includes a failure, in which case its duration is shown. */
  readonly isFailover: boolean;
  /**
   * The time until every partition that lost its leader had a new one. Null if none lost its leader or some are still offline.
   */
  readonly leadersMs: number | null;
  /** The time until all replicas were back in sync. */
  readonly restoredMs: number | null;
}

const failures: ReadonlySet<TimelineKind> = new Set([
  'broker-fenced',
  'broker-sidelined',
  'partitions-offline',
  'controller-lost',
  'controller-elected',
]);

/** Newest first. */
export function incidentsOf(events: readonly TimelineEvent[]): readonly Incident[] {
  return [...grouped(events)]
    .map(([id, own]) =>
      incidentOf(
        id,
        own.toSorted((a, b) => a.sinceMs - b.sinceMs || a.id - b.id),
      ),
    )
    .toSorted((a, b) => b.at - a.at || b.id - a.id);
}

function incidentOf(id: number, events: readonly TimelineEvent[]): Incident {
  return {
    id,
    events,
    at: events[0]?.at ?? 0,
    main: events.find(({ kind }) => kind === 'broker-fenced' || kind === 'broker-sidelined') ?? events[0],
    isFailover: events.some(({ kind }) => failures.has(kind)),
    leadersMs: leadersMsIn(events),
    restoredMs: events.findLast(({ kind }) => kind === 'isr-restored')?.sinceMs ?? null,
  };
}

function leadersMsIn(events: readonly TimelineEvent[]): number | null {
  const lost = events.findLastIndex(({ kind }) => kind === 'partitions-offline');
  const online = events.findLast(({ kind }) => kind === 'partitions-online');
  if (lost >= 0) return online !== undefined && events.indexOf(online) > lost ? online.sinceMs : null;
  // Count only leadership moves away from the failed broker. Leadership moves again when that broker returns, but that is not
  // part of the failover.
  const gone = events.find(({ kind }) => kind === 'broker-fenced')?.brokerId;
  const moved = events.filter(({ kind, brokerId }) => kind === 'leaders-moved' && (gone === undefined || brokerId === gone));
  return moved.length === 0 ? null : Math.max(...moved.map(({ lastMs }) => lastMs));
}

function grouped(events: readonly TimelineEvent[]): ReadonlyMap<number, TimelineEvent[]> {
  const incidents = new Map<number, TimelineEvent[]>();
  for (const event of events) {
    const incident = incidents.get(event.story);
    if (incident === undefined) incidents.set(event.story, [event]);
    else incident.push(event);
  }
  return incidents;
}
