/**
 * The schema model for compatibility checks, built by `load-schema.ts`. Each schema has exactly one kind, and sibling keywords
 * of different kinds become an `allOf`. This mirrors the libraries underlying Confluent's registry, on which its results
 * depend.
 */
import type { JsonNumber } from '../data/json-number.ts';
import type { Json } from './json-value.ts';

export interface Annotations {
  readonly id?: Json | undefined;
  readonly title?: Json | undefined;
  readonly description?: Json | undefined;
  readonly default?: Json | undefined;
  /** The Kafka Connect type, from the `connect.type` keyword. */
  readonly connectType?: Json | undefined;
}

export interface StringSchema {
  readonly kind: 'string';
  readonly maxLength: number | undefined;
  readonly minLength: number | undefined;
  readonly pattern: string | undefined;
}

export interface NumberSchema {
  readonly kind: 'number';
  readonly isInteger: boolean;
  readonly maximum: JsonNumber | undefined;
  readonly minimum: JsonNumber | undefined;
  readonly exclusiveMaximum: JsonNumber | undefined;
  readonly exclusiveMinimum: JsonNumber | undefined;
  readonly multipleOf: JsonNumber | undefined;
}

/** The schema for undeclared properties or items, or undefined if they are unconstrained. */
export type Rest = Schema | undefined;

export interface ObjectSchema {
  readonly kind: 'object';
  readonly properties: ReadonlyMap<string, Schema>;
  readonly required: ReadonlySet<string>;
  readonly patternProperties: ReadonlyMap<string, Schema>;
  /** The `additionalProperties` schema. `true` is treated as absent. */
  readonly additional: Rest;
  readonly unevaluated: Rest;
  readonly maxProperties: number | undefined;
  readonly minProperties: number | undefined;
  readonly requiredWith: ReadonlyMap<string, ReadonlySet<string>>;
  readonly schemaWith: ReadonlyMap<string, Schema>;
}

export interface ArraySchema {
  readonly kind: 'array';
  /** The schema for all items, if the array has no positional item schemas. */
  readonly every: Schema | undefined;
  readonly items: readonly Schema[];
  /** The schema for items beyond the positional ones. `true` is treated as absent. */
  readonly additional: Rest;
  readonly unevaluated: Rest;
  readonly maxItems: number | undefined;
  readonly minItems: number | undefined;
  readonly maxContains: number | undefined;
  readonly minContains: number | undefined;
  readonly uniqueItems: boolean;
}

export interface CombinedSchema {
  readonly kind: 'combined';
  readonly criterion: 'allOf' | 'anyOf' | 'oneOf';
  /** The subschemas, without duplicates. */
  readonly schemas: readonly Schema[];
}

export type Body =
  /** `any` accepts every value and `none` accepts no value. The contents of an if/then/else `condition` are not compared. */
  | { readonly kind: 'any' | 'none' | 'boolean' | 'null' | 'condition' }
  | StringSchema
  | NumberSchema
  | ObjectSchema
  | ArraySchema
  | CombinedSchema
  | { readonly kind: 'const'; readonly value: string }
  | { readonly kind: 'enum'; readonly values: ReadonlySet<string> }
  | { readonly kind: 'not'; readonly schema: Schema }
  /** `target` always returns the same object, so that the comparison can detect cycles by identity. */
  | { readonly kind: 'reference'; readonly target: () => Schema };

export type Schema = Body & { readonly annotations: Annotations };
