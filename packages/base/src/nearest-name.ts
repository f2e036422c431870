/**
 * Finds "did you mean" suggestions for misspelled names, by edit distance.
 */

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
    const distance = Math.min(editDistance(lowerName, lower, bestDistance), swapped.includes(lower) ? 1 : Infinity);
    if (distance < bestDistance) {
      best = candidate;
      bestDistance = distance;
    }
  }
  return best;
}

/** Computes the Levenshtein distance with two matrix rows. Returns `enough` early if the distance cannot be smaller. */
export function editDistance(from: string, to: string, enough = Number.POSITIVE_INFINITY): number {
  let previous = Uint16Array.from({ length: to.length + 1 }, (_, column) => column);
  let current = new Uint16Array(to.length + 1);
  for (let row = 1; row <= from.length; row++) {
    current[0] = row;
    let least = row;
    const letter = from.charCodeAt(row - 1);
    for (let column = 1; column <= to.length; column++) {
      const replaced = (previous[column - 1] as number) + (letter === to.charCodeAt(column - 1) ? 0 : 1);
      const distance = Math.min((previous[column] as number) + 1, (current[column - 1] as number) + 1, replaced);
      current[column] = distance;
      if (distance < least) least = distance;
    }
    if (least >= enough) return enough;
    [previous, current] = [current, previous];
  }
  return previous[to.length] as number;
}
