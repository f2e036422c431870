/**
 * Validates data against a JSON Schema, with exact decimal arithmetic. Schemas may be malicious, so the work is limited.
 *
 * A mismatch is a result, which `not` or `anyOf` can turn into a success. A constraint that cannot be checked is an exception
 * instead, so it always rejects the value.
 */
import { limitTable } from '@jackdaw/base';
import type { Imports } from '../format.ts';
import { maxStepsFor } from '../step-limit.ts';
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import type { Json, JsonObject } from '../json-schema/json-value.ts';
import { NotQuickError, type Effort } from './data-limits.ts';
import { excerptOf, InvalidDataError, pathText } from './invalid-data-error.ts';
import {
  compareNumbers,
  isInteger,
  isJsonNumber,
  isJsonObject,
  isMultipleOf,
  NumberLiteral,
  type JsonNumber,
} from './json-number.ts';
import { matchesPattern } from './json-schema-patterns.ts';
import {
  canonicalText,
  SchemaRules,
  type Keywords,
  type Bound,
  type Reference,
  type Rules,
  type Schema,
} from './json-schema-rules.ts';
import { UnsupportedPatternError } from './pattern-syntax.ts';

/** The number of compared characters that count as one step. */
const charactersPerStep = 50;
/** The number of inspected properties, items or names that count as one step. */
const membersPerStep = 10;
/** Up to this many declared properties are looked up in the data. With more, the data's names are looked up in the schema. */
const maxProbedProperties = 10;
const maxQuickSteps = 5_000;
/**
 * Limits a validation on the event loop to reading about this many characters, on the assumption that each step may read the
 * whole schema and all the data.
 */
const maxQuickCharacters = 4_000_000;

/** Throws an {@link InvalidDataError} if the data does not match the schema. `length` is the data's size as JSON. */
export type Check = (data: unknown, length: number) => void;

export function checkOf(text: string, imports: Imports, effort: Effort): Check {
  const schemaLength = [...imports.values()].reduce((sum, imported) => sum + imported.length, text.length);
  const maxSteps = maxStepsFor({ text, imports });
  const rules = new SchemaRules(text, imports);
  return (data, length) => {
    const steps = effort === 'quick' ? Math.min(maxQuickSteps, maxQuickCharacters / (schemaLength + length)) : maxSteps + length;
    try {
      const validate = (keywords: Keywords): Mismatch | null =>
        new Validation(rules, { effort, steps, keywords }).check(rules.root, data, null, null);
      // The data must be valid both with and without the keywords of later drafts. Such a keyword can make a schema accept more,
      // for example under `not`, and consumers that ignore the keyword would reject that data.
      const mismatch = validate('laterDrafts') ?? (rules.usesLaterKeywords ? validate('ownDraft') : null);
      if (mismatch !== null) throw invalidData(mismatch);
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      throw new InvalidSchemaError('the schema has an infinite reference cycle, or too many references for data of this depth');
    }
  };
}

/** The location of a value in the data. Null is the root. */
type Path = { readonly parent: Path; readonly key: string | number } | null;

interface Mismatch {
  readonly path: Path;
  readonly message: string;
}

/** Collects the properties or item indexes that subschemas have evaluated. Null if no `unevaluated…` keyword needs them. */
type Evaluated = Set<string | number> | null;

type DataObject = Readonly<Record<string, unknown>>;

class Validation {
  readonly #rules: SchemaRules;
  readonly #effort: Effort;
  readonly #keywords: Keywords;
  /** The schema resources that are being applied, outermost first, each with one of its subschemas. */
  readonly #dynamicScope = new Map<Json, JsonObject>();
  #stepsLeft: number;

  constructor(rules: SchemaRules, { effort, steps, keywords }: { effort: Effort; steps: number; keywords: Keywords }) {
    this.#keywords = keywords;
    this.#rules = rules;
    this.#effort = effort;
    this.#stepsLeft = steps;
  }

