/**
 * Converts config values such as `7d` or `10GiB` to the numbers that brokers expect.
 */
import { parseDuration } from '@jackdaw/base';
import { configQuantityOf, sizeInBytes } from '@jackdaw/client';
import { badRequest, textsOf, type Fields } from '@jackdaw/http';

/** Reads a map of configs from a body. A missing field yields an empty map. */
export function configsOf(fields: Fields, name: string): Map<string, string> {
  return new Map(Array.from(textsOf(fields, name), ([key, value]) => [key, plainValue(key, value)]));
}

function plainValue(key: string, value: string): string {
  const quantity = configQuantityOf(key, value);
  if (quantity === null) return value;
  const number = quantity === 'duration' ? parseDuration(value) : sizeInBytes(value);
  if (typeof number === 'number') return String(number);
  const problem = number ?? `'${value.slice(0, 60)}' is not a size; use a value such as 10MB, 512KiB or 1048576`;
  throw badRequest(`${key.slice(0, 100)}: ${problem}`);
}
