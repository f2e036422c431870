/**
 * The open event streams, within a limit of their own: pages that stay open must never keep probes and Prometheus out.
 */
import { type EventStream, openEventStream, type RequestScope, StreamSlots } from '@jackdaw/http';

export const maxEventStreams = 100;

export class EventStreams {
  readonly #slots = new StreamSlots(maxEventStreams);

  /** The stream ends when the scope is aborted. Throws when there are too many. */
  open(scope: RequestScope): EventStream {
    this.#slots.take(scope);
    return openEventStream(scope);
  }
}
