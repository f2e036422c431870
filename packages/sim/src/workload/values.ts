/**
 * Builds and parses record values. A value consists of a name that is unique within the run, padded to the planned size. The
 * history stores only the names. If a value's padding has been altered, the whole value is recorded, so that it does not match
 * any record that was sent.
 */

const tailByte = 'x';

export function toValue(name: string, bytes: number): string {
  return `${name} ${tailByte.repeat(Math.max(0, bytes - name.length - 1))}`;
}

/** Extracts the name from a value that was padded to `bytes`. Returns the whole value if the padding is wrong. */
export function nameOf(value: Uint8Array | null, bytes: number): string {
  const text = Buffer.from(value ?? []).toString();
  const name = text.slice(0, Math.max(0, text.indexOf(' ')));
  return toValue(name, bytes) === text ? name : text;
}
