/**
 * Starts a simulation from a callback of Node's event loop. A run drains the microtask queue itself, so it cannot be started from
 * a promise callback.
 *
 * Node's pool of small buffers is disabled during the run. Which buffers share memory would depend on what the process had done
 * before, and the broker's caches count shared memory only once.
 */

export function inOwnTurn<T>(work: () => T): Promise<T> {
  return new Promise((resolve, reject) => {
    setImmediate(() => {
      const { poolSize } = Buffer;
      Buffer.poolSize = 0;
      try {
        resolve(work());
      } catch (error) {
        reject(error instanceof Error ? error : new Error(String(error)));
      } finally {
        Buffer.poolSize = poolSize;
      }
    });
  });
}
