/**
 * Estimates the memory of a part of a decoded request that a streams group keeps as it is.
 */

const referenceBytes = 16;
const containerBytes = 48;

export function sizeOfDecoded(value: unknown): number {
  if (typeof value === 'string') return 2 * (referenceBytes + value.length);
  if (typeof value !== 'object' || value === null) return referenceBytes;
  let bytes = containerBytes;
  for (const part of Array.isArray(value) ? value : Object.values(value)) bytes += sizeOfDecoded(part);
  return bytes;
}
