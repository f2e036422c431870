/**
 * Lets an expression compare a number with a string that spells one. Keys and headers are always strings, and so are Protobuf's
 * 64-bit integers in JSON. In plain CEL, `key == 42` would be false for every record.
 */
import { parseDecimal, parseTimestamp } from '@jackdaw/base';
import { parse, type ASTNode, type Environment } from '@marcbachmann/cel-js';

type CelNumber = bigint | number;

/** The longest string that is treated as a number, because converting digits to a bigint takes more than linear time. */
const maxNumberLength = 1_000;
const numberPattern = /^-?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/i;

/** JavaScript compares a bigint with a number by their exact values. */
export const orderings: ReadonlyMap<string, (a: CelNumber, b: CelNumber) => boolean> = new Map([
  ['<', (a, b) => a < b],
  ['<=', (a, b) => a <= b],
  ['>', (a: CelNumber, b: CelNumber) => a > b],
  ['>=', (a, b) => a >= b],
]);

export function registerNumericStrings(environment: Environment): void {
  for (const type of ['int', 'double']) {
    // Registering `string == number` is enough: cel-js derives `!=` and the swapped operands from it.
    environment.registerOperator(`string == ${type}`, (text: string, other: CelNumber) => {
      const number = numberIn(text);
      if (number === null && isDate(text)) throw notANumber(text);
      // Test equality with `<`, because `===` is always false between a bigint and a number.
      return number !== null && !Number.isNaN(other) && !(number < other) && !(other < number);
    });
    for (const [operator, holds] of orderings) {
      environment.registerOperator(`string ${operator} ${type}`, (a: string, b: CelNumber) => holds(expectNumber(a), b));
      environment.registerOperator(`${type} ${operator} string`, (a: CelNumber, b: string) => holds(a, expectNumber(b)));
    }
  }
}

/** `in` cannot be overloaded, so a list literal gets the other spelling of each number: `[7, "8"]` becomes `[7, "8", "7", 8]`. */
export function addNumericSpellings(list: ASTNode): void {
  if (list.op !== 'list') return;
  const spellings = list.args.flatMap((element) => {
    const { args: value } = element.op === '-_' ? element.args : element;
    if (typeof value === 'bigint' || typeof value === 'number') return [`"${element.op === '-_' ? '-' : ''}${value}"`];
    return typeof value === 'string' && Number.isFinite(Number(numberIn(value) ?? Number.NaN)) ? [value] : [];
  });
  for (const source of spellings) list.args.push(parse(source).ast);
}

/** Returns an integer exactly, however it is written, and another number as a double. Returns null if the text is no number. */
export function numberIn(text: string): CelNumber | null {
  if (text.length > maxNumberLength || !numberPattern.test(text)) return null;
  const rounded = Number(text);
  if (!/[.e]/i.test(text)) return BigInt(Number.isSafeInteger(rounded) ? rounded : text);
  if (Math.abs(rounded) <= Number.MAX_SAFE_INTEGER || !Number.isFinite(rounded)) return rounded;
  const { sign, digits, exponent } = parseDecimal(text);
  return exponent < 0 ? rounded : BigInt(sign) * BigInt(digits) * 10n ** BigInt(exponent);
}

function expectNumber(text: string): CelNumber {
  const number = numberIn(text);
  if (number === null) throw notANumber(text);
  return number;
}

function notANumber(text: string): RangeError {
  const remedy = isDate(text) ? '; compare it with a time, such as time("2026-01-31")' : '';
  return new RangeError(`${JSON.stringify(text.slice(0, 40))} is not a number${remedy}`);
}

/** Comparing a date or a timestamp with a number is a mistake, which must not look like a record that does not match. */
function isDate(text: string): boolean {
  return text[4] === '-' && text[7] === '-' && typeof parseTimestamp(text, { isUtcByDefault: true }) === 'number';
}
