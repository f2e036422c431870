/**
 * The Avro schema format, in a strict and a lenient variant.
 *
 * New schemas must satisfy all of Avro's rules. Stored schemas may predate some of them, so the lenient variant accepts names
 * with non-ASCII letters and invalid defaults.
 */
import { labelOf } from '../data/avro-unions.ts';
import { differOnlyIn } from '../documentation.ts';
import type { Imports, ParsedSchema, SchemaFormat } from '../format.ts';
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import { parseJson } from '../json.ts';
import { sortedJson } from '../json-schema/json-text.ts';
import { maxStepsFor } from '../step-limit.ts';
import { Budget } from './budget.ts';
import { problemsReading } from './compatibility.ts';
import { legacyNames, strictNames } from './names.ts';
import { parseType, type ParseContext } from './parse.ts';
import { resolve } from './resolve.ts';
import type { AvroSchema, NamedType } from './schema.ts';
import { schemaText } from './text.ts';

export const avroFormat: SchemaFormat = { type: 'AVRO', parse: (text, imports) => parse(text, imports, { isStored: false }) };
export const storedAvroFormat: SchemaFormat = {
  type: 'AVRO',
  parse: (text, imports) => parse(text, imports, { isStored: true }),
};

/** Parses a stored schema leniently into the type used to encode and decode its data. Throws an {@link InvalidSchemaError}. */
export function storedAvroType(text: string, imports: Imports): AvroSchema {
  return parseAll(text, imports, { isStored: true }).schema;
}

/** Returns the named types that a stored text defines, without resolving the names that it uses. */
export function typesDefinedIn(text: string): Iterable<NamedType> {
  const context = newContext(text, new Map(), { isStored: true });
  parseType(parseJson(text), null, context);
  return context.types.values();
}

function parse(text: string, imports: Imports, stored: { readonly isStored: boolean }): ParsedSchema {
  const { schema, imported } = parseAll(text, imports, stored);
  return new ParsedAvro(schema, imported, imports, maxStepsFor({ text, imports }));
}

interface Parsed {
  readonly schema: AvroSchema;
  /** The full names of the types defined by referenced schemas. */
  readonly imported: readonly string[];
}

function newContext(text: string, imports: Imports, { isStored }: { readonly isStored: boolean }): ParseContext {
  return {
    names: isStored ? legacyNames : strictNames,
    checksDefaults: !isStored,
    budget: new Budget('the schema', maxStepsFor({ text, imports })),
    types: new Map(),
    links: [],
    entered: new Set(),
    complete: new Set(),
  };
}

/** Parses the imports, which must be in dependency order, and then the schema itself. */
function parseAll(text: string, imports: Imports, stored: { readonly isStored: boolean }): Parsed {
  const context = newContext(text, imports, stored);
  const imported: string[] = [];
  for (const [name, importedText] of imports) {
    try {
      const schema = read(importedText, context);
      if ('name' in schema) imported.push(schema.name.full);
    } catch (error) {
      if (error instanceof InvalidSchemaError) throw new InvalidSchemaError(`the reference "${name}": ${error.message}`);
      throw error;
    }
  }
  return { schema: read(text, context), imported };
}

function read(text: string, context: ParseContext): AvroSchema {
  return resolve(parseType(parseJson(text), null, context), context);
}

class ParsedAvro implements ParsedSchema {
  readonly text: string;
  readonly imports: Imports;
  readonly #schema: AvroSchema;
  readonly #imported: readonly string[];
  readonly #maxSteps: number;

  constructor(schema: AvroSchema, imported: readonly string[], imports: Imports, maxSteps: number) {
    this.#maxSteps = maxSteps;
    this.imports = imports;
    this.#schema = schema;
    this.#imported = imported;
    this.text = this.#write({ isNormal: false });
  }

  /** Java's Avro ignores the order of custom properties when it compares schemas. */
  identity(): string {
    return sortedJson(this.text);
  }

  resolved(): string {
    return schemaText(this.#schema, {
      written: new Set(),
      isNormal: false,
      budget: new Budget('the text of the schema', this.#maxSteps),
    });
  }

  /**
   * Returns the schema's name for the record name strategies, as a JSON array. A primitive schema is named by its type, as some
   * serializers do.
   */
  recordNames(): string {
    return JSON.stringify([labelOf(this.#schema)]);
  }

  normalized(): string {
    return this.#write({ isNormal: true });
  }

  problemsReading(writer: ParsedSchema): readonly string[] {
    if (!(#schema in writer)) return ['the schemas have different formats'];
    return problemsReading(this.#schema, writer.#schema, maxStepsFor(this, writer), () => differOnlyIn(['doc'], this, writer));
  }

  #write({ isNormal }: { readonly isNormal: boolean }): string {
    const written = new Set(this.#imported);
    return schemaText(this.#schema, { written, isNormal, budget: new Budget('the text of the schema', this.#maxSteps) });
  }
}
