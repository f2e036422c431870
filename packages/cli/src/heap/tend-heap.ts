/**
 * How V8 collects garbage in a broker process.
 *
 * A broker's JavaScript heap is small (some 20 MB), while the record bytes that pass through lie outside of it. V8's own ways are
 * made for programs with more of the one and less of the other.
 */
import { setFlagsFromString } from 'node:v8';
import { fromBroker } from '../broker-package.ts';
import { BufferCollector } from './buffer-collector.ts';
import { YoungGeneration } from './young-generation.ts';

const flags = [
  // V8 counts those bytes toward the limit that it derives from the heap's size, and walks all of it too often then (Node 20).
  // A wider margin makes that rare; with one of 500 a broker that many single records keep busy took 264 MB for 208.
  '--heap-growing-percent=150',
  // A thread of its own frees them some time after the collection that found them, when more have long been asked for: under
  // load a broker's peak was 143 MB with it and 133 without, at the same CPU time.
  '--no-concurrent-array-buffer-sweeping',
  // There is little to look through in a small space for new objects, and the broker stands still until each helping thread had
  // its turn on busy cores: 0.34 s in small collections for 0.47 in three million records of 100 bytes.
  '--no-parallel-scavenge',
];
/** At least; the watch of the event loop makes 40 of it. */
const lookEveryMs = 35;

/** For a process that is nothing but a broker; a program that embeds one keeps its own settings. Does not keep the process. */
export async function tendHeap(): Promise<void> {
  for (const flag of flags) setFlagsFromString(flag);
  const buffers = new BufferCollector();
  const young = new YoungGeneration();
  const whileBusy = await fromBroker('whileBusy');
  let nextMs = 0;
  whileBusy(() => {
    const nowMs = performance.now();
    if (nowMs < nextMs) return;
    nextMs = nowMs + lookEveryMs;
    buffers.look();
    young.look();
  });
}
