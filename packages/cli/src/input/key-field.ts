/**
 * Implements the `--key-field` option of `produce`, which takes each record's key from its JSON value.
 */
import { JsonByte } from '@jackdaw/base';
import { UsageError } from '../failure.ts';
import { sourceOfField } from './json-fields.ts';

export type KeyOfValue = (value: Uint8Array | string | null) => Uint8Array;

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/**
 * `path` is a field's name, or the names of nested fields with dots between them. A string becomes a key without its quotes,
 * unless `isJson` is set for a key schema. Any other value is used as written.
 */
export function keyFieldReader(path: string, isJson: boolean): KeyOfValue {
  const names = path.split('.');
  const problem = (text: string, hint?: string): UsageError => new UsageError(`--key-field ${path}: ${text}`, hint);
  return (value) => {
    if (value === null) throw problem('the value is null', 'to delete keys, use --tombstone');
    const json = typeof value === 'string' ? Buffer.from(value) : value;
    try {
      JSON.parse(decoder.decode(json));
    } catch {
      throw problem('the value is not valid JSON in UTF-8');
    }
    // A field whose name contains the dots takes precedence over a nested one.
    const source = (names.length > 1 ? sourceOfField(json, path) : null) ?? nestedSource(json, names);
    if (source === null) throw problem('the value has no such field');
    const text = decoder.decode(source);
    if (text === 'null') throw problem('the field is null, so the record would have no key');
    if (isJson || source[0] !== JsonByte.quote) return source;
    const key = JSON.parse(text) as string;
    if (!key.isWellFormed()) throw problem('the field is not valid Unicode');
    return Buffer.from(key);
  };
}

function nestedSource(json: Uint8Array, names: readonly string[]): Uint8Array | null {
  let source: Uint8Array | null = json;
  for (const name of names) source &&= sourceOfField(source, name);
  return source;
}
