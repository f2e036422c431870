/**
 * Maintains a map's keys in sorted order. They are first sorted on demand, after the topic has been loaded, and then updated
 * incrementally, so that listing after each new subject does not re-sort a hundred thousand names.
 */
export class SortedNames {
  readonly #names: Names;
  #sorted: string[] | null = null;

  constructor(names: Names) {
    this.#names = names;
  }

  /** The sorted keys. The array is live and changes with the map. */
  get all(): readonly string[] {
    this.#sorted ??= [...this.#names.keys()].sort();
    return this.#sorted;
  }

  /** Must be called after a key is added to the map. */
  onAdded(name: string): void {
    this.#sorted?.splice(lowerBound(this.#sorted, name), 0, name);
  }

  /** Must be called after a key is deleted from the map. */
  onDeleted(name: string): void {
    this.#sorted?.splice(lowerBound(this.#sorted, name), 1);
  }
}

type Names = ReadonlyMap<string, unknown> | ReadonlySet<string>;

/** Returns the index of the first element that is not less than `name`. */
function lowerBound(sorted: readonly string[], name: string): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] ?? '') < name) low = middle + 1;
    else high = middle;
  }
  return low;
}
