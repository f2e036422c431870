/**
 * Groups elements by key. Replaces `Map.groupBy`, which Node.js 20 lacks.
 */
export function grouped<K, T>(list: Iterable<T>, keyOf: (element: T) => K): Map<K, T[]> {
  const parts = new Map<K, T[]>();
  for (const element of list) {
    const key = keyOf(element);
    const part = parts.get(key);
    if (part === undefined) parts.set(key, [element]);
    else part.push(element);
  }
  return parts;
}
