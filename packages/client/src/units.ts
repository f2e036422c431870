/**
 * The units that the CLI and the console accept in sizes and config values.
 */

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
