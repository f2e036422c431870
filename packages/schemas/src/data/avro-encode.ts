/**
 * Converts JSON to Avro's binary encoding. Bytes are ISO 8859-1 strings in both JSON forms.
 *
 * It uses the parser in `../avro`, so it supports every schema that the registry accepts. The avsc library rejects some schemas
 * that Java allows, and rounds integers above 2^53.
 */
import { limitTable } from '@jackdaw/base';
import { Budget, BudgetExceededError } from '../avro/budget.ts';
import type { AvroSchema, Field, RecordType, Union } from '../avro/schema.ts';
import { AvroDecoder } from './avro-decode.ts';
import { defaultJsonOf } from './avro-defaults.ts';
import { logicalFormOf, type LogicalForm, type Underlying } from './avro-logical.ts';
import { bareBranchOf, labelOf, wrappedBranchOf } from './avro-unions.ts';
import { ByteWriter } from './byte-writer.ts';
import type { AvroOptions } from './data-form.ts';
import { NotQuickError, type Effort } from './data-limits.ts';
import { maxLevels } from './exact-json.ts';
import { excerptOf, InvalidDataError, pathText } from './invalid-data-error.ts';
import { doubleOf, floatOf, integerOf, isJsonNumber, isJsonObject, nonFiniteOf } from './json-number.ts';

export function encodeAvro(schema: AvroSchema, json: unknown, options: AvroOptions): Uint8Array {
  const encoder = new Encoder(options);
  // Confluent's serializers leave out the length if the whole schema is `bytes`.
  if (schema.type === 'bytes') return encoder.bytes(schema, json);
  encoder.write(schema, json);
  return encoder.out.written();
}

/** Limits the work of filling in one record's defaults, at about one step per value and byte. `{}` can expand to any size. */
const maxDefaultSteps: Readonly<Record<Effort, number>> = { quick: 10_000, full: limitTable.httpDataBytes.value };
const encodedDefaults = new WeakMap<Field, Uint8Array>();

const maxListedChoices = 50;

function listed(choices: readonly string[], separator: string): string {
  const more = choices.length > maxListedChoices ? [`${choices.length - maxListedChoices} more`] : [];
  return [...choices.slice(0, maxListedChoices), ...more].join(separator);
}

class Encoder {
  readonly out = new ByteWriter();
  /** The path to the value being written. After an error, it points to the invalid value. */
  readonly #path: (string | number)[] = [];
  readonly #options: AvroOptions;
  #defaultsBudget: Budget | undefined;

  constructor(options: AvroOptions) {
    this.#options = options;
  }

  write(schema: AvroSchema, value: unknown): void {
    const form = this.#options.isPlain ? logicalFormOf(schema) : null;
    if (form !== null) return this.#writeUnderlying(schema, this.#underlying(form, value));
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
        this.out.sized(this.#latin(value));
        break;
      case 'string':
        this.#text(value);
        break;
      case 'fixed': {
        const bytes = this.#latin(value);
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

  /** Converts a value of the type `bytes`, which may have a logical type. */
  bytes(schema: AvroSchema, value: unknown): Uint8Array {
    const form = this.#options.isPlain ? logicalFormOf(schema) : null;
    return form === null ? this.#latin(value) : (this.#underlying(form, value) as Uint8Array);
  }

  #underlying(form: LogicalForm, value: unknown): Underlying {
    const underlying = form.fromJson(value);
    if (underlying !== null) return underlying;
    throw this.#wrong(
      form.kind === 'number' && typeof value === 'string' ? `${form.expected}, without quotes` : form.expected,
      value,
    );
  }

  #writeUnderlying({ type }: AvroSchema, value: Underlying): void {
    if (typeof value === 'string') this.out.text(value);
    else if (typeof value !== 'object') this.out.long(value);
    else if (type === 'fixed') this.out.raw(value);
    else this.out.sized(value);
  }

