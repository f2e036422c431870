/**
 * Reads the exact value of a decimal number literal, which a double may only approximate.
 */

/** The value is `sign × digits × 10^exponent`. `digits` has no leading or trailing zeros, and is empty for zero. */
export interface Decimal {
  readonly sign: number;
  readonly digits: string;
  readonly exponent: number;
}

export function parseDecimal(literal: string): Decimal {
  const [, minus, whole = '', fraction = '', power = '0'] = /^([+-]?)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i.exec(literal) ?? [];
  const all = whole + fraction;
  let end = all.length;
  while (all[end - 1] === '0') end--;
  if (end === 0) return { sign: 0, digits: '', exponent: 0 };
  return {
    sign: minus === '-' ? -1 : 1,
    digits: all.slice(0, end).replace(/^0+/, ''),
    exponent: Number(power) + whole.length - end,
  };
}

/** Returns a text that is the same for equal numbers, however they are written. */
export function canonicalDecimal(literal: string): string {
  const { sign, digits, exponent } = parseDecimal(literal);
  return `${sign < 0 ? '-' : ''}${digits}e${exponent}`;
}
