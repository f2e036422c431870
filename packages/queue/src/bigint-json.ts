/**
 * JSON with exact integers. Node.js 20 can neither read a number's source text nor write a bigint, so such an integer passes
 * through `JSON.parse` and `JSON.stringify` as a string that begins with a random tag.
 */
import { randomUUID } from 'node:crypto';
import { jsonTokensOf } from '@jackdaw/base/json-text';

/** Every integer of up to 15 digits is exact as a number. */
const longInteger = /(?:^|[\s:,[])-?\d{16}/;

/** Like `JSON.parse`, but an integer that would print differently as a number becomes a bigint. */
export function parseJson(text: string): unknown {
  if (!longInteger.test(text)) return JSON.parse(text);
  const tokens = jsonTokensOf(text);
  if (!tokens.some(needsBigint)) return JSON.parse(text);
  const tag = randomUUID();
  const tagged = tokens.map((token) => (needsBigint(token) ? `"${tag}${token}"` : token)).join('');
  return JSON.parse(tagged, (_key, value: unknown) =>
    typeof value === 'string' && value.startsWith(tag) ? BigInt(value.slice(tag.length)) : value,
  );
}

function needsBigint(token: string): boolean {
  return /^-?\d{16,}$/.test(token) && String(Number(token)) !== token;
}

type Holder = Readonly<Record<string, unknown>>;

/** Like `JSON.stringify`, but writes a bigint as an integer. `check` sees every value, and may throw. */
export function stringifyJson(data: unknown, check: (holder: Holder, key: string, value: unknown) => void): string | undefined {
  let tag: string | undefined;
  const json = JSON.stringify(data, function (this: Holder, key: string, value: unknown) {
    check(this, key, value);
    return typeof value === 'bigint' ? `${(tag ??= randomUUID())}${value}` : value;
  }) as string | undefined;
  return tag === undefined ? json : json?.replaceAll(new RegExp(`"${tag}(-?\\d+)"`, 'g'), '$1');
}
