/**
 * Caps V8's young generation at the size that a broker needs.
 *
 * V8 doubles the young generation, up to 32 MB, when many new objects survive. That happens once when a broker creates or loads
 * a thousand partitions, and the space then stays large: 30 MB of 137 MB with 1,000 partitions. The size limit can be set only
 * at Node's startup, but the growth factor can be changed at any time.
 */
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';

/**
 * The target size of the young generation (both semi-spaces together). At half this size, live objects and their buffers are
 * promoted to the old generation, and the process used 166 MB instead of 137.
 */
const enoughBytes = 8 << 20;

export class YoungGeneration {
  #heapBytes = 0;
  #mayGrow = true;

  /** Allows growth only while the young generation is below the target. V8 shrinks it again when the process is idle. */
  adjustGrowth(heapBytes: number): void {
    if (heapBytes === this.#heapBytes) return;
    this.#heapBytes = heapBytes;
    const mayGrow = sizeBytes() < enoughBytes;
    if (mayGrow === this.#mayGrow) return;
    this.#mayGrow = mayGrow;
    setFlagsFromString(`--semi-space-growth-factor=${mayGrow ? 2 : 1}`);
  }
}

function sizeBytes(): number {
  return getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')?.space_size ?? 0;
}
