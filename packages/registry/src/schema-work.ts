/**
 * Long work with schemas, as tasks for another thread: parsing large ones, and comparing those whose rules are complex. The
 * thread keeps the schemas that it has parsed last.
 */
import { InvalidSchemaError, shortened, type Formats, type ParsedSchema, type SchemaFormat } from '@jackdaw/schemas';

export interface SchemaSource {
  readonly type: string;
  /** Whether it comes from the topic, which may have schemas that are no longer accepted. */
  readonly isStored: boolean;
  readonly text: string;
  readonly imports: readonly (readonly [name: string, text: string])[];
}

export type SchemaWork =
  | { readonly kind: 'text' | 'normalized' | 'serialized'; readonly schema: SchemaSource }
  | { readonly kind: 'problems'; readonly schema: SchemaSource; readonly writer: SchemaSource };

export interface WorkResult {
  readonly value: string | readonly string[];
  /** Why the schema is not valid; null: it is. */
  readonly invalid: string | null;
}

/** Normalizing spells out names, so a schema's text can grow far beyond the size at which it can be stored. */
const maxResultLength = 8 * 1024 * 1024;
const maxMessageLength = 4_000;
const maxKept = 20;
/** Characters of the cached schemas, beyond the two that a comparison needs. A parsed schema takes about 20 times as much. */
const maxKeptLength = 512 * 1024;

export class SchemaWorker {
  readonly #formats: readonly SchemaFormat[];
  readonly #storedFormats: readonly SchemaFormat[];
  readonly #kept: { readonly source: SchemaSource; readonly schema: ParsedSchema }[] = [];

  constructor({ formats, storedFormats = [] }: Formats) {
    this.#formats = formats;
    this.#storedFormats = [...storedFormats, ...formats];
  }

  do(work: SchemaWork): WorkResult {
    try {
      return { value: bounded(this.#valueOf(work)), invalid: null };
    } catch (error) {
      if (error instanceof InvalidSchemaError) return { value: '', invalid: shortened(error.message, maxMessageLength) };
      throw error;
    }
  }

  #valueOf(work: SchemaWork): string | readonly string[] {
    const schema: ParsedSchema & { readonly serialized?: () => string } = this.#parsed(work.schema);
    switch (work.kind) {
      case 'text':
        return schema.text;
      case 'normalized':
        return schema.normalized();
      case 'serialized':
        return schema.serialized?.() ?? schema.text;
      case 'problems':
        return schema.problemsReading(this.#parsed(work.writer));
    }
  }

  #parsed(source: SchemaSource): ParsedSchema {
    const at = this.#kept.findIndex((one) => isSame(one.source, source));
    const known = at < 0 ? undefined : this.#kept.splice(at, 1)[0];
    const schema = known?.schema ?? this.#parse(source);
    this.#kept.push({ source, schema });
    while (this.#kept.length > 2 && this.#isOverfull()) this.#kept.shift();
    return schema;
  }

  #isOverfull(): boolean {
    const texts = this.#kept.flatMap(({ source }) => [source.text, ...source.imports.map(([, text]) => text)]);
    return this.#kept.length > maxKept || texts.reduce((sum, text) => sum + text.length, 0) > maxKeptLength;
  }

  #parse({ type, isStored, text, imports }: SchemaSource): ParsedSchema {
    const format = (isStored ? this.#storedFormats : this.#formats).find((one) => one.type === type);
    if (format === undefined) throw new InvalidSchemaError(`there is no format ${type}`);
    return format.parse(text, new Map(imports));
  }
}

/** The result is copied to the event loop, and cached there. */
function bounded(value: WorkResult['value']): WorkResult['value'] {
  if (typeof value !== 'string') return value.map((problem) => shortened(problem, maxMessageLength));
  if (value.length <= maxResultLength) return value;
  throw new InvalidSchemaError(`the schema expands to ${value.length} characters, and the limit is ${maxResultLength}; split it`);
}

function isSame(a: SchemaSource, b: SchemaSource): boolean {
  const areImportsSame = a.imports.every(([name, text], i) => name === b.imports[i]?.[0] && text === b.imports[i][1]);
  return (
    a.type === b.type && a.isStored === b.isStored && a.text === b.text && a.imports.length === b.imports.length && areImportsSame
  );
}
