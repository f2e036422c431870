/**
 * The directory tree of a simulated disk, mapping paths to files.
 *
 * `MemoryFs` keeps two trees: the visible one and the durable one. Any subset of changes can be applied to the durable tree, so
 * it may contain an entry whose parent directory is missing. `prune` removes such unreachable entries after a crash.
 */

/** A file, or null for a directory. */
type Entry<File> = File | null;

export class NameTable<File extends object> {
  readonly #entries = new Map<string, Entry<File>>([['/', null]]);
  /** The paths in each directory, in creation order. */
  readonly #children = new Map<string, Set<string>>();

  /** Returns the file at `path`, null for a directory, or undefined if the path does not exist. */
  get(path: string): Entry<File> | undefined {
    return this.#entries.get(path);
  }

  has(path: string): boolean {
    return this.#entries.has(path);
  }

  set(path: string, entry: Entry<File>): void {
    this.#entries.set(path, entry);
    const parent = parentOf(path);
    const siblings = this.#children.get(parent);
    if (siblings === undefined) this.#children.set(parent, new Set([path]));
    else siblings.add(path);
  }

  delete(path: string): void {
    this.#entries.delete(path);
    const siblings = this.#children.get(parentOf(path));
    siblings?.delete(path);
    if (siblings?.size === 0) this.#children.delete(parentOf(path));
  }

  /** Moves an entry and its descendants. Does nothing if `from` does not exist. */
  rename(from: string, to: string): void {
    const entry = this.#entries.get(from);
    if (entry === undefined) return;
    for (const child of this.childrenOf(from)) this.rename(child, to + child.slice(from.length));
    this.delete(from);
    this.set(to, entry);
  }

  /** Moves an entry and its descendants to a temporary path, which it returns. `putBack` reverses this. */
  take(path: string): string | null {
    if (!this.has(path)) return null;
    const aside = `${path}\0`;
    this.rename(path, aside);
    return aside;
  }

  putBack(path: string, aside: string | null): void {
    if (aside !== null) this.rename(aside, path);
  }

  /** Returns the paths of a directory's direct children. */
  childrenOf(path: string): string[] {
    return [...(this.#children.get(path) ?? [])];
  }

  entries(): IterableIterator<[string, Entry<File>]> {
    return this.#entries.entries();
  }

  /** Returns each file once, even if it has several hard links. */
  files(): Set<File> {
    const files = new Set<File>();
    for (const entry of this.#entries.values()) if (entry !== null) files.add(entry);
    return files;
  }

  /** Returns a copy with only the entries that are reachable from the root. */
  prune(): NameTable<File> {
    const pruned = new NameTable<File>();
    const visit = (directory: string): void => {
      for (const path of this.childrenOf(directory)) {
        const entry = this.#entries.get(path);
        if (entry === undefined) continue;
        pruned.set(path, entry);
        if (entry === null) visit(path);
      }
    };
    visit('/');
    return pruned;
  }
}

export function parentOf(path: string): string {
  const slash = path.lastIndexOf('/');
  return slash <= 0 ? '/' : path.slice(0, slash);
}
