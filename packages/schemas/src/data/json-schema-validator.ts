/**
 * Validates data against a JSON Schema using ajv. Schemas may be malicious, so the work per record is limited, and patterns run
 * in RE2, which matches in linear time.
 */
import { Ajv2019 } from 'ajv/dist/2019.js';
import { RE2JS, RE2JSSyntaxException } from 're2js';
import { errorMessageOf } from '@jackdaw/base';
import type { Imports } from '../format.ts';
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import { textOf, type Json } from '../json-schema/json-value.ts';
import { toRe2Syntax } from '../json-schema/re2-syntax.ts';
import { NotQuickError, type Effort } from './data-limits.ts';
import { InvalidDataError, pathText } from './invalid-data-error.ts';
import { flatSchema, stepKeyword, valuesKeyword } from './json-schema-flat.ts';
import { codeSizeOf } from './json-schema-size.ts';

/** The maximum number of subschema evaluations per record. Each takes about a microsecond. */
const maxValidationSteps = 500_000;
/** The number of compared characters that count as one step. */
const charactersPerStep = 50;

/** The maximum number of subschemas for a quick check. ajv's code generation takes up to half a millisecond for each. */
const maxQuickNodes = 100;
const maxQuickCodeLength = 64 * 1024;
/** The code becomes one string, which must fit the worker thread's heap. */
const maxCodeLength = 4 * 1024 * 1024;
/** One step may read the whole schema and all the data. A quick check stops when it may have read this many characters. */
const maxQuickCharacters = 4_000_000;

/** Throws an {@link InvalidDataError} if the data does not match the schema. `length` is the data's size as JSON. */
export type Check = (data: unknown, length: number) => void;

export function checkOf(text: string, imports: Imports, effort: Effort): Check {
  const schemaLength = [...imports.values()].reduce((sum, imported) => sum + imported.length, text.length);
  const schema = flatSchema(text, imports);
  const { nodes, length: codeLength } = codeSizeOf(schema);
  if (effort === 'quick' && (nodes > maxQuickNodes || codeLength > maxQuickCodeLength)) return notQuick;
  if (codeLength > maxCodeLength) {
    const size = `its keyword paths total ${codeLength} characters, and the limit is ${maxCodeLength}`;
    throw new InvalidSchemaError(`the schema cannot be used to validate data: ${size}; use shorter names or less nesting`);
  }
  // Matching takes time proportional to the text times the compiled pattern, and `.{0,999}` compiles to 2,000 instructions.
  if (effort === 'quick' && /"pattern(Properties)?":/.test(JSON.stringify(schema))) return notQuick;
  const steps = new Steps(effort);
  const validate = compile(steps, schema);
  return (data, length) => {
    steps.left = effort === 'quick' ? maxQuickCharacters / (schemaLength + length) : maxValidationSteps;
    try {
      if (validate(data)) return;
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      throw new InvalidSchemaError('the schema has an infinite reference cycle');
    }
    const error = validate.errors?.[0];
    // Release the errors, because there can be one per step and the validator is cached.
    validate.errors = null;
    throw new InvalidDataError(`${pointerToPath(error?.instancePath ?? '')}: ${error?.message ?? 'does not match the schema'}`);
  };
}

function notQuick(): never {
  throw new NotQuickError();
}

class Steps {
  readonly #effort: Effort;
  left = 0;

  constructor(effort: Effort) {
    this.#effort = effort;
  }

  spend(count: number): void {
    this.left -= count;
    if (this.left >= 0) return;
    if (this.#effort === 'quick') throw new NotQuickError();
    throw new InvalidDataError(`validating the data takes more than ${maxValidationSteps} steps`);
  }
}

function compile(steps: Steps, schema: object): ReturnType<Ajv2019['compile']> {
  const ajv = new Ajv2019({
    strict: false,
    logger: false,
    meta: false,
    validateSchema: false,
    validateFormats: false,
    ownProperties: true,
    // Inlining copies the code of a definition to every place that refers to it.
    inlineRefs: false,
    // The optimizer's time grows with the square of the number of properties.
    code: {
      optimize: false,
      regExp: Object.assign((pattern: string) => linearPattern(pattern, steps), { code: 'linearPattern' }),
    },
  });
  // Replace ajv's `uniqueItems`, which compares all pairs of items in quadratic time.
  ajv.removeKeyword('uniqueItems');
  ajv.addKeyword({
    keyword: 'uniqueItems',
    type: 'array',
    error: { message: 'must not have duplicate items' },
    validate: (isEnabled: unknown, items: readonly Json[]) => {
      const texts = isEnabled === true ? items.map((item) => countedText(item, steps)) : [];
      return new Set(texts).size === texts.length;
    },
  });
  ajv.addKeyword({
    keyword: valuesKeyword,
    error: { message: 'must be one of the values that the schema allows' },
    validate: (lists: readonly (readonly string[])[], value: Json) => {
      const text = countedText(value, steps);
      return lists.every((texts) => texts.includes(text));
    },
  });
  ajv.addKeyword({
    keyword: stepKeyword,
    // ajv stops at the first keyword that fails, so the step must be counted before any keyword that applies a subschema.
    before: '$ref',
    validate: () => {
      steps.spend(1);
      return true;
    },
  });
  try {
    return ajv.compile(schema);
  } catch (error) {
    throw new InvalidSchemaError(`the schema cannot be used to validate data: ${errorMessageOf(error)}`);
  }
}

function countedText(value: Json, steps: Steps): string {
  const text = textOf(value);
  steps.spend(text.length / charactersPerStep);
  return text;
}

const maxPatternLength = 1_000;

/** Compiles a pattern with RE2. Unsupported patterns, such as those with lookahead, match every string. */
function linearPattern(pattern: string, steps: Steps): { test: (text: string) => boolean; toString: () => string } {
  const compiled = pattern.length > maxPatternLength ? null : compilePattern(pattern);
  const test = (text: string): boolean => {
    steps.spend(text.length / charactersPerStep);
    return compiled === null || compiled.matcher(text).find();
  };
  // ajv caches patterns by their text.
  return { test, toString: () => pattern };
}

function compilePattern(pattern: string): RE2JS | null {
  try {
    return RE2JS.compile(toRe2Syntax(pattern));
  } catch (error) {
    if (!(error instanceof RE2JSSyntaxException)) throw error;
    return null;
  }
}

/** Converts a JSON pointer such as `/items/2/price` to a path such as `items[2].price`. */
function pointerToPath(pointer: string): string {
  const parts = pointer
    .split('/')
    .slice(1)
    .map((part) => part.replaceAll('~1', '/').replaceAll('~0', '~'));
  return pathText(parts.map((part) => (/^\d+$/.test(part) ? Number(part) : part)));
}
