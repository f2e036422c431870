/**
 * Selects the topics and groups to mirror by name patterns, in which `*` is a wildcard.
 */
import { expectDefined } from '@jackdaw/base';

export interface Selection {
  readonly included: readonly string[];
  readonly excluded: readonly string[];
  /** Names that are selected unless they are excluded. Unlike an included name, these need not exist. */
  readonly implied?: readonly string[];
}

export function isSelected(name: string, selection: Selection): boolean {
  const { included, implied = [] } = selection;
  return (implied.includes(name) || included.some((pattern) => matches(pattern, name))) && !isExcluded(name, selection);
}

export function isExcluded(name: string, { excluded }: Selection): boolean {
  return excluded.some((pattern) => matches(pattern, name));
}

/** Matches a wildcard pattern without backtracking, so the time is at most the product of the two lengths. */
function matches(pattern: string, name: string): boolean {
  const parts = pattern.split('*');
  const first = expectDefined(parts[0], 'split returns at least one part');
  if (parts.length === 1) return name === first;
  const last = expectDefined(parts.at(-1), 'split returns at least one part');
  if (name.length < first.length + last.length || !name.startsWith(first) || !name.endsWith(last)) return false;
  let position = first.length;
  const end = name.length - last.length;
  for (const part of parts.slice(1, -1)) {
    const found = name.indexOf(part, position);
    if (found < 0 || found + part.length > end) return false;
    position = found + part.length;
  }
  return true;
}
