/**
 * Compiles the regular expressions with which consumers subscribe to topics (KIP-848).
 *
 * As in Kafka, they use RE2 syntax, which guarantees linear-time matching, and must match the whole topic name. Their size is
 * limited after expanding counted repetitions: `(a{100}){10}` counts as 1000.
 */
import { expectDefined, limitTable } from '@jackdaw/base';
import { RE2JSSyntaxException } from 're2js';
import { PatternProgram, type PendingMatch } from './pattern-program.ts';

const maxLength = limitTable.patternLength.value;
/**
 * The limit on how much counted repetitions may add to a pattern's size, and on the estimated cost of building its character
 * classes. A pattern beyond it would take too long to compile.
 */
const maxExpansion = 10_000;

export interface SubscriptionPattern {
  /** The size of the compiled pattern. Matching takes up to this many steps for each character of a topic name. */
  readonly size: number;
  /** Estimated memory. */
  readonly sizeBytes: number;
  readonly match: (name: string) => PendingMatch;
}

type Compiled = SubscriptionPattern | { readonly error: string };

/**
 * Caches the most recently compiled pattern. A heartbeat validates its pattern and then matches it, which would otherwise compile
 * it twice.
 */
let latest: { readonly text: string; readonly compiled: Compiled } | null = null;

/** Compiles a pattern. An error is a sentence fragment with no final period. */
export function compilePattern(text: string): Compiled {
  if (latest?.text !== text) latest = { text, compiled: compile(text) };
  return latest.compiled;
}

function compile(text: string): Compiled {
  if (text.length > maxLength) return { error: `it has ${text.length} characters, but the limit is ${maxLength}` };
  const size = expandedSize(text);
  if (size > text.length + maxExpansion) {
    return { error: `it expands by more than ${maxExpansion} steps; use smaller repetition counts, or * and +` };
  }
  if (parsingCost(text) > maxExpansion) {
    return { error: 'it has too many Unicode classes or case-insensitive classes; use fewer, or list the characters' };
  }
  try {
    const program = new PatternProgram(text);
    return { size, sizeBytes: program.sizeBytes, match: (name) => program.match(name) };
  } catch (error) {
    if (!(error instanceof RE2JSSyntaxException)) throw error;
    const fragment = error.getPattern();
    return { error: fragment === null || fragment === '' ? error.getDescription() : `${error.getDescription()}: ${fragment}` };
  }
}

const classCharacter = String.raw`(?:\\x\{[\da-fA-F]+\}|\\x[\da-fA-F]{2}|\\[0-7]{1,3}|\\[\s\S]|[^\]\\])`;
/** A range may end with `[`, which then does not start a POSIX class. */
const rangeEnd = `(?:-${classCharacter})?`;
/** POSIX, Perl and Unicode classes, which cannot start a range. */
const namedClass = String.raw`\[:\^?[a-z]{1,6}:\]|\\[dDsSwW]|\\[pP](?:\{[^}]*\}?|.)`;

/**
 * Matches one token of an RE2 pattern. Closing brackets are optional, so that an unclosed bracket does not cause the rest of the
 * text to be scanned repeatedly.
 */
const token = new RegExp(
  [
    String.raw`\\Q(?:[^\\]|\\(?!E))*(?:\\E)?`,
    String.raw`\\[pP](?:\{[^}]*\}?|.)`,
    String.raw`\\.`,
    // A character class, whose POSIX classes have brackets of their own.
    String.raw`\[\^?(?:\]${rangeEnd})?(?:${namedClass}|${classCharacter}${rangeEnd})*\]?`,
    String.raw`\(\?[a-zA-Z-]*\)`,
    String.raw`\{(\d+)(?:(,)(\d*))?\}`,
    String.raw`[\s\S]`,
  ].join('|'),
  'gu',
);
/**
 * Matches the tokens that cannot be repeated themselves: quantifiers, flag groups and empty quotes. A counted repetition after
 * such a token applies to the element before the token.
 */
const nonElement = /^(?:[*+?]|\(\?[a-zA-Z-]*\)|\\Q\\E)$/;

/** Estimates the compiled pattern's size. The result for an invalid pattern is arbitrary, but the compiler rejects it anyway. */
function expandedSize(text: string): number {
  /**
   * The size so far of each parenthesized group that is still open, innermost last. The most recent element is held separately,
   * because a repetition may still multiply it.
   */
  const groups = [0];
  const popGroup = (): number => expectDefined(groups.pop(), 'the outermost group is never closed');
  let element = 0;
  for (const [part, least, , most] of text.matchAll(token)) {
    if (least !== undefined) element *= Math.max(1, Number(least), Number(most ?? 0));
    else if (nonElement.test(part)) element += 1;
    else if (part === '(') {
      groups.push(popGroup() + element, 0);
      element = 1;
    } else if (part === ')') element += groups.length > 1 ? popGroup() : 0;
    else {
      groups.push(popGroup() + element);
      element = sizeOfToken(part);
    }
    if (element > text.length + maxExpansion) return element;
  }
  return groups.reduce((sum, size) => sum + size, element);
}

/** A large character class counts as several steps, because the compiler reads its ranges again for each repetition. */
function sizeOfToken(part: string): number {
  if (part.startsWith('\\Q')) return part.length;
  return Math.max(Math.ceil(part.length / 50), 10 * (part.match(/\\p/giu)?.length ?? 0));
}

/**
 * Estimates the time to build the pattern's character classes, in microseconds. Each class is built once, however often it is
 * repeated. The estimate counts expensive constructs anywhere in the text, so it does not rely on finding where each class ends.
 */
function parsingCost(text: string): number {
  const count = (part: RegExp): number => text.match(part)?.length ?? 0;
  const unicodeClasses = count(/\\p/giu);
  // For each `[:` that does not start a POSIX class, the parser searches the rest of the pattern for the closing `:]`.
  const unclosedClasses = count(/\[:(?!\^?[a-z]{1,6}:\])/gu);
  const cost = 250 * unicodeClasses + 20 * unclosedClasses;
  if (!/\(\?[a-zA-Z]*i/.test(text)) return cost;
  // A case-insensitive pattern costs more, because the parser case-folds each range one code point at a time.
  return cost + 2_500 * count(/-(?:\\x\{|\\?\P{ASCII})/gu) + 10 * count(/\\w|\[:|-\\[x0-7]/giu);
}
