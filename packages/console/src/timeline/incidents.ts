/**
 * Groups events into incidents. An incident runs from a broker's failure until its last replica is back in sync. Failures of
 * different brokers are separate incidents, however close in time.
 */
import type { ClusterEvent } from './cluster-event.ts';

/**
 * An incident is closed after this long without events. `unresolvedTimeoutMs` applies while its cause persists, and
 * `resolvedTimeoutMs` afterward.
 */
const unresolvedTimeoutMs = 5 * 60_000;
const resolvedTimeoutMs = 10_000;

export interface IncidentPosition {
  readonly story: number;
  readonly sinceMs: number;
  readonly lastMs: number;
}

interface Incident {
  readonly number: number;
  readonly beganAt: number;
  readonly last: ClusterEvent;
  readonly hasReturned: boolean;
}

export class Incidents {
  /** The latest incident for each cause. */
  readonly #incidents = new Map<string, Incident>();
  #next = 1;

  /** Assigns an event to an incident. Events must be passed in chronological order, and an updated event is passed again. */
  assign(event: ClusterEvent): IncidentPosition {
    const known = event.cause === '' ? undefined : this.#incidents.get(event.cause);
    const open = known !== undefined && continuesIncident(known, event) ? known : null;
    const beganAt = open?.beganAt ?? Math.min(event.at, event.firstSignAt ?? event.at);
    const number = open?.number ?? this.#next++;
    const hasReturned = event.kind === 'broker-unfenced' || event.kind === 'broker-readmitted' || open?.hasReturned === true;
    if (event.cause !== '') this.#incidents.set(event.cause, { number, beganAt, last: event, hasReturned });
    return { story: number, sinceMs: Math.max(0, event.at - beganAt), lastMs: Math.max(0, event.lastAt - beganAt) };
  }
}

function continuesIncident({ last, hasReturned }: Incident, event: ClusterEvent): boolean {
  if ((event.kind === 'broker-fenced' || event.kind === 'broker-sidelined') && hasReturned) return false;
  // A connection that broke after the broker had recovered is a new failure. The election of a new controller is no recovery,
  // because the old one may still lead partitions.
  const hasRecovered = hasReturned || (!last.isBroken && last.kind !== 'controller-elected');
  if (hasRecovered && (event.firstSignAt ?? 0) > last.lastAt) return false;
  return event.at - last.lastAt <= (last.isBroken ? unresolvedTimeoutMs : resolvedTimeoutMs);
}
