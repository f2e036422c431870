/**
 * Corrects the cases in which cel-js differs from CEL's specification: conversions that are as lenient as JavaScript's,
 * `lowerAscii()` changing letters other than A to Z, bytes literals that are not UTF-8, and unsigned integers in lists.
 *
 * The library does not allow replacing a function. The corrected functions are therefore registered under prefixed names, and the
 * calls in the syntax tree are redirected to them.
 */
import { parse, type ASTNode, type Environment } from '@marcbachmann/cel-js';
import { UnsignedInt } from '@marcbachmann/cel-js/evaluator';

export const conformingPrefix = 'conforming_';
const replacedFunctions: readonly string[] = ['int', 'double', 'lowerAscii'];
const intLimit = 2n ** 63n;

export function registerConformingFunctions(environment: Environment): void {
  environment.registerFunction(`${conformingPrefix}int(int): int`, (number: bigint) => number);
  environment.registerFunction(`${conformingPrefix}int(double): int`, intOfDouble);
  environment.registerFunction(`${conformingPrefix}int(string): int`, intOfString);
  environment.registerFunction(`${conformingPrefix}double(double): double`, (number: number) => number);
  environment.registerFunction(`${conformingPrefix}double(int): double`, (number: bigint) => Number(number));
  environment.registerFunction(`${conformingPrefix}double(string): double`, doubleOfString);
  environment.registerFunction(`string.${conformingPrefix}lowerAscii(): string`, lowerAscii);
}

/** Corrects one node. It must be called before the type check, which binds the functions. */
export function makeConforming(node: ASTNode): void {
  if (node.op === 'call' || node.op === 'rcall') {
    if (replacedFunctions.includes(node.args[0])) node.args[0] = conformingPrefix + node.args[0];
  } else if (node.op === 'value' && node.args instanceof UnsignedInt) {
    Object.assign(node, { args: node.args.value });
  } else if (node.op === 'value' && node.args instanceof Uint8Array) {
    const escaped = node.input.slice(node.start, node.end).replaceAll(/\P{ASCII}+/gu, (text) =>
      Buffer.from(text)
        .toString('hex')
        .replaceAll(/../g, String.raw`\x$&`),
    );
    Object.assign(node, { args: parse(escaped).ast.args });
  }
}

/** Restores the names that the user wrote in a message of the library. */
export function withOriginalNames(message: string): string {
  return message.replaceAll(conformingPrefix, '');
}

function intOfDouble(number: number): bigint {
  if (Math.abs(number) < intLimit) return BigInt(Math.trunc(number));
  throw new RangeError(`int() cannot convert ${number}, which is outside the range of 64-bit integers`);
}

function intOfString(text: string): bigint {
  const number = /^[+-]?\d{1,100}$/.test(text) ? BigInt(text) : null;
  if (number !== null && number >= -intLimit && number < intLimit) return number;
  throw new RangeError(`int() cannot convert ${JSON.stringify(text.slice(0, 40))}`);
}

function doubleOfString(text: string): number {
  if (/^nan$/i.test(text)) return Number.NaN;
  if (/^[+-]?inf(?:inity)?$/i.test(text)) return text.startsWith('-') ? -Infinity : Infinity;
  // `Number` alone would accept an empty string, spaces and prefixes such as 0x.
  const number = text === '' || /[^\d.e+-]/i.test(text) ? Number.NaN : Number(text);
  if (Number.isFinite(number)) return number;
  throw new RangeError(`double() cannot convert ${JSON.stringify(text.slice(0, 40))}`);
}

function lowerAscii(text: string): string {
  if (Buffer.byteLength(text) === text.length) return text.toLowerCase();
  const units = Buffer.from(text, 'utf16le');
  for (let at = 0; at < units.length; at += 2) {
    const unit = units.readUInt16LE(at);
    if (unit >= 0x41 && unit <= 0x5a) units[at] = unit + 0x20;
  }
  return units.toString('utf16le');
}
