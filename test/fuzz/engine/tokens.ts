/**
 * A minimal JavaScript tokenizer for `instrument.ts`. It recognizes strings, templates, regular expressions and comments, and
 * pairs up brackets.
 *
 * It supports only the TypeScript compiler's output, with explicit semicolons, and not arbitrary JavaScript.
 */

export interface Token {
  readonly start: number;
  readonly end: number;
  /** The text of a word or punctuator. For other tokens, a marker of their kind: `0`, `"`, `` ` `` or `/r`. */
  readonly text: string;
}

export interface Tokens {
  readonly tokens: readonly Token[];
  /** For each bracket, the index of its matching bracket. −1 for other tokens. */
  readonly partners: Int32Array;
}

const spaceOrComment = /(?:\s|\/\/[^\n]*|\/\*[^]*?\*\/)+/y;
const word = /[#\p{ID_Start}$_][\p{ID_Continue}$\u200c\u200d]*/uy;
const number = /\.?\d[\w.]*/y;
const string = /"(?:[^"\\]|\\[^])*"|'(?:[^'\\]|\\[^])*'/y;
const expression = /\/(?:[^/\\[\n]|\\.|\[(?:[^\]\\\n]|\\.)*\])+\/[a-z]*/y;
const templateChunk = /(?:[^`\\$]|\\[^]|\$(?!\{))*/y;
const punctuator = /=>|\.\.\.|\?\.(?!\d)|&&=|\|\|=|\?\?=|&&|\|\||\?\?|[^]/y;
/** After these keywords, a slash starts a regular expression rather than a division. */
const wordsBeforeExpression = new Set([
  'return',
  'typeof',
  'case',
  'in',
  'of',
  'delete',
  'void',
  'throw',
  'new',
  'else',
  'await',
  'yield',
]);

export function tokensOf(code: string): Tokens {
  const tokens: Token[] = [];
  /** The token indexes of the brackets that are still open. */
  const open: number[] = [];
  const pairs: (readonly [number, number])[] = [];
  const match = (pattern: RegExp, at: number): number => {
    pattern.lastIndex = at;
    return pattern.test(code) ? pattern.lastIndex : -1;
  };
  const add = (start: number, end: number, text: string): number => {
    tokens.push({ start, end, text });
    return end;
  };
  /** Scans a template literal from its backtick or a closing brace, up to its end or its next substitution. */
  const template = (start: number): number => {
    const chunkEnd = match(templateChunk, start);
    if (code[chunkEnd] === '`') {
      const end = add(chunkEnd, chunkEnd + 1, '`');
      pairs.push([open.pop() ?? -1, tokens.length - 1]);
      return end;
    }
    const end = add(chunkEnd, chunkEnd + 2, '${');
    open.push(tokens.length - 1);
    return end;
  };
  const bracket = (at: number, text: string): number => {
    const end = add(at, at + text.length, text);
    if (text === '(' || text === '[' || text === '{') open.push(tokens.length - 1);
    if (text !== ')' && text !== ']' && text !== '}') return end;
    const opening = open.pop();
    if (opening === undefined) throw new SyntaxError(`nothing is open at ${at}`);
    pairs.push([opening, tokens.length - 1]);
    return tokens[opening]?.text === '${' ? template(end) : end;
  };
  for (let at = 0; at < code.length;) {
    const skipped = match(spaceOrComment, at);
    if (skipped > 0) at = skipped;
    if (at >= code.length) break;
    const first = code[at] as string;
    let end: number;
    if (first === '`') {
      open.push(tokens.length);
      at = template(add(at, at + 1, '`<'));
      continue;
    }
    if ((first === '"' || first === "'") && (end = match(string, at)) > 0) at = add(at, end, '"');
    else if ((end = match(number, at)) > 0) at = add(at, end, '0');
    else if ((end = match(word, at)) > 0) at = add(at, end, code.slice(at, end));
    else if (first === '/' && isExpressionNext(tokens.at(-1)) && (end = match(expression, at)) > 0) at = add(at, end, '/r');
    else at = bracket(at, code.slice(at, match(punctuator, at)));
  }
  if (open.length > 0) throw new SyntaxError('a bracket is never closed');
  const partners = new Int32Array(tokens.length).fill(-1);
  for (const [opening, closing] of pairs) {
    partners[opening] = closing;
    partners[closing] = opening;
  }
  return { tokens, partners };
}

function isExpressionNext(last: Token | undefined): boolean {
  if (last === undefined) return true;
  if (/^[#\p{ID_Start}$_]/u.test(last.text) && last.text !== '${') return wordsBeforeExpression.has(last.text);
  return !['0', '"', '`', '/r', ')', ']', '}'].includes(last.text);
}
