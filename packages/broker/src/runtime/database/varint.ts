/** LevelDB's unsigned varints. */

/** Returns undefined if the varint is truncated or too large for a file position. */
export function varintAt(bytes: Uint8Array, start: number): { value: number; next: number } | undefined {
  let value = 0;
  for (let at = start, factor = 1; at < bytes.length && factor < 2 ** 49; at++, factor *= 128) {
    const byte = bytes[at] as number;
    value += (byte & 0x7f) * factor;
    if (byte < 0x80) return { value, next: at + 1 };
  }
  return undefined;
}
