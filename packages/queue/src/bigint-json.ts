/** JSON with exact integers. */

/** Every integer of up to 15 digits is exact as a number. This may also match inside a string. */
const longIntegers = /(?<=^|[\s:,[])-?\d{16,}/g;

/** Like `JSON.parse`, but an integer that would print differently as a number becomes a bigint. */
export function parseJson(text: string): unknown {
  // A reviver makes parsing several times slower.
  if (text.match(longIntegers)?.some(needsBigint) !== true) return JSON.parse(text);
  return JSON.parse(text, (_key, value: unknown, { source = '' }) => (needsBigint(source) ? BigInt(source) : value));
}

function needsBigint(token: string): boolean {
  return /^-?\d{16,}$/.test(token) && String(Number(token)) !== token;
}

type Holder = Readonly<Record<string, unknown>>;

/** Like `JSON.stringify`, but writes a bigint as an integer. `check` sees every value, and may throw. */
export function stringifyJson(data: unknown, check: (holder: Holder, key: string, value: unknown) => void): string | undefined {
  return JSON.stringify(data, function (this: Holder, key: string, value: unknown) {
    check(this, key, value);
    return typeof value === 'bigint' ? JSON.rawJSON(String(value)) : value;
  });
}
