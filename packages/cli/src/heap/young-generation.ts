/**
 * Caps V8's young generation at the size that a broker needs.
 *
 * V8 doubles the young generation when many new objects survive. That happens when a broker creates or loads a thousand
 * partitions, and the space then keeps tens of megabytes. The size limit can be set only at Node's startup, but the growth factor
 * can be changed at any time.
 */
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';

/**
 * The largest capacity of each of the two semi-spaces. If they are too small, short-lived objects and their buffers are promoted
 * to the old generation, and the process uses more memory instead of less.
 */
const maxCapacityBytes = 8 << 20;
const growthFactor = 2;

export class YoungGeneration {
  #heapBytes = 0;
  #mayGrow = true;

  /** Allows growth only if the result would be within the cap. V8 shrinks the space again when the process is idle. */
  adjustGrowth(heapBytes: number): void {
    if (heapBytes === this.#heapBytes) return;
    this.#heapBytes = heapBytes;
    const mayGrow = capacityBytes() * growthFactor <= maxCapacityBytes;
    if (mayGrow === this.#mayGrow) return;
    this.#mayGrow = mayGrow;
    setFlagsFromString(`--semi-space-growth-factor=${mayGrow ? growthFactor : 1}`);
  }
}

/** Returns the capacity of a semi-space. `space_size` counts only the committed pages, and falls after a full collection. */
function capacityBytes(): number {
  const space = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space');
  return space === undefined ? 0 : space.space_used_size + space.space_available_size;
}
