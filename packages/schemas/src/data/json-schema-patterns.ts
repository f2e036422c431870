/**
 * Compiles and caches the patterns of JSON Schemas. The standard's syntax is ECMAScript's. A pattern that is not valid there runs
 * in RE2, which covers most of what schemas written for Java use, such as `(?i)` and `\z`. Neither engine backtracks.
 */
import { limitTable } from '@jackdaw/base';
import { RE2JS, RE2JSSyntaxException } from 're2js';
import { NotQuickError, type Effort } from './data-limits.ts';
import { PatternMatcher } from './pattern-matcher.ts';
import { parsePattern, UnsupportedPatternError } from './pattern-syntax.ts';

const maxPatternLength = limitTable.schemaPatternLength.value;
/** The total size of the cached patterns, in states. The cache is shared, because a short schema can have large patterns. */
const maxCachedStates = 200_000;
/**
 * How many states each character of a pattern adds to the pattern's estimated size in the cache. This accounts for the memory of
 * character classes.
 */
const statesPerCharacter = 10;
const visitsPerStep = 100;
const compiledStatesPerStep = 20;
const re2CharactersPerStep = 50;
/** Only patterns within these limits are matched on the event loop. */
const maxQuickLength = 200;
const maxQuickStates = 1_000;
/** On the event loop, work on patterns costs this many times the usual steps, which limits it to about a millisecond. */
const quickStepFactor = 10;

type Spend = (steps: number) => void;

interface Compiled {
  readonly size: number;
  test(text: string, spend: Spend): boolean;
}

const cache = new Map<string, Compiled>();
let cachedStates = 0;

/** Matches an escape. The last alternative consumes all others, so that an escaped backslash does not start one. */
const escape = /\\u(d[89ab][\da-f]{2})\\u(d[c-f][\da-f]{2})|\\u([\da-f]{4})|\\u\{([\da-f]{1,6})\}|\\./gis;

/** Throws an {@link UnsupportedPatternError} if the pattern cannot be checked. `spend` is called with validation steps. */
export function matchesPattern(pattern: string, text: string, spend: Spend, effort: Effort = 'full'): boolean {
  let compiled = cache.get(pattern);
  if (compiled === undefined) {
    compiled = effort === 'quick' ? compileQuickly(pattern, spend) : compile(pattern);
    const size = compiled.size + statesPerCharacter * pattern.length;
    if (cachedStates + size > maxCachedStates) {
      cache.clear();
      cachedStates = 0;
    }
    cache.set(pattern, compiled);
    cachedStates += size;
    spend(size / compiledStatesPerStep);
  }
  return compiled.test(text, effort === 'quick' ? (steps) => spend(quickStepFactor * steps) : spend);
}

/** Leaves RE2, Unicode classes and large patterns to a full codec, because even a short pattern can be slow to compile. */
function compileQuickly(pattern: string, spend: Spend): Compiled {
  if (pattern.length > maxQuickLength || /\\p/i.test(pattern)) throw new NotQuickError();
  spend(quickStepFactor * pattern.length);
  try {
    const tree = parsePattern(pattern);
    if (tree !== null) return compiledOf(new PatternMatcher(tree, maxQuickStates));
  } catch (error) {
    if (!(error instanceof UnsupportedPatternError)) throw error;
  }
  throw new NotQuickError();
}

function compile(pattern: string): Compiled {
  if (pattern.length > maxPatternLength) throw new UnsupportedPatternError(`has more than ${maxPatternLength} characters`);
  const tree = parsePattern(pattern);
  return tree === null ? compileWithRe2(pattern) : compiledOf(new PatternMatcher(tree));
}

function compiledOf(matcher: PatternMatcher): Compiled {
  return { size: matcher.size, test: (text, spend) => matcher.test(text, (visits) => spend(visits / visitsPerStep)) };
}

function compileWithRe2(pattern: string): Compiled {
  try {
    const compiled = RE2JS.compile(toRe2Syntax(pattern));
    return {
      size: compiled.programSize(),
      test(text, spend) {
        spend(text.length / re2CharactersPerStep);
        return compiled.matcher(text).find();
      },
    };
  } catch (error) {
    if (!(error instanceof RE2JSSyntaxException)) throw error;
    throw new UnsupportedPatternError('is not valid in the syntax of ECMAScript or RE2');
  }
}

/**
 * Translates a pattern from ECMAScript's syntax to RE2's, where they differ only in spelling: `\u0041`, `\u{41}` and surrogate
 * pairs become `\x{41}`.
 */
function toRe2Syntax(pattern: string): string {
  return pattern.replaceAll(escape, (whole, high?: string, low?: string, unit?: string, codePoint?: string) => {
    if (!whole.startsWith('\\u')) return whole;
    const hex = high !== undefined && low !== undefined ? codePointOfPair(high, low) : (unit ?? codePoint);
    return hex === undefined ? whole : `\\x{${hex}}`;
  });
}

function codePointOfPair(high: string, low: string): string {
  return (0x10000 + (parseInt(high, 16) - 0xd800) * 0x400 + (parseInt(low, 16) - 0xdc00)).toString(16);
}
