/** Makes a wait abortable when the work itself cannot be cancelled. */

/** Settles like `work`, or rejects with the signal's reason as soon as it is aborted. */
export async function unlessAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return await work;
  await new Promise<void>((resolve) => {
    const stopWaiting = (): void => {
      waitersOf(signal).delete(stopWaiting);
      resolve();
    };
    waitersOf(signal).add(stopWaiting);
    work.then(stopWaiting, stopWaiting);
    if (signal.aborted) stopWaiting();
  });
  signal.throwIfAborted();
  return await work;
}

const waitersBySignal = new WeakMap<AbortSignal, Set<() => void>>();

/** All waits on a signal share one listener. Thousands of concurrent `add` calls would otherwise trigger Node's leak warning. */
function waitersOf(signal: AbortSignal): Set<() => void> {
  const known = waitersBySignal.get(signal);
  if (known !== undefined) return known;
  const waiters = new Set<() => void>();
  waitersBySignal.set(signal, waiters);
  signal.addEventListener('abort', () => waiters.forEach((stopWaiting) => stopWaiting()), { once: true });
  return waiters;
}
