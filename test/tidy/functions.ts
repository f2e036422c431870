/**
 * Finds the declarations, methods and arrow functions in a file's tokens, with their lengths and parameter counts. It is a
 * heuristic rather than a parser, and assumes code that compiles and is formatted by oxfmt.
 */
import type { Token } from './tokens.ts';

export interface FunctionShape {
  /** The function's name, or `(anonymous)`. */
  readonly name: string;
  readonly line: number;
  /** The number of lines from the signature to the closing brace. 0 for a function type or an arrow with an expression body. */
  readonly lines: number;
  /** The number of positional parameters, excluding a trailing options object or rest parameter. */
  readonly parameters: number;
  /** Whether this is an arrow function passed as an argument, whose parameters are dictated by its caller. */
  readonly isCallback: boolean;
  /** For a callback, the name of the function that it is passed to, such as `describe`. Otherwise empty. */
  readonly argumentOf: string;
}

const controlWords: ReadonlySet<string> = new Set('if for while switch catch with await return typeof new'.split(' '));
const opening: ReadonlyMap<string, string> = new Map([
  ['(', ')'],
  ['[', ']'],
  ['{', '}'],
  ['${', '}'],
]);
/** After one of these tokens, `{` opens an object type. After any other, it opens a function body. */
const typeContinues: ReadonlySet<string> = new Set(': | & < , ( [ => ? is extends keyof readonly asserts'.split(' '));

/** Finds all functions. `tokens` must not include comments. */
export function functionsOf(tokens: readonly Token[]): FunctionShape[] {
  const partners = matchBrackets(tokens);
  const functions: FunctionShape[] = [];
  for (const [open, close] of partners) {
    if (textAt(tokens, open) !== '(') continue;
    const shape = shapeOf(tokens, { open, close, partners });
    if (shape !== null) functions.push(shape);
  }
  return functions;
}

interface Parentheses {
  readonly open: number;
  readonly close: number;
  readonly partners: ReadonlyMap<number, number>;
}

/**
 * Returns the function whose parameters are in these parentheses, or null if they belong to a call, a condition or a grouping.
 */
function shapeOf(tokens: readonly Token[], parentheses: Parentheses): FunctionShape | null {
  const { open, close, partners } = parentheses;
  const name = nameBefore(tokens, open);
  if (controlWords.has(name)) return null;
  const afterType = textAt(tokens, close + 1) === ':' ? skipType(tokens, close + 2, partners) : close + 1;
  if (afterType === null) return null;
  const isArrow = textAt(tokens, afterType) === '=>';
  const bodyAt = isArrow ? afterType + 1 : afterType;
  const hasBody = textAt(tokens, bodyAt) === '{';
  if (!isArrow && !hasBody) return null;
  const first = tokens[open];
  const last = tokens[(hasBody ? partners.get(bodyAt) : undefined) ?? open];
  if (first === undefined || last === undefined) return null;
  return {
    name: name === '' || isArrow ? '(anonymous)' : name,
    line: first.line,
    lines: hasBody ? last.line - first.line + 1 : 0,
    parameters: countParameters(tokens, parentheses),
    isCallback: isArrow && ['(', ','].includes(textAt(tokens, isAsync(tokens, open) ? open - 2 : open - 1)),
    argumentOf: isArrow ? calleeOf(tokens, open) : '',
  };
}

function textAt(tokens: readonly Token[], index: number): string {
  return tokens[index]?.text ?? '';
}

/** Returns the identifier before the parentheses, skipping any type parameters. */
function nameBefore(tokens: readonly Token[], open: number): string {
  let at = open - 1;
  if (textAt(tokens, at) === '>') {
    for (let depth = 0; at >= 0; at -= 1) {
      if (textAt(tokens, at) === '>') depth += 1;
      if (textAt(tokens, at) === '<') depth -= 1;
      if (depth === 0) break;
    }
    at -= 1;
  }
  const token = tokens[at];
  return token?.kind === 'word' ? token.text : '';
}

/** Returns `name` for a callback in a call like `name('a sentence', async () => …)`. */
function calleeOf(tokens: readonly Token[], open: number): string {
  const before = isAsync(tokens, open) ? open - 2 : open - 1;
  if (textAt(tokens, before) !== ',' || tokens[before - 1]?.kind !== 'string') return '';
  return textAt(tokens, before - 2) === '(' ? textAt(tokens, before - 3) : '';
}

function isAsync(tokens: readonly Token[], open: number): boolean {
  return textAt(tokens, open - 1) === 'async';
}

/** Skips a return type, and returns the index of the `{` or `=>` after it. Returns null if this is not a return type. */
function skipType(tokens: readonly Token[], start: number, partners: ReadonlyMap<number, number>): number | null {
  let depth = 0;
  for (let at = start; at < tokens.length; at += 1) {
    const text = textAt(tokens, at);
    const previous = textAt(tokens, at - 1);
    if (depth === 0 && text === '{' && !typeContinues.has(previous)) return at;
    if (depth === 0 && text === '=>' && !isFunctionType(tokens, { at, start, partners })) return at;
    if (text === '<') depth += 1;
    else if (text === '>') depth -= 1;
    else if (opening.has(text)) at = partners.get(at) ?? tokens.length;
    else if ([';', ')', ']', '}', '='].includes(text) || (text === ',' && depth === 0)) return null;
    if (depth < 0) return null;
  }
  return null;
}

interface ArrowPosition {
  readonly at: number;
  readonly start: number;
  readonly partners: ReadonlyMap<number, number>;
}

/** Whether an arrow is part of the return type, like the first one in `(a): (b) => c => …`. */
function isFunctionType(tokens: readonly Token[], { at, start, partners }: ArrowPosition): boolean {
  return textAt(tokens, start) === '(' && partners.get(start) === at - 1;
}

function countParameters(tokens: readonly Token[], { open, close, partners }: Parentheses): number {
  if (close === open + 1) return 0;
  let count = 1;
  let depth = 0;
  let lastStart = open + 1;
  for (let at = open + 1; at < close; at += 1) {
    const text = textAt(tokens, at);
    if (text === '<') depth += 1;
    else if (text === '>') depth -= 1;
    else if (opening.has(text)) at = partners.get(at) ?? close;
    else if (text === ',' && depth === 0 && at !== close - 1) {
      count += 1;
      lastStart = at + 1;
    }
  }
  return ['options', '{', '...'].includes(textAt(tokens, lastStart)) ? count - 1 : count;
}

/** Maps the index of each opening bracket to that of its closing bracket. */
function matchBrackets(tokens: readonly Token[]): Map<number, number> {
  const partners = new Map<number, number>();
  const open: number[] = [];
  for (const [index, { kind, text }] of tokens.entries()) {
    if (kind !== 'punctuator') continue;
    if (opening.has(text)) open.push(index);
    if (![')', ']', '}'].includes(text)) continue;
    const start = open.pop();
    if (start !== undefined) partners.set(start, index);
  }
  return partners;
}
