/**
 * UTF-8 and string hashing for the pure packages, which are compiled without Node.js types.
 */

declare const TextEncoder: new () => {
  encode(text: string): Uint8Array;
  encodeInto(text: string, bytes: Uint8Array): { read: number };
};
declare const TextDecoder: new (label: string, options: { ignoreBOM: boolean }) => { decode(bytes: Uint8Array): string };

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export function utf8Encode(text: string): Uint8Array {
  return encoder.encode(text);
}

/** Encodes as much of the text as fits into `bytes`, and returns how many of its UTF-16 code units that was. */
export function utf8EncodeInto(text: string, bytes: Uint8Array): number {
  return encoder.encodeInto(text, bytes).read;
}

/** Decodes UTF-8 as Java does: malformed sequences become U+FFFD, and a leading U+FEFF is kept. */
export function utf8Decode(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}

/** Java's `String.hashCode`. */
export function javaStringHash(text: string): number {
  let hash = 0;
  for (let i = 0; i < text.length; i++) hash = (Math.imul(hash, 31) + text.charCodeAt(i)) | 0;
  return hash;
}
