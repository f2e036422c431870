/** Makes a wait abortable when the work itself cannot be cancelled. */
import { YoungSet } from '@jackdaw/base';

/** Settles like `work`, or rejects with the signal's reason as soon as it is aborted. */
export function unlessAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return work;
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const waiters = waitersOf(signal);
  work.then(
    (value) => {
      waiters.delete(reject);
      resolve(value);
    },
    (error: unknown) => {
      waiters.delete(reject);
      reject(error);
    },
  );
  if (signal.aborted) reject(signal.reason);
  else waiters.add(reject);
  return promise;
}

type Reject = (reason: unknown) => void;

const waitersBySignal = new WeakMap<AbortSignal, YoungSet<Reject>>();

/** All waits on a signal share one listener. Thousands of concurrent `add` calls would otherwise trigger Node's leak warning. */
function waitersOf(signal: AbortSignal): YoungSet<Reject> {
  const known = waitersBySignal.get(signal);
  if (known !== undefined) return known;
  const waiters = new YoungSet<Reject>();
  waitersBySignal.set(signal, waiters);
  const onAbort = (): void => {
    for (const reject of waiters) reject(signal.reason);
    waiters.clear();
  };
  signal.addEventListener('abort', onAbort, { once: true });
  return waiters;
}
