/**
 * Restricts an expression to the part of CEL whose cost is bounded. Each allowed node is evaluated at most once per record, in
 * time that is linear in the record's size. Loops, regular expressions and concatenation are therefore not allowed, and the text
 * to search for must be a literal.
 */
import { nearestName, parseTimestamp } from '@jackdaw/base';
import type { ASTNode } from '@marcbachmann/cel-js';
import { makeConforming } from './conformance.ts';
import { ExpressionError } from './expression-error.ts';
import { addNumericSpellings, numberIn } from './numeric-strings.ts';
import { variableTypes } from './variables.ts';

const functions: readonly string[] = ['has', 'size', 'time', 'int', 'double'];
const searchMethods: readonly string[] = ['contains', 'startsWith', 'endsWith'];
const methods: readonly string[] = [...searchMethods, 'lowerAscii', 'size'];
const timeRemedy = 'write a time as in timestamp > time("2026-01-31T12:00Z")';
const loopRemedy = 'use "text" in json.list, json.list[0] or value.contains("text")';
const remedies: ReadonlyMap<string, string> = new Map([
  ['timestamp', timeRemedy],
  ['not', 'write !(…) for "not"'],
  ['matches', 'use contains(), startsWith() or endsWith()'],
  ...['exists', 'exists_one', 'all', 'filter', 'map'].map((name) => [name, loopRemedy] as const),
]);

/** Throws ExpressionError for the first node that is not allowed, and adapts the others to this dialect. */
export function checkSubset(node: ASTNode): void {
  for (const child of allowedChildrenOf(node)) checkSubset(child);
  makeConforming(node);
  if (node.op === 'in') addNumericSpellings(node.args[1]);
}

function allowedChildrenOf(node: ASTNode): readonly ASTNode[] {
  switch (node.op) {
    case 'value':
      return [];
    case 'id':
      checkVariable(node, node.args);
      return [];
    case '.':
      return [node.args[0]];
    case '[]':
      expectLiteral(node.args[1], 'an index');
      return node.args;
    case 'list':
      for (const element of node.args) expectLiteral(element, 'an element of a list');
      return node.args;
    case '!_':
    case '-_':
      return [node.args];
    case '&&':
    case '||':
    case 'in':
      return node.args;
    case '==':
    case '!=':
    case '<':
    case '<=':
    case '>':
    case '>=':
      checkComparison(node.args);
      return node.args;
    case 'call':
      checkFunction(node, ...node.args);
      return node.args[1];
    case 'rcall':
      checkMethod(...node.args);
      return [node.args[1], ...node.args[2]];
    case '+':
    case '-':
    case '*':
    case '/':
    case '%': {
      const remedy = 'compare with a literal, and write a name with special characters as in headers["trace-id"]';
      throw new ExpressionError(node.args[0].end, `the operator ${node.op} is not supported`, remedy);
    }
    case '?:':
    case 'map':
    case '.?':
    case '[?]':
      break;
  }
  throw new ExpressionError(node.start, 'this syntax is not supported', 'combine comparisons with &&, || and !');
}

function checkVariable({ start }: ASTNode, name: string): void {
  if (variableTypes.has(name)) return;
  const intended = nearestName(name, variableTypes.keys());
  const names = [...variableTypes.keys()].join(', ');
  const remedy = intended === null ? `write json.${name} for a field or "${name}" for text, or use ${names}` : `use ${intended}`;
  throw new ExpressionError(start, `unknown name ${name}`, remedy);
}

/**
 * Rejects a comparison of `timestamp` with a non-numeric string. `timestamp == "2026-01-31"` would silently be false for every
 * record.
 */
function checkComparison(operands: readonly ASTNode[]): void {
  if (!operands.some((node) => node.op === 'id' && node.args === 'timestamp')) return;
  for (const node of operands) {
    if (node.op !== 'value' || typeof node.args !== 'string' || numberIn(node.args) !== null) continue;
    throw new ExpressionError(node.start, 'timestamp is a number of milliseconds', timeRemedy);
  }
}

function checkFunction({ start }: ASTNode, name: string, [argument]: readonly ASTNode[]): void {
  if (!functions.includes(name)) throw unsupported(start, name, functions);
  if (name === 'has' && !(argument?.op === '.' && isPath(argument))) {
    throw new ExpressionError(start, 'has() takes a path of field names', 'write has(json.coupon) or "trace-id" in headers');
  }
  if (name !== 'time' || argument?.op !== 'value' || typeof argument.args !== 'string') return;
  const ms = parseTimestamp(argument.args, { isUtcByDefault: true });
  if (typeof ms === 'string') throw new ExpressionError(argument.start, ms.split(';', 1).join(''), timeRemedy);
}

function checkMethod(name: string, receiver: ASTNode, args: readonly ASTNode[]): void {
  if (!methods.includes(name)) throw unsupported(receiver.end + 1, name, methods);
  if (searchMethods.includes(name)) for (const argument of args) expectLiteral(argument, `the argument of ${name}()`);
}

function unsupported(position: number, name: string, allowed: readonly string[]): ExpressionError {
  const remedy = remedies.get(name) ?? `use ${allowed.map((one) => `${one}()`).join(', ')}`;
  return new ExpressionError(position, `${name}() is not supported`, remedy);
}

function isPath(node: ASTNode): boolean {
  return node.op === 'id' || (node.op === '.' && isPath(node.args[0]));
}

function expectLiteral(node: ASTNode, what: string): void {
  if ((node.op === '-_' ? node.args : node).op === 'value') return;
  throw new ExpressionError(node.start, `${what} must be a literal`, 'write a number, or text in quotes');
}
