/**
 * Groups events into incidents. An incident runs from a broker's failure until its last replica is back in sync. Failures of
 * different brokers are separate incidents, however close in time.
 */
import type { Happening } from './happening.ts';

/**
 * An incident is closed after this long without events. The first timeout applies while its cause is unresolved, the second
 * afterward.
 */
const brokenPatienceMs = 5 * 60_000;
const wholePatienceMs = 10_000;

export interface PlaceInIncident {
  readonly story: number;
  readonly sinceMs: number;
  readonly lastMs: number;
}

interface Incident {
  readonly number: number;
  readonly beganAt: number;
  readonly last: Happening;
  readonly hasReturned: boolean;
}

export class Incidents {
  /** The latest incident for each cause. */
  readonly #incidents = new Map<string, Incident>();
  #next = 1;

  /** Assigns an event to an incident. Events must be passed in chronological order, and an updated event is passed again. */
  place(event: Happening): PlaceInIncident {
    const known = event.cause === '' ? undefined : this.#incidents.get(event.cause);
    const open = known !== undefined && goesOn(known, event) ? known : null;
    const beganAt = open?.beganAt ?? Math.min(event.at, event.firstSignAt ?? event.at);
    const number = open?.number ?? this.#next++;
    const hasReturned = event.kind === 'broker-unfenced' || open?.hasReturned === true;
    if (event.cause !== '') this.#incidents.set(event.cause, { number, beganAt, last: event, hasReturned });
    return { story: number, sinceMs: Math.max(0, event.at - beganAt), lastMs: Math.max(0, event.lastAt - beganAt) };
  }
}

function goesOn({ last, hasReturned }: Incident, event: Happening): boolean {
  if (event.kind === 'broker-fenced' && hasReturned) return false;
  return event.at - last.lastAt <= (last.isBroken ? brokenPatienceMs : wholePatienceMs);
}
