/**
 * The JSON Schema format: parses a schema, validates it against its draft, and checks whether it accepts another schema's data.
 * This is the folder's entry point.
 */
import { UnsupportedPatternError } from '../data/pattern-syntax.ts';
import { differOnlyIn } from '../documentation.ts';
import type { CompatibilityPolicy, Imports, ParsedSchema, SchemaFormat } from '../format.ts';
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import { maxStepsFor } from '../step-limit.ts';
import { compareSchemas, TooComplexError } from './compare-schemas.ts';
import { describeDifference, isAllowed } from './differences.ts';
import { invalidity } from './dialects.ts';
import { compactJson, jsonWithCanonicalDecimals, sortedJson } from './json-text.ts';
import { parseJsonExactly } from './json-value.ts';
import { loadSchema } from './load-schema.ts';
import type { Schema } from './model.ts';

export const jsonSchemaFormat: SchemaFormat = {
  type: 'JSON',
  parse: (text, imports) => new JsonSchema(text, imports, { isStored: false }),
};
/**
 * The lenient variant for stored schemas. Confluent's registry does not validate against the draft, and may have fetched
 * references from the web. An unresolved reference accepts any value.
 */
export const storedJsonSchemaFormat: SchemaFormat = {
  type: 'JSON',
  parse: (text, imports) => new JsonSchema(text, imports, { isStored: true }),
};

class JsonSchema implements ParsedSchema {
  readonly text: string;
  readonly imports: Imports;
  readonly #schema: Schema;

  constructor(text: string, imports: Imports, { isStored }: { readonly isStored: boolean }) {
    const document = parseJsonExactly('the schema', text);
    const problem = isStored ? undefined : invalidity(document);
    if (problem !== undefined) throw new InvalidSchemaError(`the schema is not valid: ${problem}`);
    this.imports = imports;
    this.text = compactJson(text);
    this.#schema = loadSchema(document, imports, { isStored });
  }

  /**
   * Returns the schema's text with canonical decimals, for recognizing equal schemas. Clients that parse a schema print its
   * decimals in their own way, such as 1e-08 for 0.00000001.
   */
  identity(): string {
    return jsonWithCanonicalDecimals(this.text);
  }

  recordNames(): string {
    const { title } = JSON.parse(this.text) as { readonly title?: unknown };
    return JSON.stringify(typeof title === 'string' ? [title] : []);
  }

  normalized(): string {
    return sortedJson(this.text);
  }

  problemsReading(writer: ParsedSchema, policy?: CompatibilityPolicy): readonly string[] {
    if (!(writer instanceof JsonSchema)) return ['the previous schema is not a JSON Schema'];
    try {
      return compareSchemas(writer.#schema, this.#schema, policy, maxStepsFor(this, writer))
        .filter((found) => !isAllowed(found))
        .map(describeDifference);
    } catch (error) {
      if (!(error instanceof TooComplexError || error instanceof UnsupportedPatternError)) throw error;
      if (differOnlyIn(['title', 'description', '$comment'], this, writer)) return [];
      const subject = error instanceof UnsupportedPatternError ? 'a pattern in patternProperties ' : '';
      return [`the schemas cannot be compared: ${subject}${error.message}`];
    }
  }
}
