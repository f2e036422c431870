/**
 * Recognizes record keys by the text that a user gives for them.
 *
 * A plain key is compared byte for byte. A key with a schema is compared by its decoded value, whichever version of the schema
 * encoded it: a string by its content, and anything else as JSON, ignoring whitespace and the order of fields.
 */
import { toBytes } from '../producer-batch.ts';
import { schemaFrameOf, type FramedRecord } from '../schema-frame.ts';

export interface RequestedKey {
  readonly text: Uint8Array | string;
  /** The bytes that the user's schema makes of the text. They match too, even if the text leaves out fields with defaults. */
  readonly encoded?: Uint8Array | undefined;
}

export class KeySet<Key extends RequestedKey> {
  readonly #byBytes = new Map<string, Key[]>();
  readonly #byDecodedValue = new Map<string, Key[]>();

  constructor(keys: readonly Key[]) {
    for (const key of keys) {
      const text = toBytes(key.text) ?? new Uint8Array(0);
      for (const bytes of [text, key.encoded]) if (bytes !== undefined) addTo(this.#byBytes, binaryOf(bytes), key);
      for (const identity of new Set([binaryOf(text), identityOfJson(text)])) addTo(this.#byDecodedValue, identity, key);
    }
  }

  /** Returns the requested keys that a record's key is equal to. `json` is null unless the key was decoded with a schema. */
  find(stored: Uint8Array, json: Uint8Array | null): readonly Key[] | undefined {
    return this.#byBytes.get(binaryOf(stored)) ?? (json === null ? undefined : this.#byDecodedValue.get(identityOfJson(json)));
  }
}

/** Returns a string that is equal for equal keys. `json` is null unless the key was decoded with a schema. */
export function keyIdentityOf(stored: Uint8Array, json: Uint8Array | null): string {
  return json === null ? binaryOf(stored) : identityOfJson(json);
}

/** For a key that was not decoded, returns why it cannot be compared with a text, or null if it is a plain key. */
export function undecodedKeyReason(record: FramedRecord): string | null {
  const frame = schemaFrameOf(record, 'key');
  return frame === null ? null : `the key is binary, or could not be decoded with schema ${frame.schema}`;
}

function addTo<Key>(map: Map<string, Key[]>, identity: string, key: Key): void {
  const keys = map.get(identity);
  if (keys === undefined) map.set(identity, [key]);
  else keys.push(key);
}

function identityOfJson(json: Uint8Array): string {
  const text = bufferOf(json).toString();
  // A number, a boolean or a text that is not JSON has no other spelling.
  if (!/^\s*["[{]/.test(text)) return binaryOf(json);
  try {
    const value: unknown = JSON.parse(text, normalized);
    return binaryOf(Buffer.from(typeof value === 'string' ? value : JSON.stringify(value)));
  } catch {
    return binaryOf(json);
  }
}

/** A JSON reviver that sorts an object's fields, and keeps all the digits of a number. */
function normalized(_name: string, value: unknown, context?: { readonly source?: string }): unknown {
  if (typeof value === 'number') return JSON.rawJSON(context?.source ?? String(value));
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Returns a string with one character for each byte. */
function binaryOf(bytes: Uint8Array): string {
  return bufferOf(bytes).toString('latin1');
}

function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
