/**
 * Converts between config values and their readable forms, such as `7d` for `retention.ms` or `10GiB` for `retention.bytes`.
 */
import { configQuantityOf } from '@jackdaw/base/notation';
import { formatBytes, formatDuration, parseBytes, parseDuration, parsePairs } from './quantities.ts';

const durationKey = /\.ms$/;
const sizeKey = /\.bytes$/;

/** Parses key=value pairs, and converts durations and sizes to the numbers that brokers expect. */
export function parseConfigs(pairs: readonly string[], option: string): Map<string, string> {
  return new Map([...parsePairs(pairs, option)].map(([key, value]) => [key, plainValue(key, value)]));
}

function plainValue(key: string, value: string): string {
  const quantity = configQuantityOf(key, value);
  if (quantity === null) return value;
  return String(quantity === 'duration' ? parseDuration(value, key) : parseBytes(value, key));
}

/** Returns a duration or size with units, or null if that would not be easier to read. */
export function readableValue(key: string, value: string | null): string | null {
  const number = /^\d+$/.test(value ?? '') ? Number(value) : NaN;
  if (!Number.isSafeInteger(number)) return null;
  if (durationKey.test(key) && number >= 1_000) return formatDuration(number);
  return sizeKey.test(key) && number >= 1_024 ? formatBytes(number) : null;
}
