/**
 * Converts data from Avro's binary encoding to JSON, the reverse of `avro-encode.ts`.
 *
 * The input may be corrupt or malicious: a few bytes can encode deep nesting, or huge arrays of values that take no bytes.
 */
import { limitTable } from '@jackdaw/base';
import type { AvroSchema, RecordType, Union } from '../avro/schema.ts';
import { logicalFormOf, type Underlying } from './avro-logical.ts';
import { bareBranchOf, labelOf } from './avro-unions.ts';
import { ByteReader } from './byte-reader.ts';
import type { AvroOptions, OnViolation } from './data-form.ts';
import { NotQuickError, type Effort } from './data-limits.ts';
import { maxLevels } from './exact-json.ts';
import { DataLimitError, excerptOf, InvalidDataError, pathText } from './invalid-data-error.ts';
import { doubleJson, floatJson } from './json-number.ts';

/** The base limit on decoded values per record. Each byte of the record raises it by `maxValuesPerByte`. */
const maxValues = 100_000;
const maxValuesPerByte = 20;
/** The absolute limit on decoded values, regardless of the record's size. */
const maxAvroValues = limitTable.recordValues.value;
const maxQuickValues = 10_000;
/**
 * The base limit on the total length of the field names in a decoded value. Names need their own limit because an Avro record can
 * take no bytes at all, however long its field names are.
 */
const maxDecodedNamesLength = 1024 * 1024;
const maxNamesLengthPerByte = 1_000;

export function decodeAvro(schema: AvroSchema, bytes: Uint8Array, options: AvroOptions, onViolation?: OnViolation): unknown {
  const decoder = new AvroDecoder(bytes, options, onViolation);
  // Confluent's serializers leave out the length if the whole schema is `bytes`.
  return schema.type === 'bytes' ? decoder.jsonOf(schema, bytes) : decoder.read(schema);
}

export class AvroDecoder {
  readonly #in: ByteReader;
  readonly #path: (string | number)[] = [];
  readonly #effort: Effort;
  readonly #maxValues: number;
  readonly #maxNamesLength: number;
  readonly #isPlain: boolean;
  #onViolation: OnViolation | undefined;
  #values = 0;
  #namesLength = 0;

  constructor(bytes: Uint8Array, { effort, isPlain }: AvroOptions, onViolation: OnViolation | undefined) {
    this.#in = new ByteReader(bytes);
    this.#effort = effort;
    this.#isPlain = isPlain;
    this.#onViolation = onViolation;
    this.#maxNamesLength = maxDecodedNamesLength + maxNamesLengthPerByte * bytes.length;
    this.#maxValues = effort === 'quick' ? maxQuickValues : Math.min(maxAvroValues, maxValues + maxValuesPerByte * bytes.length);
  }

  read(schema: AvroSchema): unknown {
    try {
      const value = this.#value(schema);
      const length = this.#in.remainingBytes;
      if (length === 0) return value;
      const bytes = length === 1 ? '1 byte follows' : `${length} bytes follow`;
      throw new InvalidDataError(`${bytes} the end of the data, so it was not written with this schema`);
    } catch (error) {
      if (!(error instanceof InvalidDataError)) throw error;
      const message = `${pathText(this.#path)}: ${error.message}`;
      throw error instanceof DataLimitError ? new DataLimitError(message) : new InvalidDataError(message);
    }
  }

  /** Converts a value of a type that may have a logical type. A value that violates it is shown as its underlying type. */
  jsonOf(schema: AvroSchema, stored: Underlying): unknown {
    const form = this.#isPlain ? logicalFormOf(schema) : null;
    const logical = form?.toJson(stored) ?? null;
    if (logical !== null) return logical;
    const json = typeof stored === 'object' ? latinText(stored) : stored;
    if (form !== null) {
      this.#onViolation?.(`${pathText(this.#path)}: the stored ${schema.type} ${excerptOf(json)} is not ${form.expected}`);
      this.#onViolation = undefined;
    }
    return json;
  }

