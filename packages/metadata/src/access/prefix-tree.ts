/**
 * A radix tree (compressed trie) that finds every stored prefix of a name in one pass, from shortest to longest.
 *
 * Nodes exist only where prefixes branch or end. Callers traverse the tree with `next`, so a lookup allocates nothing.
 */

export interface PrefixNode<T> {
  /** The length of the prefix that this node represents. */
  readonly end: number;
  /** Null for a node that is only a branch point. */
  readonly value: T | null;
}

interface Node<T> extends PrefixNode<T> {
  /** What this node adds to its parent's prefix. */
  label: string;
  value: T | null;
  /** Keyed by the first character of each child's label. */
  children: Map<number, Node<T>>;
}

export class PrefixTree<T> {
  readonly #root: Node<T> = { label: '', end: 0, value: null, children: new Map() };

  get root(): PrefixNode<T> {
    return this.#root;
  }

  /** Returns the child whose prefix also matches `name`, or undefined if there is none. */
  next(node: PrefixNode<T>, name: string): PrefixNode<T> | undefined {
    const child = (node as Node<T>).children.get(name.charCodeAt(node.end));
    return child !== undefined && name.startsWith(child.label, node.end) ? child : undefined;
  }

  get(prefix: string): T | null {
    let node: PrefixNode<T> | undefined = this.#root;
    while (node !== undefined && node.end < prefix.length) node = this.next(node, prefix);
    return node?.end === prefix.length ? node.value : null;
  }

  set(prefix: string, value: T): void {
    let node = this.#root;
    while (node.end < prefix.length) {
      const first = prefix.charCodeAt(node.end);
      const child = node.children.get(first);
      if (child === undefined) {
        const leaf: Node<T> = { label: prefix.slice(node.end), end: prefix.length, value, children: new Map() };
        node.children.set(first, leaf);
        return;
      }
      const shared = sharedLength(child.label, prefix, node.end);
      node = shared === child.label.length ? child : split(node, child, shared);
    }
    node.value = value;
  }

  delete(prefix: string): void {
    const path: Node<T>[] = [this.#root];
    for (let node = this.#root; node.end < prefix.length;) {
      const child = this.next(node, prefix) as Node<T> | undefined;
      if (child === undefined) return;
      path.push(child);
      node = child;
    }
    const last = path.pop() as Node<T>;
    if (last.end !== prefix.length) return;
    last.value = null;
    const parent = path.pop();
    if (parent === undefined) return;
    if (last.children.size === 0) parent.children.delete(last.label.charCodeAt(0));
    else joinWithOnlyChild(parent, last);
    const grandparent = path.pop();
    if (grandparent !== undefined && parent.value === null) joinWithOnlyChild(grandparent, parent);
  }
}

/** Inserts a node between a parent and its child, splitting the child's label after `length` characters. */
function split<T>(parent: Node<T>, child: Node<T>, length: number): Node<T> {
  const { label } = child;
  const middle: Node<T> = { label: label.slice(0, length), end: parent.end + length, value: null, children: new Map() };
  parent.children.set(label.charCodeAt(0), middle);
  child.label = label.slice(length);
  middle.children.set(child.label.charCodeAt(0), child);
  return middle;
}

/** Merges a node that has no value into its child, if it has only one. */
function joinWithOnlyChild<T>(parent: Node<T>, node: Node<T>): void {
  const [child, other] = node.children.values();
  if (child === undefined || other !== undefined) return;
  child.label = node.label + child.label;
  parent.children.set(child.label.charCodeAt(0), child);
}

function sharedLength(label: string, name: string, from: number): number {
  let length = 0;
  while (length < label.length && from + length < name.length && label.charCodeAt(length) === name.charCodeAt(from + length)) {
    length++;
  }
  return length;
}
