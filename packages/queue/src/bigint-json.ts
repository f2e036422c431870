/** JSON with exact integers. */

/** Every integer of up to 15 digits is exact as a number. This may also match inside a string. */
const longIntegers = /(?<=^|[\s:,[])-?\d{16,}/g;

/** Like `JSON.parse`, but an integer becomes a bigint if a number would have another value, or print other digits. */
export function parseJson(text: string): unknown {
  // A reviver makes parsing several times slower.
  if (text.match(longIntegers)?.some(needsBigint) !== true) return JSON.parse(text);
  return JSON.parse(text, (_key, value: unknown, { source = '' }) => (needsBigint(source) ? BigInt(source) : value));
}

function needsBigint(token: string): boolean {
  if (!/^-?\d{16,}$/.test(token)) return false;
  const number = Number(token);
  return String(number) !== token || BigInt(number) !== BigInt(token);
}

type Holder = Readonly<Record<string, unknown>>;

/**
 * Like `JSON.stringify`, but writes a bigint as an integer. A number whose digits would be read as a bigint is written with an
 * exponent. `check` sees every value, and may throw.
 */
export function stringifyJson(data: unknown, check: (holder: Holder, key: string, value: unknown) => void): string | undefined {
  return JSON.stringify(data, function (this: Holder, key: string, value: unknown) {
    check(this, key, value);
    if (typeof value === 'bigint') return JSON.rawJSON(String(value));
    const isAmbiguous = typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER && needsBigint(String(value));
    return isAmbiguous ? JSON.rawJSON(value.toExponential()) : value;
  });
}
