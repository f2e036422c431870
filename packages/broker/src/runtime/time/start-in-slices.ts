/** `Promise.all(items.map(start))` for lists that may have thousands of elements. */
import { Slices, type EventLoop } from '@jackdaw/base';

/** A list up to this long is started in the current turn, so ordinary requests are not delayed. */
const itemsPerCheck = 64;

/** Starts the operations in order and in time slices. They then run concurrently. `work` is the name in stall reports. */
export async function startInSlices<T, R>(
  { work, loop }: { readonly work: string; readonly loop: EventLoop },
  items: readonly T[],
  start: (item: T) => Promise<R>,
): Promise<R[]> {
  if (items.length <= itemsPerCheck) return await Promise.all(items.map((item) => start(item)));
  const slices = new Slices(work, loop);
  const groups: Promise<R[]>[] = [];
  for (let from = 0; from < items.length; from += itemsPerCheck) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const group = Promise.all(items.slice(from, from + itemsPerCheck).map((item) => start(item)));
    // A failure is reported below. Until then it must not count as an unhandled rejection.
    group.catch(() => undefined);
    groups.push(group);
  }
  return (await Promise.all(groups)).flat();
}