  #value(schema: AvroSchema): unknown {
    if (++this.#values > this.#maxValues) {
      if (this.#effort === 'quick') throw new NotQuickError();
      throw new DataLimitError(`the data has more than ${this.#maxValues} values, the limit for its size`);
    }
    switch (schema.type) {
      case 'null':
        return null;
      case 'boolean':
        return this.#boolean();
      case 'int':
        return this.jsonOf(schema, this.#int());
      case 'long':
        return this.jsonOf(schema, this.#in.long());
      case 'float':
        return floatJson(this.#in.float());
      case 'double':
        return doubleJson(this.#in.double());
      case 'bytes':
        return this.jsonOf(schema, this.#in.sized());
      case 'string':
        return this.jsonOf(schema, this.#in.text());
      case 'fixed':
        return this.jsonOf(schema, this.#in.raw(schema.size));
      case 'enum':
        return oneOf(schema.symbols, this.#int());
      case 'array': {
        const items: unknown[] = [];
        this.#blocks(() => items.push(this.#at(items.length, schema.element)));
        return items;
      }
      case 'map': {
        const entries: [string, unknown][] = [];
        this.#blocks(() => {
          const key = this.#in.text();
          // Count a map entry as three values toward the limit, because it takes three times the memory of an array item.
          this.#values += 2;
          entries.push([key, this.#at(key, schema.element)]);
        });
        return Object.fromEntries(entries);
      }
      case 'record':
        return this.#record(schema);
      case 'union':
        return this.#union(schema);
      case 'reference':
        throw new Error(`the type ${schema.fullName} was not resolved`);
    }
  }

  #record({ fields }: RecordType): unknown {
    for (const { name } of fields) this.#namesLength += name.length;
    if (this.#namesLength > this.#maxNamesLength) {
      throw new DataLimitError(
        `the data has more than ${this.#maxNamesLength} characters of field names, the limit for its size`,
      );
    }
    const record: Record<string, unknown> = {};
    for (const { name, schema } of fields) {
      const value = this.#at(name, schema);
      // Assigning to `__proto__` would replace the object's prototype.
      if (name === '__proto__') Object.defineProperty(record, name, { value, enumerable: true });
      else record[name] = value;
    }
    return record;
  }

  #union(union: Union): unknown {
    const index = this.#int();
    const branch = oneOf(union.branches, index);
    if (branch.type === 'null') return null;
    const value = this.#value(branch);
    return this.#isPlain && bareBranchOf(union, value) === index ? value : { [labelOf(branch)]: value };
  }

  #boolean(): boolean {
    const byte = this.#in.byte();
    if (byte > 1) throw new InvalidDataError(`a boolean must be 0 or 1, not ${byte}`);
    return byte === 1;
  }

  #int(): number {
    const value = this.#in.long();
    if (value !== Number(value) || value !== (value | 0)) throw new InvalidDataError(`${value} has more than 32 bits`);
    return value;
  }

  /**
   * Reads the blocks of an array or map. Each starts with an item count, a negative count is followed by the block's size, and
   * a zero count ends the sequence.
   */
  #blocks(readItem: () => void): void {
    for (let count = this.#in.long(); count !== 0; count = this.#in.long()) {
      if (count < 0) this.#in.long();
      for (let left = count < 0 ? -count : count; left > 0; left--) readItem();
    }
  }

  /** Reads a nested value. On an error the path is not popped, so that it still points to the invalid value. */
  #at(part: string | number, schema: AvroSchema): unknown {
    if (this.#path.push(part) > maxLevels) throw new DataLimitError(`the data is nested deeper than ${maxLevels} levels`);
    const value = this.#value(schema);
    this.#path.pop();
    return value;
  }
}

function oneOf<T>(list: readonly T[], index: number): T {
  const item = list[index];
  if (item === undefined)
    throw new InvalidDataError(`the union or enum index ${index} is out of range; there are ${list.length} choices`);
  return item;
}

const maxArguments = 8_192;

function latinText(bytes: Uint8Array): string {
  let text = '';
  for (let at = 0; at < bytes.length; at += maxArguments) {
    text += String.fromCharCode(...bytes.subarray(at, at + maxArguments));
  }
  return text;
}
