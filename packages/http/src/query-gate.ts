/**
 * Paces the queries that one user sends to each broker. A query that has been sent cannot be cancelled, so the others wait here,
 * and are never sent if their request ends first.
 */
import { FairSemaphore, type Denial, type Permit } from '@jackdaw/base';
import { ConnectionError } from '@jackdaw/client';

export type QueryGate = <T>(nodeId: number | null, signal: AbortSignal, send: () => Promise<T>) => Promise<T>;

const maxQueriesInFlight = 4;

/**
 * Creates a gate that limits the queries in flight to each broker. When a query's turn comes, the gate calls `send`, unless the
 * signal has been aborted, in which case it rejects with the signal's reason.
 */
export function newQueryGate(): QueryGate {
  // The semaphore's owners are broker ids, so the limit applies to each broker separately.
  const permits = new FairSemaphore(Infinity, { maxPerOwner: maxQueriesInFlight });
  const lastFailures = new Map<number | null, ConnectionError>();
  return async (nodeId, signal, send) => {
    const earlierFailure = lastFailures.get(nodeId);
    const permit = await new Promise<Permit | Denial>((resolve) =>
      permits.acquire({ owner: String(nodeId), amount: 1 }, resolve),
    );
    try {
      signal.throwIfAborted();
      // If the connection to this broker failed while the query was waiting, fail the query too, as on a pipelined connection.
      // Otherwise each queued query would wait for its own timeout in turn.
      const failure = lastFailures.get(nodeId);
      if (failure !== undefined && failure !== earlierFailure) throw failure;
      return await send();
    } catch (error) {
      if (error instanceof ConnectionError) lastFailures.set(nodeId, error);
      throw error;
    } finally {
      if (typeof permit !== 'string') permit.release();
    }
  };
}
