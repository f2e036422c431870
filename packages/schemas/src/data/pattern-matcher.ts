/**
 * Matches an ECMAScript regular expression without backtracking, in time proportional to the text times the pattern.
 *
 * The pattern becomes a nondeterministic automaton, and the matcher tracks all states that it can be in (Thompson's
 * construction). A lookaround is an automaton of its own. One pass over the text finds every position at which it holds: a
 * forward pass for a lookbehind, and a backward pass with the reversed automaton for a lookahead.
 */
import { limitTable } from '@jackdaw/base';
import { UnsupportedPatternError, type Assertion, type Lookaround, type PatternNode } from './pattern-syntax.ts';

/** The maximum size of a pattern with its repetitions written out. */
const maxPatternStates = 15 * limitTable.schemaPatternLength.value;
/** The matcher reports its work in portions of this many visited states. */
const visitsPerReport = 10_000;
/** A lookaround's table is charged as work, so that the limit on work also limits memory. */
const visitsPerTableByte = 4;

type State =
  | { readonly kind: 'match'; mark: number }
  | { readonly kind: 'character'; mark: number; readonly next: State; readonly set: CharacterSet }
  | { readonly kind: 'fork'; mark: number; next: State; readonly other: State }
  | { readonly kind: 'assertion'; mark: number; readonly next: State; readonly assertion: Assertion }
  | {
      readonly kind: 'lookaround';
      mark: number;
      readonly next: State;
      readonly automaton: Automaton;
      readonly isNegated: boolean;
    };

interface Automaton {
  readonly start: State;
  readonly isBackward: boolean;
}

/** One call of `test`. */
interface Search {
  readonly text: string;
  readonly spend: (visits: number) => void;
  /** For each lookaround that was needed, a 1 at every position where its body matches. */
  readonly tables: Map<Automaton, Uint8Array>;
}

export class PatternMatcher {
  readonly #sets = new Map<string, CharacterSet>();
  readonly #lookarounds = new Map<Lookaround, Automaton>();
  readonly #main: Automaton;
  readonly #maxStates: number;
  #size = 0;
  /** Increases for each position of each pass. A state that has the current mark was already visited at this position. */
  #mark = 0;

  /** Throws an {@link UnsupportedPatternError} if the pattern is too large. */
  constructor(pattern: PatternNode, maxStates = maxPatternStates) {
    this.#maxStates = maxStates;
    this.#main = this.#automaton(pattern, false);
  }

  /** An upper bound on the number of states. */
  get size(): number {
    return this.#size;
  }

  /** True if the pattern matches anywhere in the text. `spend` can throw to end a search that takes too long. */
  test(text: string, spend: (visits: number) => void): boolean {
    return this.#run(this.#main, { text, spend, tables: new Map() }, null);
  }

  #automaton(node: PatternNode, isBackward: boolean): Automaton {
    return { start: this.#compile(node, { kind: 'match', mark: 0 }, isBackward), isBackward };
  }

