/**
 * Narrows a choice to its best candidates, so that another criterion or a random draw can break the tie.
 */

/** Returns all items that tie for the lowest. */
export function allLowest<Item>(items: readonly Item[], compare: (a: Item, b: Item) => number): Item[] {
  let lowest: Item[] = [];
  for (const item of items) {
    const order = lowest[0] === undefined ? 0 : compare(item, lowest[0]);
    if (order < 0) lowest = [item];
    else if (order === 0) lowest.push(item);
  }
  return lowest;
}
