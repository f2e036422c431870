/** The page size of listings, and iteration over all pages. */
import { StoreError, type CallOptions, type ListOptions, type ObjectInfo, type ObjectStore } from './object-store.ts';

/** The most keys that S3 returns in one page of a listing. */
const maxPageSize = 1_000;

export function pageSizeOf({ maxKeys = maxPageSize }: ListOptions): number {
  if (!Number.isInteger(maxKeys) || maxKeys < 1) throw new StoreError('invalid', `maxKeys is ${maxKeys}, but must be at least 1`);
  return Math.min(maxKeys, maxPageSize);
}

/** Yields every object whose key starts with `prefix`, in order. Only one page is in memory at a time. */
export async function* listAll(store: ObjectStore, prefix: string, options: CallOptions = {}): AsyncGenerator<ObjectInfo> {
  let page = await store.list(prefix, options);
  for (;;) {
    yield* page.objects;
    const last = page.objects.at(-1);
    if (!page.isTruncated || last === undefined) return;
    page = await store.list(prefix, { ...options, startAfter: last.key });
  }
}
