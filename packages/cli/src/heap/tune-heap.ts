/**
 * Tunes V8's garbage collector for a broker process.
 *
 * A broker's JavaScript heap is small (about 20 MB), while the record bytes passing through it live outside the heap. V8's
 * defaults assume the opposite.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { fromBroker } from '../broker-package.ts';
import { BufferCollector } from './buffer-collector.ts';
import { OldBufferCollector } from './old-buffer-collector.ts';
import { YoungGeneration } from './young-generation.ts';

/**
 * How far V8 lets the heap grow before the next full collection. V8 counts external bytes toward that limit, so the default
 * causes too many full collections. A much higher value wastes memory: with 500, a broker handling many single-record
 * requests used 264 MB instead of 208.
 */
const heapGrowthPercent = 150;
const flags = [
  // Concurrent sweeping frees buffers late, after new ones have already been allocated. Under load, peak memory was 143 MB with
  // it and 133 MB without, at the same CPU time.
  '--no-concurrent-array-buffer-sweeping',
  // The young generation is small, and on busy cores the broker stalls until every helper thread has been scheduled. Without
  // helpers, minor collections took 0.34 s instead of 0.47 s for three million 100-byte records.
  '--no-parallel-scavenge',
];

/**
 * Applies the GC tuning. Only for a dedicated broker process; programs that embed a broker keep their own settings. Does not
 * keep the process alive.
 */
export async function tuneHeap(): Promise<void> {
  for (const flag of flags) setFlagsFromString(flag);
  (await fromBroker('allowHeapGrowth'))(heapGrowthPercent);
  const collect = await fromBroker('collectGarbage');
  const { memoryLimitBytes = Infinity } = await fromBroker('systemPlatform');
  const buffers = new BufferCollector(collect);
  const oldBuffers = new OldBufferCollector(collect, memoryLimitBytes);
  const young = new YoungGeneration();
  const whileBusy = await fromBroker('whileBusy');
  whileBusy(() => {
    const { external_memory: externalBytes, total_heap_size: heapBytes } = getHeapStatistics();
    oldBuffers.maybeCollect(buffers.maybeCollect(externalBytes));
    young.adjustGrowth(heapBytes);
  });
}
