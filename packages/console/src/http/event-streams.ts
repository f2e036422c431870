/**
 * Limits the number of open event streams, so that open pages cannot lock out health probes and Prometheus.
 */
import { type EventStream, openEventStream, type RequestScope, StreamSlots } from '@jackdaw/http';

export const maxEventStreams = 100;

export class EventStreams {
  readonly #slots = new StreamSlots(maxEventStreams);

  /** Opens a stream that ends when the scope is aborted. Throws if the limit has been reached. */
  open(scope: RequestScope): EventStream {
    this.#slots.take(scope);
    return openEventStream(scope);
  }
}