  /** Returns the first mismatch, or null if the value is valid. */
  check(schema: Schema, value: unknown, path: Path, outer: Evaluated): Mismatch | null {
    if (typeof schema === 'boolean') {
      this.#spend(1 / membersPerStep);
      return schema ? null : { path, message: 'is not allowed' };
    }
    this.#spend(1);
    const rules = this.#rules.of(schema, this.#keywords);
    const isNewResource = !this.#dynamicScope.has(rules.resource);
    if (isNewResource) this.#dynamicScope.set(rules.resource, schema);
    const isCollecting = outer !== null || rules.unevaluatedItems !== undefined || rules.unevaluatedProperties !== undefined;
    const evaluated: Evaluated = isCollecting ? new Set() : null;
    const message = this.#valueProblem(rules, value, path);
    let mismatch = message === null ? this.#combined(rules, value, path, evaluated) : { path, message };
    if (Array.isArray(value)) mismatch ??= this.#array(rules, value, path, evaluated);
    else if (isJsonObject(value)) mismatch ??= this.#object(rules, value, path, evaluated);
    if (isNewResource) this.#dynamicScope.delete(rules.resource);
    if (mismatch === null && outer !== null && evaluated !== null) {
      this.#spendOnMembers(evaluated.size);
      for (const key of evaluated) outer.add(key);
    }
    return mismatch;
  }

