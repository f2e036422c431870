// Lays out a directed graph in rows from top to bottom. An edge that closes a cycle points upward.

export interface Size {
  readonly width: number;
  readonly height: number;
}

export interface Point {
  readonly x: number;
  readonly y: number;
}

export type Edge = readonly [from: string, to: string];

export interface Layout extends Size {
  /** The top left corner of each node. */
  readonly positions: ReadonlyMap<string, Point>;
  /** The points that each edge passes through, from its source to its target. */
  readonly paths: readonly (readonly Point[])[];
}

/** A position in a row of the layout. It holds either a node or an edge that passes through the row. */
interface Slot extends Size {
  readonly above: Slot[];
  x: number;
  y: number;
}

const columnGap = 24;
const rowGap = 40;
const margin = 4;
/** The maximum number of nodes and row crossings in a graph. A larger drawing would be unreadable, and slow to lay out. */
const maxSlots = 1_000;

/** Returns null if the graph is too large to draw. Edges with an unknown end are omitted. */
export function layOutGraph(nodes: ReadonlyMap<string, Size>, allEdges: readonly Edge[]): Layout | null {
  const edges = allEdges.filter(([from, to]) => from !== to && nodes.has(from) && nodes.has(to));
  if (nodes.size > maxSlots || edges.length > maxSlots) return null;
  const ranks = ranksOf([...nodes.keys()], edges);
  const rankOf = (id: string): number => ranks.get(id) ?? 0;
  if (edges.reduce((sum, [from, to]) => sum + Math.abs(rankOf(to) - rankOf(from)) - 1, nodes.size) > maxSlots) return null;

  const rows: Slot[][] = [];
  const addSlot = (rank: number, { width, height }: Size): Slot => {
    const slot = { width, height, above: [], x: 0, y: 0 };
    (rows[rank] ??= []).push(slot);
    return slot;
  };
  const slots = new Map(Array.from(nodes, ([id, size]) => [id, addSlot(rankOf(id), size)]));
  const chains = edges.map(([from, to]) => {
    const isUpward = rankOf(from) > rankOf(to);
    const [top, bottom] = isUpward ? [to, from] : [from, to];
    const length = rankOf(bottom) - rankOf(top) - 1;
    const crossings = Array.from({ length }, (_, i) => addSlot(rankOf(top) + 1 + i, { width: 0, height: 0 }));
    const chain = [slots.get(top), ...crossings, slots.get(bottom)].filter((slot) => slot !== undefined);
    for (const [i, slot] of chain.entries()) chain[i + 1]?.above.push(slot);
    return { chain, isUpward };
  });
  const size = placeRows(rows);
  return { ...size, positions: slots, paths: chains.map(({ chain, isUpward }) => pathThrough(chain, isUpward)) };
}

/** Assigns each node a row below all its predecessors. Edges that close a cycle are ignored. */
function ranksOf(ids: readonly string[], edges: readonly Edge[]): Map<string, number> {
  const successors = new Map(ids.map((id): [string, string[]] => [id, []]));
  for (const [from, to] of edges) successors.get(from)?.push(to);
  const targets = new Set(edges.map(([, to]) => to));
  const seen = new Set<string>();
  const order: string[] = [];
  const visit = (id: string): void => {
    if (seen.has(id)) return;
    seen.add(id);
    for (const next of successors.get(id) ?? []) visit(next);
    order.unshift(id);
  };
  for (const id of [...ids.filter((one) => !targets.has(one)), ...ids]) visit(id);

  const ranks = new Map<string, number>();
  const done = new Set<string>();
  for (const id of order) {
    done.add(id);
    const below = (ranks.get(id) ?? 0) + 1;
    for (const next of successors.get(id) ?? []) if (!done.has(next)) ranks.set(next, Math.max(ranks.get(next) ?? 0, below));
  }
  // Move each source down to just above its first successor, which keeps its edges short.
  for (const id of ids.filter((one) => !targets.has(one))) {
    const below = (successors.get(id) ?? []).map((next) => ranks.get(next) ?? 1);
    ranks.set(id, below.length === 0 ? 0 : Math.min(...below) - 1);
  }
  return ranks;
}

/** Centers each row, with its slots ordered by the position of their predecessors to avoid crossings. */
function placeRows(rows: readonly (Slot[] | undefined)[]): Size {
  const widthOf = (row: readonly Slot[]): number => row.reduce((sum, { width }) => sum + width + columnGap, -columnGap);
  const filled = rows.filter((row) => row !== undefined);
  const width = Math.max(0, ...filled.map(widthOf));
  const pull = ({ above }: Slot): number =>
    above.length === 0 ? width : above.reduce((sum, slot) => sum + slot.x + slot.width / 2, 0) / above.length;
  let y = margin;
  for (const row of filled) {
    row.sort((a, b) => pull(a) - pull(b));
    const height = Math.max(...row.map((slot) => slot.height));
    let x = margin + (width - widthOf(row)) / 2;
    for (const slot of row) {
      // Give an edge's slot, which has no height of its own, the height of the row, so that the edge passes beside the row's
      // nodes.
      Object.assign(slot, { x, y, height: slot.height === 0 ? height : slot.height });
      x += slot.width + columnGap;
    }
    y += height + rowGap;
  }
  return { width: width + 2 * margin, height: Math.max(0, y - rowGap) + margin };
}

function pathThrough(chain: readonly Slot[], isUpward: boolean): Point[] {
  // An upward edge attaches off center, to stay apart from a downward edge between the same nodes.
  const points = chain.flatMap(({ x, y, width, height }) =>
    [y, y + height].map((atY) => ({ x: x + width * (isUpward ? 0.8 : 0.5), y: atY })),
  );
  const inner = points.slice(1, -1);
  return isUpward ? inner.toReversed() : inner;
}
