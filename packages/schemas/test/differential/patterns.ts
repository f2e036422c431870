/** Compares the matcher for JSON Schema patterns with the built-in `RegExp`, on generated patterns and short texts. */
import { Prng } from '@jackdaw/base';
import { matchesPattern } from '../../src/data/json-schema-patterns.ts';
import { pick, times } from './records.ts';
import { Tally } from './tally.ts';

const patternCount = 10_000;
const textsPerPattern = 10;

const classes = String.raw`. \d \w \W \s \S [ab] [^a] [^] [] [a-c\]] [\w-]`;
const atoms = String.raw`${classes} a a b \. \n \cJ \x61 \u0062 😀 \u{1F600} \uD83D\uDE00 \p{L} \P{Ll}`;
const quantifiers = ['', '', '', '*', '+', '?', '*?', '{2}', '{0,2}', '{1,}', '{0}'];
const characters = ['a', 'a', 'b', 'c', '1', '.', ']', '-', ' ', '\n', '\r', '\u00a0', 'É', '😀'];

export function comparePatterns(seed: number): Tally {
  const random = new Prng(seed);
  const tally = new Tally(`RegExp of Node.js ${process.versions.node}`, []);
  for (const schema of times(patternCount, () => patternOf(random, 0))) {
    // Without the prefix, V8 also tries to match between the halves of a surrogate pair, which the standard does not allow.
    const expression = new RegExp(`^[^]*?(?:${schema})`, 'u');
    for (const input of times(textsPerPattern, () => times(random.below(6), () => pick(random, characters)).join(''))) {
      const ours = matchesPattern(schema, input, () => undefined) ? 'match' : '! no match';
      tally.add({ kind: 'match', schema, input, ours, theirs: expression.test(input) ? 'match' : '! no match' });
    }
  }
  return tally;
}

function patternOf(random: Prng, depth: number): string {
  const term = (): string => {
    const kind = random.below(depth > 2 ? 6 : 9);
    if (kind < 5) return pick(random, atoms.split(' ')) + pick(random, quantifiers);
    if (kind === 5) return pick(random, ['^', '$', String.raw`\b`, String.raw`\B`]);
    if (kind === 6) return `(${pick(random, ['', '?:'])}${patternOf(random, depth + 1)})${pick(random, quantifiers)}`;
    return `(?${pick(random, ['=', '!', '<=', '<!'])}${patternOf(random, depth + 1)})`;
  };
  return times(random.chance(0.25) ? 2 : 1, () => times(random.below(3) + (depth === 0 ? 1 : 0), term).join('')).join('|');
}
