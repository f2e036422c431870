/**
 * Shortens long lists of names in messages.
 */

/** Joins the first few items, and counts the rest. */
export function abridged(items: readonly string[], shown = 3): string {
  return items.slice(0, shown).join(', ') + (items.length > shown ? ` and ${items.length - shown} more` : '');
}
