/**
 * Filter expressions for the console and `consume --match`, in a subset of the Common Expression Language (CEL).
 *
 * The cel-js library parses and interprets an expression, which never becomes JavaScript. `checkSubset` rejects everything whose
 * cost is not linear in the record's size. The library takes long to load, so this module is a separate export, and a broker
 * loads it only in its scanning thread.
 */
import { errorMessageOf, limitTable } from '@jackdaw/base';
import { Environment, EvaluationError, ParseError, type ParseResult } from '@marcbachmann/cel-js';
import { registerConformingFunctions, withOriginalNames } from './conformance.ts';
import { ExpressionError } from './expression-error.ts';
import { registerNumericStrings } from './numeric-strings.ts';
import { checkSubset } from './subset.ts';
import { registerTimes } from './times.ts';
import { RecordVariables, variableTypes, type ExpressionRecord } from './variables.ts';

export { ExpressionError, type ExpressionRecord };

/** Whether a record matches, or the reason why the expression has no result for it. */
export type Verdict = boolean | { readonly reason: string };

export type RecordExpression = (record: ExpressionRecord) => Verdict;

const maxExpressionLength = limitTable.expressionLength.value;
const maxExpressionDepth = 50;
/** Limits the length of the reason why an expression has no result, because the reason can quote a record's data. */
const maxReasonLength = 200;
const example = 'json.amount > 100 && headers.source == "web"';

/** Throws ExpressionError if the expression is invalid. */
export function compileExpression(source: string): RecordExpression {
  if (source.length > maxExpressionLength) {
    const problem = `it has ${source.length} characters, but the limit is ${maxExpressionLength}`;
    throw new ExpressionError(maxExpressionLength, problem, 'shorten it');
  }
  const program = parse(source);
  checkSubset(program.ast);
  checkTypes(program);
  return (record) => {
    try {
      const result: unknown = program(new RecordVariables(record));
      return typeof result === 'boolean' ? result : { reason: 'the result is neither true nor false' };
    } catch (error) {
      return { reason: reasonOf(error).slice(0, maxReasonLength) };
    }
  };
}

function parse(source: string): ParseResult {
  // Each expression gets its own cel-js environment, because an environment caches the types that it meets in records.
  const environment = new Environment({ homogeneousAggregateLiterals: false, limits: { maxDepth: maxExpressionDepth } });
  for (const [name, type] of variableTypes) environment.registerVariable(name, type);
  registerNumericStrings(environment);
  registerConformingFunctions(environment);
  registerTimes(environment);
  try {
    return environment.parse(source);
  } catch (error) {
    throw error instanceof ParseError ? syntaxErrorOf(source, error) : error;
  }
}

/** What users of SQL, JavaScript and jq are likely to type, and what to write instead. */
const remedies: readonly (readonly [typed: RegExp, remedy: string])[] = [
  [/^(and\b|&)/i, 'write && for "and"'],
  [/^(or\b|\|)/i, 'write || for "or"'],
  [/^not\b/i, 'write !(…) for "not"'],
  [/^=/, 'compare with ==, !=, <, <=, > or >='],
  [/^(like|contains)\b/i, 'search text as in value.contains("text")'],
  [/^is\b/i, 'write == null or != null'],
  [/^\./, 'start a field with json, as in json.amount'],
];

function syntaxErrorOf(source: string, { code, summary, range }: ParseError): ExpressionError {
  const position = range?.start ?? 0;
  if (code === 'limit_exceeded') {
    return new ExpressionError(position, `it is nested more than ${maxExpressionDepth} levels deep`, 'simplify it');
  }
  if (code.startsWith('unterminated')) return new ExpressionError(position, 'the string is not closed', 'add the closing quote');
  if (!/^(un)?expected_/.test(code)) return new ExpressionError(position, lowerFirst(summary), `a valid example is ${example}`);
  const rest = source.slice(position);
  if (rest === '') return new ExpressionError(position, 'it ends too early', 'add the missing value or closing bracket');
  // The parser takes a leading `not` for a variable, and fails only at the next token.
  const isAfterNot = /\bnot$/i.test(source.slice(0, position).trimEnd());
  const remedy = remedies.find(([typed]) => typed.test(isAfterNot ? 'not' : rest))?.[1] ?? `a valid example is ${example}`;
  return new ExpressionError(position, `unexpected ${JSON.stringify(/^(?:\w{1,40}|.)/su.exec(rest)?.[0])}`, remedy);
}

function checkTypes(program: ParseResult): void {
  const { error, type } = program.check();
  if (error !== undefined) {
    throw new ExpressionError(error.range?.start ?? 0, reasonOf(error), 'use values of the types that the operation takes');
  }
  const { op } = program.ast;
  const isVariable = op === 'id' && type === 'dyn';
  if ((type !== 'bool' && type !== 'dyn') || isVariable) {
    throw new ExpressionError(0, 'its result is neither true nor false', `write a condition, such as ${example}`);
  }
}

function reasonOf(error: unknown): string {
  if (error instanceof EvaluationError && error.code === 'no_such_key' && error.node?.op === '.') {
    return `the field ${error.node.args[1]} is missing`;
  }
  // The library's `message` has several lines, with a copy of the expression.
  const text = error instanceof Error && 'summary' in error ? withOriginalNames(String(error.summary)) : errorMessageOf(error);
  return lowerFirst(text.replace(/^(?:no such overload:|found no matching overload for)/, 'the types do not fit:'));
}

function lowerFirst(text: string): string {
  return text.charAt(0).toLowerCase() + text.slice(1);
}
