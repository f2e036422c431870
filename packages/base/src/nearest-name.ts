/**
 * Finds "did you mean" suggestions for misspelled names, by edit distance.
 */
import { distance as editDistance } from 'fastest-levenshtein';

/** Longer names get no suggestion. No known name is this long, and the limit bounds the work that a client can cause. */
const maxComparedLength = 64;
/** The most unknown names in one request that are checked for typos. The limit bounds the work that a client can cause. */
const maxComparedNames = 32;

/** Returns the closest candidate, or null if none is close enough. */
export function nearestName(name: string, candidates: Iterable<string>): string | null {
  // Allow up to a third of the characters to differ. Beyond that, suggestions are misleading.
  return nearestWithin(name, candidates, Math.floor(name.length / 3));
}

/**
 * Returns a function that detects likely typos: names that differ from a candidate only in separators or in one or two
 * characters, or by two swapped ones. It is stricter than `nearestName`, so a match justifies rejecting the input.
 */
export function misspellings(candidates: Iterable<string>): (name: string) => string | null {
  const all = [...candidates];
  const byLetters = new Map(all.map((candidate) => [lettersOf(candidate), candidate]));
  return (name) => {
    if (name.length > maxComparedLength) return null;
    const maxWrong = name.length >= 7 ? 2 : name.length >= 5 ? 1 : 0;
    const letters = lettersOf(name);
    const spellings = maxWrong === 0 ? [letters] : [letters, ...transpositionsOf(letters)];
    return spellings.map((one) => byLetters.get(one)).find((one) => one !== undefined) ?? nearestWithin(name, all, maxWrong);
  };
}

export interface Typo {
  readonly name: string;
  readonly intended: string;
}

/** Returns a function that finds the first likely typo among the names in a request. */
export function typoFinder(candidates: Iterable<string>): (names: Iterable<string>) => Typo | null {
  const known = new Set(candidates);
  const intendedName = misspellings(known);
  return (names) => {
    let compared = 0;
    for (const name of names) {
      if (known.has(name)) continue;
      const intended = intendedName(name);
      if (intended !== null) return { name, intended };
      if (++compared === maxComparedNames) break;
    }
    return null;
  };
}

function transpositionsOf(text: string): string[] {
  return Array.from(
    { length: text.length - 1 },
    (_, i) => text.slice(0, i) + text.charAt(i + 1) + text.charAt(i) + text.slice(i + 2),
  );
}

/** The name in lower case, without separators. */
export function lettersOf(name: string): string {
  return name.toLowerCase().replaceAll(/[._-]/g, '');
}

/** Returns the closest candidate within `maxDistance` edits, ignoring case. A single swap of two letters counts as one edit. */
export function nearestWithin(name: string, candidates: Iterable<string>, maxDistance: number): string | null {
  if (name.length > maxComparedLength) return null;
  const lowerName = name.toLowerCase();
  const swapped = transpositionsOf(lowerName);
  let best: string | null = null;
  let bestDistance = maxDistance + 1;
  for (const candidate of candidates) {
    if (Math.abs(candidate.length - lowerName.length) >= bestDistance || candidate.length > maxComparedLength) continue;
    const lower = candidate.toLowerCase();
    const distance = Math.min(editDistance(lowerName, lower), swapped.includes(lower) ? 1 : Infinity);
    if (distance < bestDistance) {
      best = candidate;
      bestDistance = distance;
    }
  }
  return best;
}
