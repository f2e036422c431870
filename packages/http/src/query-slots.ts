/**
 * Limits the queries that one user has in flight to each broker. A query that has been sent cannot be cancelled, so the others
 * wait here, and are never sent if their request ends first.
 */
import { ConnectionError } from '@jackdaw/client';

interface BrokerSlots {
  inFlight: number;
  /** Starts each waiting query, oldest first. */
  readonly waiting: Set<(error?: ConnectionError) => void>;
}

const maxQueriesInFlight = 4;

export class QuerySlots {
  readonly #brokers = new Map<number | null, BrokerSlots>();

  /** Runs `send` once there is a slot. Rejects with the signal's reason if that is aborted by then. */
  async run<T>(nodeId: number | null, signal: AbortSignal, send: () => Promise<T>): Promise<T> {
    const slots = this.#brokers.get(nodeId) ?? { inFlight: 0, waiting: new Set() };
    this.#brokers.set(nodeId, slots);
    if (slots.inFlight < maxQueriesInFlight) slots.inFlight++;
    else await new Promise<void>((resolve, reject) => slots.waiting.add((error) => (error ? reject(error) : resolve())));
    try {
      signal.throwIfAborted();
      return await send();
    } catch (error) {
      // As on a pipelined connection, all queries fail together. Otherwise each would wait for its own timeout in turn.
      if (error instanceof ConnectionError) {
        for (const start of slots.waiting) start(error);
        slots.waiting.clear();
      }
      throw error;
    } finally {
      const [next] = slots.waiting;
      if (next !== undefined) {
        slots.waiting.delete(next);
        next();
      } else if (--slots.inFlight === 0) this.#brokers.delete(nodeId);
    }
  }
}
