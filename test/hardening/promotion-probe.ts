/**
 * Preloaded into a broker. It measures the garbage that only a full collection can free, between the messages `begin` and `end`.
 */
import { constants, PerformanceObserver } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

export interface Promotions {
  /** The growth of the old generation, without compiled code. */
  readonly objectBytes: number;
  /** The growth of the buffers that minor collections cannot free. */
  readonly bufferBytes: number;
  readonly fullCollections: number;
}

let before: Promotions = { objectBytes: 0, bufferBytes: 0, fullCollections: 0 };
let fullCollections = 0;

new PerformanceObserver((list) => {
  for (const entry of list.getEntries()) {
    if ((entry as { detail?: { kind?: number } }).detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR) fullCollections++;
  }
}).observe({ entryTypes: ['gc'] });

process.on('message', (message) => void respond(message === 'begin'));
// The IPC channel must not keep the broker's process alive.
process.channel?.unref();

async function respond(isBegin: boolean): Promise<void> {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as (options?: { type: 'minor' }) => void;
  if (isBegin) collect();
  // Two minor collections promote whatever is still alive.
  collect({ type: 'minor' });
  collect({ type: 'minor' });
  const oldSpaces = getHeapSpaceStatistics().filter(({ space_name: name }) => /^(old|large_object)_space$/.test(name));
  const objectBytes = oldSpaces.reduce((sum, space) => sum + space.space_used_size, 0);
  const bufferBytes = getHeapStatistics().external_memory;
  // Node reports a collection in a later turn of the event loop.
  await sleep(50);
  const growth: Promotions = {
    objectBytes: objectBytes - before.objectBytes,
    bufferBytes: bufferBytes - before.bufferBytes,
    fullCollections: fullCollections - before.fullCollections,
  };
  before = { objectBytes, bufferBytes, fullCollections };
  process.send?.(growth);
}
