/**
 * Accounts for the memory of a ShareFetch response that must wait until the request's acknowledgements are stored.
 *
 * The wait can take seconds if the share coordinator is slow or moving. Meanwhile the records are charged like a response that
 * the client has not read yet, so the connection is closed if other users need the memory.
 */
import type { PoolClient } from '../../core/net/backpressure-pool.ts';
import type { ResponseMemory, WaitingClient } from '../../core/net/response-memory.ts';

/** Resolves to true when `stored` settles, or to false if the connection closes first. The caller then drops the records. */
export async function holdRecords(
  memory: ResponseMemory,
  connection: PoolClient & WaitingClient,
  chunks: readonly Uint8Array[],
  stored: Promise<unknown>,
): Promise<boolean> {
  const bytes = chunks.reduce((sum, { length }) => sum + length, 0);
  if (bytes === 0) return true;
  const releaseBuffers = memory.retained.retain(chunks, connection);
  memory.add(bytes, connection);
  const isOpen = await whileOpen(connection, stored);
  memory.release(bytes, connection);
  releaseBuffers?.();
  return isOpen;
}

/** A separate function, so that the callbacks on `work` do not keep the records alive after the connection has closed. */
function whileOpen(connection: WaitingClient, work: Promise<unknown>): Promise<boolean> {
  return new Promise((resolve) => {
    const onClosed = (): void => resolve(false);
    const onSettled = (): void => {
      connection.removeCloseListener(onClosed);
      resolve(true);
    };
    connection.addCloseListener(onClosed);
    work.then(onSettled, onSettled);
  });
}
