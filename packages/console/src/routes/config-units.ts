/**
 * Converts config values such as `7d` or `10GiB` to the numbers that brokers expect.
 */
import { parseDuration } from '@jackdaw/base';
import { configQuantityOf, sizeInBytes } from '@jackdaw/base/notation';
import { badRequest, textsOf, type Fields } from '@jackdaw/http';
import { maxNameLength } from '@jackdaw/protocol';

/** The longest string in the Kafka protocol. */
const maxValueBytes = 32_767;

/** Reads a map of configs from a body. A missing field yields an empty map. */
export function configsOf(fields: Fields, name: string): Map<string, string> {
  return new Map(Array.from(textsOf(fields, name), ([key, value]) => [configName(key), plainValue(key, value)]));
}

/** Rejects a name that no Kafka request can carry. */
export function configName(name: string): string {
  if (name.length <= maxNameLength) return name;
  throw badRequest(`the config name ${name.slice(0, 40)}… has ${name.length} characters; the limit is ${maxNameLength}`);
}

function plainValue(key: string, value: string): string {
  const bytes = Buffer.byteLength(value);
  if (bytes > maxValueBytes)
    throw badRequest(`${key.slice(0, 100)}: the value has ${bytes} bytes; the limit is ${maxValueBytes}`);
  if (/(^|^log\.)retention\.(ms|bytes)$/.test(key) && /^(for ?ever|unlimited)$/i.test(value)) return '-1';
  const quantity = configQuantityOf(key, value);
  if (quantity === null) return value;
  const number = quantity === 'duration' ? parseDuration(value) : sizeInBytes(value);
  if (typeof number === 'number') return String(number);
  const problem = number ?? `'${value.slice(0, 60)}' is not a size; use a value such as 10MB, 512KiB or 1048576`;
  throw badRequest(`${key.slice(0, 100)}: ${problem}`);
}
