/** Calls `visit` for every item, with limited concurrency. Rejects with the first error. */
export async function visitAll<T>(items: Iterable<T>, concurrency: number, visit: (item: T) => Promise<void>): Promise<void> {
  const left = [...items];
  let next = 0;
  const work = async (): Promise<void> => {
    for (let item = left[next++]; item !== undefined; item = left[next++]) await visit(item);
  };
  await Promise.all(Array.from({ length: concurrency }, work));
}
