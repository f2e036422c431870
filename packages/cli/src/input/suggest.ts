/**
 * "Did you mean" suggestions: finds the known name closest to a mistyped one.
 *
 * Uses the Damerau–Levenshtein distance, in which an insertion, deletion, substitution or transposition costs 1. A name is
 * suggested only if the distance is below half the input's length, because a poor suggestion is worse than none.
 */
import { UsageError } from '../failure.ts';

export function nearestName(typed: string, names: Iterable<string>, maxDistance = Infinity): string | undefined {
  let best: string | undefined;
  let bestDistance = Infinity;
  for (const name of names) {
    const distance = editDistance(typed.toLowerCase(), name.toLowerCase());
    if (distance < bestDistance) {
      best = name;
      bestDistance = distance;
    }
  }
  return bestDistance <= Math.min(maxDistance, Math.max(1, Math.floor(typed.length / 2 - 0.5))) ? best : undefined;
}

/**
 * Returns the name that the input is almost certainly a typo of: it differs by one or two letters, or only in separators and
 * case. Such a match is reliable enough to reject the input.
 */
export function findTypoTarget(typed: string, names: Iterable<string>): string | undefined {
  const lettersOf = (name: string): string => name.toLowerCase().replaceAll(/[._-]/g, '');
  const letters = lettersOf(typed);
  const maxDistance = letters.length >= 7 ? 2 : letters.length >= 5 ? 1 : 0;
  let best: string | undefined;
  let bestDistance = maxDistance + 1;
  for (const name of names) {
    const distance = editDistance(letters, lettersOf(name));
    if (distance < bestDistance) {
      best = name;
      bestDistance = distance;
    }
  }
  return best;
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

export function editDistance(a: string, b: string): number {
  let beforeLast: number[] = [];
  let last = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 1; i <= a.length; i++) {
    const current = [i];
    for (let j = 1; j <= b.length; j++) {
      const replaced = (last[j - 1] as number) + (a[i - 1] === b[j - 1] ? 0 : 1);
      let cost = Math.min(replaced, (last[j] as number) + 1, (current[j - 1] as number) + 1);
      if (i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1])
        cost = Math.min(cost, (beforeLast[j - 2] as number) + 1);
      current.push(cost);
    }
    beforeLast = last;
    last = current;
  }
  return last[b.length] as number;
}
