/**
 * Parses an ECMAScript regular expression into the tree that `pattern-matcher.ts` compiles. Only whether a text matches is of
 * interest, so captures and lazy quantifiers are not distinguished.
 */
import { limitTable } from '@jackdaw/base';

export type Assertion = '^' | '$' | '\\b' | '\\B';

export type PatternNode =
  /** `source` is a literal, an escape, a dot or a class, and matches exactly one code point. */
  | { readonly kind: 'character'; readonly source: string }
  | { readonly kind: 'assertion'; readonly assertion: Assertion }
  | { readonly kind: 'sequence' | 'choice'; readonly parts: readonly PatternNode[] }
  | { readonly kind: 'repeat'; readonly body: PatternNode; readonly min: number; readonly max: number }
  | Lookaround;

export interface Lookaround {
  readonly kind: 'lookaround';
  readonly body: PatternNode;
  readonly isAhead: boolean;
  readonly isNegated: boolean;
}

/** The message completes the sentence "the pattern …". */
export class UnsupportedPatternError extends Error {
  override readonly name = 'UnsupportedPatternError';
}

const groupStart = /\((?:\?(?::|<?[=!]|<[^>]+>))?/y;
const assertion = /[$^]|\\[bB]/y;
const backreference = /\\[1-9k]/y;
const quantifier = /(?:[*+?]|\{(\d+)(?:(,)(\d*))?\})\??/y;
const surrogatePair = String.raw`\\u[dD][89abAB]\w\w\\u[dD][c-fC-F]\w\w`;
const character = new RegExp(String.raw`\[(?:\\.|[^\\\]])*\]|${surrogatePair}|\\(?:[pPu]\{[^}]*\}|u.{4}|x..|c.|.)|.`, 'suy');

/** Returns null if the pattern is not valid ECMAScript in Unicode mode. Throws an {@link UnsupportedPatternError}. */
export function parsePattern(pattern: string): PatternNode | null {
  const strict = withStrictEscapes(pattern);
  try {
    // The built-in RegExp is used only to check the syntax. It is never run on the whole pattern, because its backtracking can
    // take exponential time.
    new RegExp(strict, 'u').toString();
  } catch {
    return null;
  }
  return new Parser(strict).choice();
}

/** Rewrites two common spellings that Unicode mode forbids: needless escapes such as `\@`, and the hyphen in `[\w-.]`. */
function withStrictEscapes(pattern: string): string {
  return pattern.replaceAll(/\\([dsw])-|\\([ -/:-@[-`{-~])|\\./gis, (whole, shorthand?: string, punctuation?: string) => {
    if (shorthand !== undefined) return `\\${shorthand}\\x2d`;
    return punctuation === undefined ? whole : `\\x${punctuation.charCodeAt(0).toString(16)}`;
  });
}

/** Reads a pattern whose syntax is known to be valid. */
class Parser {
  readonly #text: string;
  #at = 0;
  #depth = 0;

  constructor(text: string) {
    this.#text = text;
  }

  /** Reads up to the end of the pattern or the group, and consumes the closing parenthesis. */
  choice(): PatternNode {
    const maxDepth = limitTable.schemaDepth.value;
    if (this.#depth++ > maxDepth) throw new UnsupportedPatternError(`has more than ${maxDepth} levels of groups`);
    const choice = this.#alternatives();
    this.#depth--;
    return choice;
  }

  #alternatives(): PatternNode {
    const parts: PatternNode[] = [];
    do {
      const terms: PatternNode[] = [];
      while (!'|)'.includes(this.#text[this.#at] ?? ')')) terms.push(this.#repeated(this.#atom()));
      parts.push({ kind: 'sequence', parts: terms });
    } while (this.#text[this.#at++] === '|');
    return { kind: 'choice', parts };
  }

  #atom(): PatternNode {
    const [group] = this.#take(groupStart) ?? [];
    if (group !== undefined) {
      // Reject a group that sets flags, such as `(?i:…)`. RegExp accepts that syntax, but this matcher does not support it.
      if (this.#text[this.#at] === '?') throw new UnsupportedPatternError('sets flags for a group');
      const body = this.choice();
      if (!/[=!]$/.test(group)) return body;
      return { kind: 'lookaround', body, isAhead: !group.includes('<'), isNegated: group.endsWith('!') };
    }
    const [position] = this.#take(assertion) ?? [];
    if (position !== undefined) return { kind: 'assertion', assertion: position as Assertion };
    if (this.#take(backreference) !== null) throw new UnsupportedPatternError('has a backreference');
    return { kind: 'character', source: this.#take(character)?.[0] ?? '' };
  }

  #repeated(body: PatternNode): PatternNode {
    const [text, min, comma, max] = this.#take(quantifier) ?? [];
    if (text === undefined) return body;
    if (min === undefined) return { kind: 'repeat', body, min: text[0] === '+' ? 1 : 0, max: text[0] === '?' ? 1 : Infinity };
    const upper = comma === undefined ? min : max;
    return { kind: 'repeat', body, min: Number(min), max: upper === '' ? Infinity : Number(upper) };
  }

  #take(token: RegExp): RegExpExecArray | null {
    token.lastIndex = this.#at;
    const match = token.exec(this.#text);
    if (match !== null) this.#at = token.lastIndex;
    return match;
  }
}
