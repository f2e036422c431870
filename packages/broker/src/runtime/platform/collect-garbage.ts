/** Runs V8's garbage collector on demand. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

type Collect = (options?: { type: 'minor' }) => void;

let collect: Collect | null = null;

export function collectGarbage(type: 'minor' | 'full'): void {
  collect ??= collectFunction();
  if (type === 'minor') collect({ type });
  else collect();
}

/**
 * Obtains V8's `gc` function from a context created under --expose-gc. The flag is then reset, because the code cache must
 * match the startup flags. Returns a no-op if `gc` is unavailable, which leaves collection to V8.
 */
function collectFunction(): Collect {
  setFlagsFromString('--expose-gc');
  try {
    return (runInNewContext('globalThis.gc') as Collect | undefined) ?? (() => undefined);
  } finally {
    setFlagsFromString('--no-expose-gc');
  }
}
