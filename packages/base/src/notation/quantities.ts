/**
 * Parses and formats sizes, durations and counts, in the same way for the CLI and the console.
 */
import type { ValidationError } from '../validation-error.ts';

const byteUnits: ReadonlyMap<string, number> = new Map([
  ['', 1],
  ['b', 1],
  ['k', 1e3],
  ['m', 1e6],
  ['g', 1e9],
  ['kb', 1e3],
  ['mb', 1e6],
  ['gb', 1e9],
  ['tb', 1e12],
  ['kib', 2 ** 10],
  ['mib', 2 ** 20],
  ['gib', 2 ** 30],
  ['tib', 2 ** 40],
]);

/** Converts a size such as "10MB", "512KiB" or "500k" to bytes. A trailing "/s" is allowed. Returns null for other text. */
export function sizeInBytes(text: string): number | null {
  const [, number = '', unit = ''] = /^(\d+(?:\.\d+)?) ?([a-z]*)(?:\/s)?$/i.exec(text) ?? [];
  const factor = byteUnits.get(unit.toLowerCase());
  return number === '' || factor === undefined ? null : Math.round(Number(number) * factor);
}

/**
 * Returns whether a config value with a unit, as in `retention.ms=7d`, is a duration or a size. Returns null for any other value,
 * including a config provider's reference, which is for the broker to validate.
 */
export function configQuantityOf(key: string, value: string): 'duration' | 'size' | null {
  if (!/^(P\d|PT|\d[\d.]* ?\p{L})/iu.test(value)) return null;
  if (key.endsWith('.ms')) return 'duration';
  return key.endsWith('.bytes') ? 'size' : null;
}

export interface IntegerRange {
  readonly min?: number;
  readonly max?: number;
}

export function parseInteger(text: string, range: IntegerRange = {}): number | ValidationError {
  const { min = Number.MIN_SAFE_INTEGER, max = Number.MAX_SAFE_INTEGER } = range;
  if (!/^[+-]?\d+$/.test(text)) return `"${text}" is not a whole number`;
  const value = Number(text);
  return value < min || value > max ? `${text} is outside ${min}..${max}` : value;
}

/** Formats a byte count in binary units, such as "1.5 KiB" for 1536. */
export function formatBytes(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  let value = bytes;
  let unit = 0;
  while (Math.abs(value) >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit++;
  }
  return unit === 0 ? `${bytes} B` : `${value.toFixed(value < 10 ? 1 : 0)} ${units[unit]}`;
}

/** Formats a duration with its two largest units, such as "1d2h" for 93_784_000. */
export function formatDuration(durationMs: number): string {
  if (durationMs < 1000) return `${Math.round(durationMs)}ms`;
  const units: readonly (readonly [string, number])[] = [
    ['d', 86_400_000],
    ['h', 3_600_000],
    ['m', 60_000],
    ['s', 1000],
  ];
  let rest = Math.floor(durationMs / 1000) * 1000;
  const parts: string[] = [];
  for (const [name, sizeMs] of units) {
    const count = Math.floor(rest / sizeMs);
    rest -= count * sizeMs;
    if (count > 0 || parts.length > 0) parts.push(`${count}${name}`);
    if (parts.length === 2) break;
  }
  return parts.filter((part, i) => i === 0 || !part.startsWith('0')).join('');
}
