/**
 * The regular expressions by which members of a consumer group (KIP-848) subscribe to topics.
 *
 * Kafka takes them in the language of RE2, which has no expression that takes more than linear time. An expression must match
 * the whole name of a topic. Its size is limited, with counted repetitions written out: `(a{100}){10}` counts as 1000.
 */
import { RE2JS, RE2JSSyntaxException } from 're2js';

/** In characters, and in steps with repetitions written out: more takes too long to compile. */
export const maxPatternSize = 10_000;

export interface SubscriptionPattern {
  /** Matching takes up to this many steps for each character of a name. */
  readonly size: number;
  readonly matches: (topic: string) => boolean;
}

/** The expression, or why it is none: a part of a sentence, without a full stop. */
export function compilePattern(text: string): SubscriptionPattern | { readonly error: string } {
  if (text.length > maxPatternSize) return { error: `it has ${text.length} characters, and ${maxPatternSize} are allowed` };
  const size = expandedSize(text);
  if (size > maxPatternSize) {
    return { error: `with its repetitions written out it has more than ${maxPatternSize} steps: repeat less, or use * and +` };
  }
  try {
    const pattern = RE2JS.compile(text);
    return { size, matches: (topic) => pattern.matches(topic) };
  } catch (error) {
    if (!(error instanceof RE2JSSyntaxException)) throw error;
    const place = error.getPattern();
    return { error: place === null || place === '' ? error.getDescription() : `${error.getDescription()}: ${place}` };
  }
}

const token = /\\[pP](?:\{[^}]*\}|.)|\\.|\[\^?\]?(?:\\.|[^\]\\])*\]|\{(\d+)(?:(,)(\d*))?\}|[\s\S]/gu;

/** About as many steps as the compiled expression has. Expressions with mistakes get any number: the compiler refuses them. */
function expandedSize(text: string): number {
  /** Sizes of the groups that are open, the innermost last, each without its last element. */
  const groups = [0];
  const ignoresCase = /\(\?[a-zA-Z]*i/.test(text);
  let element = 0;
  for (const [part, least, , most] of text.matchAll(token)) {
    if (least !== undefined) element *= Math.max(1, Number(least), Number(most ?? 0));
    else if (part === '(') {
      groups.push((groups.pop() ?? 0) + element, 0);
      element = 1;
    } else if (part === ')') element += groups.length > 1 ? (groups.pop() ?? 0) : 0;
    else {
      groups.push((groups.pop() ?? 0) + element);
      element = sizeOfToken(part, ignoresCase);
    }
    if (element > maxPatternSize) return element;
  }
  return groups.reduce((sum, size) => sum + size, element);
}

/** A Unicode class has a table of its own. The compiler folds the case of a range beyond ASCII one code point at a time. */
function sizeOfToken(part: string, ignoresCase: boolean): number {
  if (part.length === 1) return 1;
  const unicodeClasses = part.match(/\\p/giu)?.length ?? 0;
  const wideRanges = ignoresCase ? (part.match(/-(?:\\x\{|\P{ASCII})/gu)?.length ?? 0) : 0;
  return Math.max(1, 10 * unicodeClasses + 1_000 * wideRanges);
}
