/**
 * Converts data from Avro's JSON encoding to its binary encoding. As with Confluent's console producer, a union value names its
 * type, as in `{"string": "x"}`, and bytes are ISO 8859-1 strings.
 *
 * It uses the parser in `../avro`, so it supports every schema that the registry accepts. The avsc library rejects some schemas
 * that Java allows, and rounds integers above 2^53.
 */
import type { AvroSchema, RecordType, Union } from '../avro/schema.ts';
import { ByteWriter } from './byte-writer.ts';
import { maxLevels } from './exact-json.ts';
import { hasLoneSurrogate } from './exact-text.ts';
import { excerptOf, InvalidDataError, pathText } from './invalid-data-error.ts';
import { doubleOf, floatOf, integerOf, isJsonNumber, isJsonObject, nonFiniteOf } from './json-number.ts';

export function encodeAvro(schema: AvroSchema, json: unknown): Uint8Array {
  const encoder = new Encoder();
  // Confluent's serializers leave out the length if the whole schema is `bytes`.
  if (schema.type === 'bytes') return encoder.latin(json);
  encoder.write(schema, json);
  return encoder.out.written();
}

/** Returns the key that identifies a union branch in Avro's JSON encoding. */
export function labelOf(branch: AvroSchema): string {
  return 'name' in branch ? branch.name.full : branch.type;
}

const maxListedChoices = 50;

function listed(choices: readonly string[], separator: string): string {
  const more = choices.length > maxListedChoices ? [`${choices.length - maxListedChoices} more`] : [];
  return [...choices.slice(0, maxListedChoices), ...more].join(separator);
}

class Encoder {
  readonly out = new ByteWriter();
  /** The path to the value being written. After an error, it points to the invalid value. */
  readonly #path: (string | number)[] = [];

  write(schema: AvroSchema, value: unknown): void {
    switch (schema.type) {
      case 'null':
        if (value !== null) throw this.#wrong('null', value);
        break;
      case 'boolean':
        if (typeof value !== 'boolean') throw this.#wrong('true or false', value);
        this.out.byte(Number(value));
        break;
      case 'int':
      case 'long':
        this.out.long(this.#integer(value, schema.type === 'int' ? 32 : 64));
        break;
      case 'float':
        this.out.float(this.#number(value, 'float'));
        break;
      case 'double':
        this.out.double(this.#number(value, 'double'));
        break;
      case 'bytes':
        this.out.sized(this.latin(value));
        break;
      case 'string':
        this.#text(value);
        break;
      case 'fixed': {
        const bytes = this.latin(value);
        if (bytes.length !== schema.size) throw this.#wrong(`a string of ${schema.size} characters, one per byte`, value);
        this.out.raw(bytes);
        break;
      }
      case 'enum': {
        const index = schema.symbols.indexOf(value as string);
        if (index < 0) throw this.#wrong(`one of ${listed(schema.symbols, ', ')}`, value);
        this.out.long(index);
        break;
      }
      case 'array':
        if (!Array.isArray(value)) throw this.#wrong('a list', value);
        this.#block(value.length, value.entries(), (item) => this.write(schema.element, item));
        break;
      case 'map': {
        const entries = Object.entries(this.#object(value));
        this.#block(entries.length, entries, (item, key) => {
          this.#text(key);
          this.write(schema.element, item);
        });
        break;
      }
      case 'record':
        this.#record(schema, this.#object(value));
        break;
      case 'union':
        this.#union(schema, value);
        break;
      case 'reference':
        throw new Error(`the type ${schema.fullName} was not resolved`);
    }
  }

  /** Converts an ISO 8859-1 string to bytes, one per character. */
  latin(value: unknown): Uint8Array {
    const what = 'a string with one character per byte, none above U+00FF';
    if (typeof value !== 'string') throw this.#wrong(what, value);
    const bytes = new Uint8Array(value.length);
    for (let at = 0; at < value.length; at++) {
      const code = value.charCodeAt(at);
      if (code > 255) throw this.#wrong(what, value);
      bytes[at] = code;
    }
    return bytes;
  }

  /** Writes an array or map as one block of all items, followed by the terminating empty block. */
  #block<Key extends string | number>(
    count: number,
    entries: Iterable<[Key, unknown]>,
    write: (item: unknown, key: Key) => void,
  ): void {
    if (count > 0) this.out.long(count);
    for (const [key, item] of entries) this.#at(key, () => write(item, key));
    this.out.byte(0);
  }

  #record({ name, fields, fieldsByName }: RecordType, value: object): void {
    const given = new Map(Object.entries(value));
    for (const field of fields) {
      this.#at(field.name, () => {
        if (given.has(field.name)) this.write(field.schema, given.get(field.name));
        else throw new InvalidDataError(`${pathText(this.#path)}: the field is missing`);
      });
    }
    if (given.size === fields.length) return;
    const unknown = [...given.keys()].find((key) => !fieldsByName.has(key)) ?? '';
    throw new InvalidDataError(`${pathText([...this.#path, unknown])}: ${name.full} has no such field`);
  }

  #union({ branches }: Union, value: unknown): void {
    const [label, ...more] = isJsonObject(value) ? Object.keys(value) : [];
    const index = branches.findIndex((branch) =>
      value === null ? branch.type === 'null' : more.length === 0 && branch.type !== 'null' && labelOf(branch) === label,
    );
    const branch = branches[index];
    if (branch === undefined) {
      const forms = branches.map((one) => (one.type === 'null' ? 'null' : `{"${labelOf(one)}": …}`));
      throw this.#wrong(`a union value wrapped in its type: ${listed(forms, ' or ')}`, value);
    }
    this.out.long(index);
    if (value !== null) this.write(branch, (value as Record<string, unknown>)[label ?? '']);
  }

  #at(part: string | number, write: () => void): void {
    if (this.#path.push(part) > maxLevels) throw new InvalidDataError(`the data is nested deeper than ${maxLevels} levels`);
    write();
    this.#path.pop();
  }

  #object(value: unknown): object {
    if (!isJsonObject(value)) throw this.#wrong('an object', value);
    return value;
  }

  #text(value: unknown): void {
    if (typeof value !== 'string') throw this.#wrong('a text', value);
    if (hasLoneSurrogate(value)) throw this.#wrong('a text without unpaired surrogates', value);
    this.out.text(value);
  }

  #integer(value: unknown, bits: 32 | 64): number | bigint {
    const integer = isJsonNumber(value) ? integerOf(value, bits, true) : null;
    if (integer === null) throw this.#wrong(`a ${bits}-bit integer`, value);
    return integer;
  }

  #number(value: unknown, type: 'float' | 'double'): number {
    const nonFinite = nonFiniteOf(value);
    if (nonFinite !== null) return nonFinite;
    if (!isJsonNumber(value)) throw this.#wrong('a number', value);
    const number = type === 'float' ? floatOf(value) : doubleOf(value);
    if (!Number.isFinite(number)) throw this.#wrong(`a number in the range of a ${type}`, value);
    return number;
  }

  #wrong(expected: string, value: unknown): InvalidDataError {
    return new InvalidDataError(`${pathText(this.#path)}: expected ${expected}, not ${excerptOf(value)}`);
  }
}
