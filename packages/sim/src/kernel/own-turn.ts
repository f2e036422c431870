/**
 * Starts a simulation from a callback of Node's event loop. A run drains the microtask queue itself, so it cannot be started from
 * a promise callback.
 */

export function inOwnTurn<T>(work: () => T): Promise<T> {
  return new Promise((resolve, reject) => {
    setImmediate(() => {
      try {
        resolve(work());
      } catch (error) {
        reject(error instanceof Error ? error : new Error(String(error)));
      }
    });
  });
}
