/**
 * Compiles the regular expressions with which consumers subscribe to topics (KIP-848).
 *
 * As in Kafka, they use RE2 syntax, which guarantees linear-time matching, and must match the whole topic name. Their size is
 * limited after expanding counted repetitions: `(a{100}){10}` counts as 1000.
 */
import { expectDefined } from '@jackdaw/base';
import { RE2JS, RE2JSSyntaxException } from 're2js';

/** The limit on a pattern's length and on its expanded size. Larger patterns take too long to compile. */
export const maxPatternSize = 10_000;

export interface SubscriptionPattern {
  /** Matching takes up to this many steps for each character of a name. */
  readonly size: number;
  readonly matches: (topic: string) => boolean;
}

/** Compiles a pattern. An error is a sentence fragment with no final period. */
export function compilePattern(text: string): SubscriptionPattern | { readonly error: string } {
  if (text.length > maxPatternSize) return { error: `it has ${text.length} characters, but the limit is ${maxPatternSize}` };
  // The second estimate does not depend on telling where each character class ends.
  const size = Math.max(expandedSize(text), sizeOfClasses(text, ignoresCase(text)));
  if (size > maxPatternSize) {
    return { error: `it expands to more than ${maxPatternSize} steps; use smaller repetition counts, or * and +` };
  }
  try {
    const pattern = RE2JS.compile(text);
    return { size, matches: (topic) => pattern.matches(topic) };
  } catch (error) {
    if (!(error instanceof RE2JSSyntaxException)) throw error;
    const fragment = error.getPattern();
    return { error: fragment === null || fragment === '' ? error.getDescription() : `${error.getDescription()}: ${fragment}` };
  }
}

/** Closing brackets are optional, so that the rest of the text is not scanned again for each unclosed one. */
const token = new RegExp(
  [
    String.raw`\\Q(?:[^\\]|\\(?!E))*(?:\\E)?`,
    String.raw`\\[pP](?:\{[^}]*\}?|.)`,
    String.raw`\\.`,
    // A character class, whose POSIX classes have brackets of their own.
    String.raw`\[\^?\]?(?:\[:\^?[a-z]{1,6}:\]|\\[\s\S]|[^\]\\])*\]?`,
    String.raw`\(\?[a-zA-Z-]*\)`,
    String.raw`\{(\d+)(?:(,)(\d*))?\}`,
    String.raw`[\s\S]`,
  ].join('|'),
  'gu',
);
/** Quantifiers, flags and empty quotes. A repetition after one of them applies to the element before it. */
const nonElement = /^(?:[*+?]|\(\?[a-zA-Z-]*\)|\\Q\\E)$/;

/** Estimates the compiled pattern's size. The result for an invalid pattern is arbitrary, but the compiler rejects it anyway. */
function expandedSize(text: string): number {
  /** The sizes of the open groups, innermost last, each excluding its last element. */
  const groups = [0];
  const popGroup = (): number => expectDefined(groups.pop(), 'the outermost group is never closed');
  const isFolded = ignoresCase(text);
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
      element = sizeOfToken(part, isFolded);
    }
    if (element > maxPatternSize) return element;
  }
  return groups.reduce((sum, size) => sum + size, element);
}

function ignoresCase(text: string): boolean {
  return /\(\?[a-zA-Z]*i/.test(text);
}

function sizeOfToken(part: string, isFolded: boolean): number {
  return part.startsWith('\\Q') ? part.length : Math.max(1, sizeOfClasses(part, isFolded));
}

/**
 * Unicode classes cost extra because each has its own table, and non-ASCII ranges because they are case-folded per code point.
 */
function sizeOfClasses(text: string, isFolded: boolean): number {
  const unicodeClasses = text.match(/\\p/giu)?.length ?? 0;
  const wideRanges = isFolded ? (text.match(/-(?:\\x\{|\\?\P{ASCII})/gu)?.length ?? 0) : 0;
  return 10 * unicodeClasses + 1_000 * wideRanges;
}