  /** Checks the keywords that have no subschemas, except those for arrays and objects. */
  #valueProblem(rules: Rules, value: unknown, path: Path): string | null {
    const { types, choices } = rules;
    if (types !== undefined && !types.some((type) => hasType(value, type, rules))) return `must be ${types.join(',')}`;
    if (choices.length > 0) {
      const text = this.#canonicalText(value);
      if (!choices.every((texts) => texts.has(text))) return 'must be one of the values that the schema allows';
    }
    if (typeof value === 'string') return this.#stringProblem(rules, value, path);
    return isJsonNumber(value) ? this.#numberProblem(rules, value) : null;
  }

  #numberProblem({ bounds, multipleOf }: Rules, value: JsonNumber): string | null {
    for (const bound of bounds) {
      this.#spendOnDigits(value, bound.limit);
      if (!isWithin(value, bound)) return `must be ${bound.operator} ${excerptOf(bound.limit)}`;
    }
    if (multipleOf === undefined) return null;
    this.#spendOnDigits(value, multipleOf);
    return isMultipleOf(value, multipleOf) ? null : `must be multiple of ${excerptOf(multipleOf)}`;
  }

  #stringProblem({ minLength, maxLength, pattern }: Rules, text: string, path: Path): string | null {
    if (minLength !== undefined || maxLength !== undefined) {
      this.#spend(text.length / charactersPerStep);
      const problem = countProblem(codePointsIn(text), minLength, maxLength, 'characters');
      if (problem !== null) return problem;
    }
    return pattern === undefined || this.#matches(pattern, text, path) ? null : `must match pattern "${pattern}"`;
  }

  /** Applies the subschemas that describe the value itself. */
  #combined(rules: Rules, value: unknown, path: Path, evaluated: Evaluated): Mismatch | null {
    const { references, allOf, anyOf, oneOf, not, condition } = rules;
    for (const reference of references) {
      const mismatch = this.check(this.#targetOf(reference, path), value, path, evaluated);
      if (mismatch !== null) return mismatch;
    }
    for (const schema of allOf) {
      const mismatch = this.check(schema, value, path, evaluated);
      if (mismatch !== null) return mismatch;
    }
    const mismatch =
      (anyOf === undefined ? null : this.#branches(anyOf, 'anyOf', { value, path, evaluated })) ??
      (oneOf === undefined ? null : this.#branches(oneOf, 'oneOf', { value, path, evaluated }));
    if (mismatch !== null) return mismatch;
    if (not !== undefined && this.check(not, value, path, null) === null) return { path, message: 'must NOT be valid' };
    if (condition === undefined) return null;
    const isMet = this.check(condition, value, path, evaluated) === null;
    return this.check(isMet ? rules.whenTrue : rules.whenFalse, value, path, evaluated);
  }

  #branches(
    branches: readonly Schema[],
    keyword: 'anyOf' | 'oneOf',
    { value, path, evaluated }: { readonly value: unknown; readonly path: Path; readonly evaluated: Evaluated },
  ): Mismatch | null {
    let matches = 0;
    let first: Mismatch | null = null;
    for (const branch of branches) {
      const mismatch = this.check(branch, value, path, evaluated);
      first ??= mismatch;
      if (mismatch !== null) continue;
      // Every matching branch counts for the `unevaluated…` keywords, so all branches are tried if those are in use.
      if (keyword === 'anyOf' && evaluated === null) return null;
      if (++matches > 1 && keyword === 'oneOf') return { path, message: 'must match exactly one schema in oneOf' };
    }
    return matches > 0 ? null : (first ?? { path, message: `must match a schema in ${keyword}` });
  }

  #targetOf({ uri, target, dynamicAnchor }: Reference, path: Path): Schema {
    if (target === undefined) {
      const remedy = 'register that schema, and a new version of this one that lists it as a reference';
      throw invalidData({ path, message: `cannot be checked, because the reference ${excerptOf(uri)} is unknown; ${remedy}` });
    }
    if (dynamicAnchor === undefined) return target;
    for (const member of this.#dynamicScope.values()) {
      this.#spend(1);
      const found = this.#rules.dynamicTarget(member, dynamicAnchor);
      if (found !== undefined) return found;
    }
    return target;
  }

  #array(rules: Rules, items: readonly unknown[], path: Path, evaluated: Evaluated): Mismatch | null {
    const { firstItems, otherItems, contains, unevaluatedItems } = rules;
    const message = countProblem(items.length, rules.minItems, rules.maxItems, 'items');
    if (message !== null) return { path, message };
    if (rules.hasUniqueItems && new Set(items.map((item) => this.#canonicalText(item))).size < items.length) {
      return { path, message: 'must not have duplicate items' };
    }
    for (let key = 0; key < items.length; key++) {
      const schema = firstItems[key] ?? otherItems;
      if (schema === undefined) break;
      const mismatch = this.check(schema, items[key], { parent: path, key }, null);
      if (mismatch !== null) return mismatch;
      evaluated?.add(key);
    }
    if (contains !== undefined) {
      const { minContains, maxContains, dialect } = rules;
      const contained = dialect.name === '2020-12' ? evaluated : null;
      const enough = maxContains === undefined && contained === null ? minContains : Infinity;
      let count = 0;
      for (let key = 0; key < items.length && count < enough; key++) {
        if (this.check(contains, items[key], { parent: path, key }, null) !== null) continue;
        count++;
        contained?.add(key);
      }
      const problem = countProblem(count, minContains, maxContains, 'items that match "contains"');
      if (problem !== null) return { path, message: problem };
    }
    return unevaluatedItems === undefined ? null : this.#unevaluated(unevaluatedItems, items.entries(), path, evaluated);
  }

  #object(rules: Rules, object: DataObject, path: Path, evaluated: Evaluated): Mismatch | null {
    const { required, dependencies, minProperties, maxProperties, unevaluatedProperties } = rules;
    const missing = this.#firstMissing(required, object);
    if (missing !== undefined) return { path, message: `must have required property '${missing}'` };
    this.#spendOnMembers(dependencies.length);
    for (const [name, dependency] of dependencies) {
      if (!Object.hasOwn(object, name)) continue;
      if (Array.isArray(dependency)) {
        const absent = this.#firstMissing(dependency, object);
        if (absent !== undefined) return { path, message: `must have property ${absent} when property ${name} is present` };
      } else {
        const mismatch = this.check(dependency, object, path, evaluated);
        if (mismatch !== null) return mismatch;
      }
    }
    // Listing all property names of a large object is slow. If no keyword needs them and the schema declares few properties, look
    // up only the declared ones.
    const needsAllNames =
      rules.patternProperties.length > 0 ||
      (minProperties ?? maxProperties ?? rules.additionalProperties ?? rules.propertyNames ?? unevaluatedProperties) !==
        undefined;
    const names =
      needsAllNames || rules.properties.size > maxProbedProperties ? Object.keys(object) : [...rules.properties.keys()];
    this.#spendOnMembers(names.length);
    const message = countProblem(names.length, minProperties, maxProperties, 'properties');
    if (message !== null) return { path, message };
    for (const key of names) {
      const mismatch = Object.hasOwn(object, key) ? this.#property(rules, object[key], { parent: path, key }, evaluated) : null;
      if (mismatch !== null) return mismatch;
    }
    if (unevaluatedProperties === undefined) return null;
    return this.#unevaluated(unevaluatedProperties, Object.entries(object), path, evaluated);
  }

  #property(rules: Rules, value: unknown, path: { parent: Path; key: string }, evaluated: Evaluated): Mismatch | null {
    const { properties, patternProperties, additionalProperties, propertyNames } = rules;
    const { key } = path;
    const ofName = propertyNames === undefined ? null : this.check(propertyNames, key, path, null);
    if (ofName !== null) return { path, message: `the property's name ${ofName.message}` };
    const declared = properties.get(key);
    const schemas = declared === undefined ? [] : [declared];
    for (const [pattern, schema] of patternProperties) if (this.#matches(pattern, key, path)) schemas.push(schema);
    if (schemas.length === 0 && additionalProperties !== undefined) {
      if (additionalProperties === false) return { path, message: 'the schema does not allow additional properties' };
      schemas.push(additionalProperties);
    }
    for (const schema of schemas) {
      const mismatch = this.check(schema, value, path, null);
      if (mismatch !== null) return mismatch;
      evaluated?.add(key);
    }
    return null;
  }

  #unevaluated(schema: Schema, members: Iterable<[string | number, unknown]>, path: Path, evaluated: Evaluated): Mismatch | null {
    for (const [key, member] of members) {
      const mismatch = evaluated?.has(key) === true ? null : this.check(schema, member, { parent: path, key }, null);
      if (mismatch !== null) return mismatch;
      evaluated?.add(key);
    }
    return null;
  }

  #firstMissing(names: readonly string[], object: DataObject): string | undefined {
    this.#spendOnMembers(names.length);
    return names.find((name) => !Object.hasOwn(object, name));
  }

  #matches(pattern: string, text: string, path: Path): boolean {
    try {
      this.#spend(1 / membersPerStep);
      return matchesPattern(pattern, text, (steps) => this.#spend(steps), this.#effort);
    } catch (error) {
      if (!(error instanceof UnsupportedPatternError)) throw error;
      const remedy = 'change the pattern, or use a Kafka client';
      throw invalidData({
        path,
        message: `cannot be checked, because the pattern ${excerptOf(pattern)} ${error.message}; ${remedy}`,
      });
    }
  }

  #canonicalText(value: unknown): string {
    const text = canonicalText(value);
    this.#spend(text.length / charactersPerStep);
    return text;
  }

  /**
   * Charges the step budget for inspecting `count` properties or items. The cost is rounded down, because the step already
   * charged for the subschema covers the first few.
   */
  #spendOnMembers(count: number): void {
    this.#spend(Math.floor(count / membersPerStep));
  }

  #spendOnDigits(a: JsonNumber, b: JsonNumber): void {
    if (typeof a !== 'number' || typeof b !== 'number') this.#spend((String(a).length + String(b).length) / charactersPerStep);
  }

  #spend(steps: number): void {
    this.#stepsLeft -= steps;
    if (this.#stepsLeft >= 0) return;
    if (this.#effort === 'quick') throw new NotQuickError();
    throw new InvalidDataError(
      `validating the data takes more than ${limitTable.schemaSteps.value} steps, plus one for each character`,
    );
  }
}

