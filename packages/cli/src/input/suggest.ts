/**
 * "Did you mean" suggestions: finds the known name closest to a mistyped one.
 *
 * A name is suggested only if the edit distance is below half the input's length, because a poor suggestion is worse than none.
 */
import { lettersOf, nearestWithin } from '@jackdaw/base';
import { UsageError } from '../failure.ts';

/** The options of our commands and of Kafka's scripts that make a command delete something. */
export const destructiveOptions: ReadonlySet<string> = new Set([
  'clean',
  'delete',
  'delete-config',
  'delete-offsets',
  'discard',
  'permanent',
  'remove',
  'unclean',
]);

export function nearestName(typed: string, names: Iterable<string>, maxDistance = Infinity): string | undefined {
  return nearestWithin(typed, names, Math.min(maxDistance, Math.max(1, Math.floor(typed.length / 2 - 0.5)))) ?? undefined;
}

/** Never suggests a destructive option: a user who types `--undelete` does not mean `--delete`. */
export function nearestOption(typed: string, names: Iterable<string>): string | undefined {
  const nearest = nearestName(typed, names);
  return nearest !== undefined && destructiveOptions.has(nearest) ? undefined : nearest;
}

/**
 * Returns the name that the input is almost certainly a typo of: it differs by one or two letters, or only in separators and
 * case. Such a match is reliable enough to reject the input.
 */
export function findTypoTarget(typed: string, names: Iterable<string>): string | undefined {
  const letters = lettersOf(typed);
  const maxDistance = letters.length >= 7 ? 2 : letters.length >= 5 ? 1 : 0;
  const all = [...names];
  const nearest = nearestWithin(letters, all.map(lettersOf), maxDistance);
  return all.find((name) => lettersOf(name) === nearest);
}

/**
 * Throws if a name is a likely typo, and returns a warning that lists the other unknown names. `origin` is the option that
 * supplied them.
 */
export function unknownNames(given: Iterable<string>, known: readonly string[], origin: string): string[] {
  const unknown = [...given].filter((name) => !known.includes(name));
  for (const name of unknown) {
    const meant = findTypoTarget(name, known);
    if (meant !== undefined) throw new UsageError(`${origin}: unknown property "${name}"`, `did you mean ${meant}?`);
  }
  return unknown.length === 0 ? [] : [`${origin}: ignoring unknown properties: ${unknown.join(', ')}`];
}