  /** Converts an ISO 8859-1 string to bytes, one per character. */
  #latin(value: unknown): Uint8Array {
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
    for (const [key, item] of entries) {
      this.#enter(key);
      write(item, key);
      this.#path.pop();
    }
    this.out.byte(0);
  }

  #record({ name, fields, fieldsByName }: RecordType, value: Readonly<Record<string, unknown>>): void {
    let givenCount = 0;
    for (const field of fields) {
      const isGiven = Object.hasOwn(value, field.name);
      if (isGiven) givenCount++;
      this.#enter(field.name);
      if (isGiven) this.write(field.schema, value[field.name]);
      else this.#default(field);
      this.#path.pop();
    }
    const keys = Object.keys(value);
    if (keys.length === givenCount) return;
    const unknown = keys.find((key) => !fieldsByName.has(key)) ?? '';
    throw new InvalidDataError(`${pathText([...this.#path, unknown])}: ${name.full} has no such field`);
  }

  #default(field: Field): void {
    const { effort, isPlain } = this.#options;
    if (!isPlain || field.defaultValue === undefined) throw new InvalidDataError(`${pathText(this.#path)}: the field is missing`);
    const budget = (this.#defaultsBudget ??= new Budget('filling in defaults', maxDefaultSteps[effort]));
    try {
      const bytes = encodedDefaults.get(field) ?? encodeDefault(field, budget, effort);
      budget.spend(1 + bytes.length);
      this.out.raw(bytes);
    } catch (error) {
      if (error instanceof BudgetExceededError && effort === 'quick') throw new NotQuickError();
      if (!(error instanceof BudgetExceededError) && !(error instanceof InvalidDataError)) throw error;
      const problem = `the field is missing, and its default cannot be used (${error.message})`;
      throw new InvalidDataError(`${pathText(this.#path)}: ${problem}`);
    }
  }

  #union(union: Union, value: unknown): void {
    const { isPlain } = this.#options;
    const wrappedIndex = wrappedBranchOf(union, value);
    const index = wrappedIndex < 0 && (isPlain || value === null) ? bareBranchOf(union, value) : wrappedIndex;
    const branch = union.branches[index];
    if (branch === undefined) {
      const forms = union.branches.map((one) => (one.type === 'null' ? 'null' : `{"${labelOf(one)}": …}`));
      const what = isPlain ? 'a value that only one branch of the union can hold, or one' : 'a union value';
      throw this.#wrong(`${what} wrapped in its type: ${listed(forms, ' or ')}`, value);
    }
    this.out.long(index);
    this.write(branch, wrappedIndex < 0 ? value : (value as Record<string, unknown>)[labelOf(branch)]);
  }

  #enter(part: string | number): void {
    if (this.#path.push(part) > maxLevels) throw new InvalidDataError(`the data is nested deeper than ${maxLevels} levels`);
  }

  #object(value: unknown): Readonly<Record<string, unknown>> {
    if (!isJsonObject(value)) throw this.#wrong('an object', value);
    return value;
  }

  #text(value: unknown): void {
    if (typeof value !== 'string') throw this.#wrong('a text', value);
    if (!value.isWellFormed()) throw this.#wrong('a text without unpaired surrogates', value);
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

/** Encodes a field's default and caches it. Throws if it does not fit its type, which the registry checks only in part. */
function encodeDefault(field: Field, budget: Budget, effort: Effort): Uint8Array {
  const { schema, defaultValue } = field;
  const encoder = new Encoder({ effort, isPlain: false });
  encoder.write(schema, defaultJsonOf(schema, defaultValue, budget));
  const bytes = encoder.out.written().slice();
  const violations: string[] = [];
  new AvroDecoder(bytes, { effort, isPlain: true }, (violation) => violations.push(violation)).read(schema);
  if (violations.length > 0) throw new InvalidDataError(violations[0]);
  encodedDefaults.set(field, bytes);
  return bytes;
}