  /** Returns the state that matches `node` and then continues with `next`. */
  #compile(node: PatternNode, next: State, isBackward: boolean): State {
    if (++this.#size > this.#maxStates) {
      throw new UnsupportedPatternError(`has more than ${this.#maxStates} states when its repetitions are written out`);
    }
    switch (node.kind) {
      case 'character': {
        const set = this.#sets.get(node.source) ?? new CharacterSet(node.source);
        this.#sets.set(node.source, set);
        return { kind: 'character', mark: 0, next, set };
      }
      case 'assertion':
        return { kind: 'assertion', mark: 0, next, assertion: node.assertion };
      case 'lookaround': {
        const automaton = this.#lookarounds.get(node) ?? this.#automaton(node.body, node.isAhead);
        this.#lookarounds.set(node, automaton);
        return { kind: 'lookaround', mark: 0, next, automaton, isNegated: node.isNegated };
      }
      case 'sequence': {
        const lastFirst = isBackward ? node.parts : node.parts.toReversed();
        return lastFirst.reduce((rest: State, part) => this.#compile(part, rest, isBackward), next);
      }
      case 'choice':
        return node.parts.map((part) => this.#compile(part, next, isBackward)).reduce((a, b) => fork(a, b));
      case 'repeat': {
        let state = next;
        if (node.max === Infinity) {
          const loop = fork(next, next);
          loop.next = this.#compile(node.body, loop, isBackward);
          state = loop;
        } else {
          for (let count = node.min; count < node.max; count++, this.#size++) {
            state = fork(this.#compile(node.body, state, isBackward), next);
          }
        }
        for (let count = 0; count < node.min; count++) state = this.#compile(node.body, state, isBackward);
        return state;
      }
    }
  }

  /**
   * Runs the automaton from every position of the text. With a `table`, marks the end position of every match in it. If `table`
   * is null, stops at the first match.
   */
  #run({ start, isBackward }: Automaton, search: Search, table: Uint8Array | null): boolean {
    const { text, spend } = search;
    const pending: State[] = [];
    const reading: Extract<State, { kind: 'character' }>[] = [];
    let visits = 0;
    for (let at = isBackward ? text.length : 0; ;) {
      const mark = ++this.#mark;
      for (let state: State | undefined = start; state !== undefined; state = pending.pop()) {
        visits++;
        if (state.mark === mark) continue;
        state.mark = mark;
        if (state.kind === 'character') reading.push(state);
        else if (state.kind === 'fork') pending.push(state.next, state.other);
        else if (state.kind === 'assertion') {
          if (holds(state.assertion, text, at)) pending.push(state.next);
        } else if (state.kind === 'lookaround') {
          if ((this.#tableOf(state.automaton, search)[at] === 1) !== state.isNegated) pending.push(state.next);
        } else if (table === null) {
          spend(visits);
          return true;
        } else table[at] = 1;
      }
      const isAtEnd = at === (isBackward ? 0 : text.length);
      if (isAtEnd || visits >= visitsPerReport) {
        spend(visits);
        visits = 0;
      }
      if (isAtEnd) return false;
      const codePoint = isBackward ? codePointBefore(text, at) : (text.codePointAt(at) as number);
      at += (isBackward ? -1 : 1) * (codePoint > 0xffff ? 2 : 1);
      for (let state = reading.pop(); state !== undefined; state = reading.pop()) {
        if (state.set.has(codePoint)) pending.push(state.next);
      }
    }
  }

  #tableOf(automaton: Automaton, search: Search): Uint8Array {
    let table = search.tables.get(automaton);
    if (table === undefined) {
      search.spend(visitsPerTableByte * search.text.length);
      table = new Uint8Array(search.text.length + 1);
      this.#run(automaton, search, table);
      search.tables.set(automaton, table);
    }
    return table;
  }
}

function fork(next: State, other: State): Extract<State, { kind: 'fork' }> {
  return { kind: 'fork', mark: 0, next, other };
}

function holds(assertion: Assertion, text: string, at: number): boolean {
  if (assertion === '^') return at === 0;
  if (assertion === '$') return at === text.length;
  const isBoundary = /\w/.test(text[at - 1] ?? '') !== /\w/.test(text[at] ?? '');
  return isBoundary === (assertion === '\\b');
}

function codePointBefore(text: string, at: number): number {
  const pair = text.codePointAt(at - 2) ?? 0;
  return pair > 0xffff ? pair : text.charCodeAt(at - 1);
}

/** Tests one code point with the built-in engine, which has nothing to backtrack over in a single class. */
class CharacterSet {
  readonly #expression: RegExp;
  /** Results for ASCII, filled in on demand. */
  readonly #ascii: (boolean | undefined)[] = [];
  #lastCodePoint = -1;
  #hasLast = false;

  constructor(source: string) {
    this.#expression = new RegExp(source, 'u');
  }

  has(codePoint: number): boolean {
    if (codePoint < 128) return (this.#ascii[codePoint] ??= this.#expression.test(String.fromCharCode(codePoint)));
    if (codePoint !== this.#lastCodePoint) this.#hasLast = this.#expression.test(String.fromCodePoint(codePoint));
    this.#lastCodePoint = codePoint;
    return this.#hasLast;
  }
}