function hasType(value: unknown, type: string, { dialect }: Rules): boolean {
  switch (type) {
    case 'null':
      return value === null;
    case 'array':
      return Array.isArray(value);
    case 'object':
      return isJsonObject(value);
    case 'number':
      return isJsonNumber(value);
    case 'integer':
      // Draft 4 defines an integer by its spelling, so 1.0 is not one.
      return isJsonNumber(value) && isInteger(value) && !(dialect.name === '4' && value instanceof NumberLiteral);
    default:
      return typeof value === type;
  }
}

function isWithin(value: JsonNumber, { operator, limit }: Bound): boolean {
  const order = compareNumbers(value, limit);
  return order === 0 ? operator.endsWith('=') : order < 0 === operator.startsWith('<');
}

function countProblem(count: number, min: number | undefined, max: number | undefined, unit: string): string | null {
  if (max !== undefined && count > max) return `must NOT have more than ${max} ${unit}`;
  return min !== undefined && count < min ? `must NOT have fewer than ${min} ${unit}` : null;
}

function codePointsIn(text: string): number {
  let count = 0;
  for (let at = 0; at < text.length; count++) at += (text.codePointAt(at) as number) > 0xffff ? 2 : 1;
  return count;
}

function invalidData({ path, message }: Mismatch): InvalidDataError {
  const keys: (string | number)[] = [];
  for (let part = path; part !== null; part = part.parent) keys.unshift(part.key);
  return new InvalidDataError(`${pathText(keys)}: ${message}`);
}
