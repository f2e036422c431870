/**
 * UTF-8 encoding and decoding for the pure packages, which are compiled without Node.js types.
 */

declare const TextEncoder: new () => { encode(text: string): Uint8Array };
declare const TextDecoder: new (label: string, options: { fatal: boolean }) => { decode(bytes: Uint8Array): string };

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: false });

export function utf8Encode(text: string): Uint8Array {
  return encoder.encode(text);
}

/** Decodes UTF-8; malformed sequences become U+FFFD, as in Kafka. */
export function utf8Decode(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}
