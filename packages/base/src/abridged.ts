/**
 * Shortens long lists of names in messages.
 */

interface AbridgeOptions {
  /** The length of the whole list, if `items` has only its start. */
  readonly total?: number;
  /** Whether a comma precedes "and". */
  readonly hasSerialComma?: boolean;
}

/** Joins the first few items and counts the rest, as in "a, b, c and 4 more". */
export function abridged(
  items: readonly string[],
  maxShown = 3,
  { total = items.length, hasSerialComma = false }: AbridgeOptions = {},
): string {
  const shown = items.slice(0, maxShown);
  const rest = total > shown.length ? `${hasSerialComma ? ',' : ''} and ${total - shown.length} more` : '';
  return shown.join(', ') + rest;
}
