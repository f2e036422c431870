/**
 * A time-sliced `Array.from(items, change)`, for lists that may have thousands of elements.
 */
import { Slices, type EventLoop } from '@jackdaw/base';

/**
 * Maps the items, yielding to the event loop as needed, so shared state may change between items. `work` is the name in stall
 * reports. The scheduler serves owners round-robin, so all tasks of one `owner` together get one share of the time.
 */
export async function mapInSlices<T, R>(
  { work, loop, owner }: { readonly work: string; readonly loop: EventLoop; readonly owner: string },
  items: Iterable<T>,
  change: (item: T) => R,
): Promise<R[]> {
  const slices = new Slices(work, loop, { owner });
  const results: R[] = [];
  for (const item of items) {
    if (slices.isOver) await new Promise<void>(slices.next);
    results.push(change(item));
  }
  return results;
}
