/**
 * Builds the schemas of `model.ts` from a JSON document. Keywords are grouped by the value type that they constrain. Each group
 * present becomes its own schema, and several are combined with `allOf`. The libraries underlying Confluent's registry do the
 * same, and its compatibility rules depend on that structure.
 */
import type { Imports } from '../format.ts';
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import {
  EqualValues,
  exactNumberAt,
  isArray,
  isObject,
  numberAt,
  parseJsonExactly,
  property,
  stringAt,
  textOf,
  type Json,
  type JsonObject,
} from './json-value.ts';
import type {
  Annotations,
  ArraySchema,
  Body,
  CombinedSchema,
  NumberSchema,
  ObjectSchema,
  Schema,
  StringSchema,
} from './model.ts';
import { References, type SchemaScope } from './references.ts';

interface Loading {
  readonly references: References;
  readonly loaded: Map<Json, Schema>;
  /** Loaders for referenced schemas that may not have been loaded yet. */
  readonly referredTo: (() => Schema)[];
  readonly equal: EqualValues;
  readonly isStored: boolean;
}

/**
 * Loads a schema. An unresolved reference throws an InvalidSchemaError, except in a stored schema, where it accepts any value.
 */
export function loadSchema(root: Json, imports: Imports, { isStored = false } = {}): Schema {
  const loading = {
    references: new References(root, imports, parseJsonExactly),
    loaded: new Map(),
    referredTo: [],
    equal: new EqualValues(),
    isStored,
  };
  const schema = load(loading, root);
  for (const read of (loading as Loading).referredTo) read();
  return schema;
}

function load(loading: Loading, json: Json): Schema {
  if (!isObject(json)) return { kind: json === false ? 'none' : 'any', annotations: {} };
  const known = loading.loaded.get(json);
  if (known !== undefined) return known;
  const scope = loading.references.scopeOf(json);
  const schema = { ...single(bodies({ loading, json, scope })), annotations: annotations(json, scope) };
  loading.loaded.set(json, schema);
  return schema;
}

/** A JSON object in a schema document, with the context needed to load it. */
interface Source {
  readonly loading: Loading;
  readonly json: JsonObject;
  readonly scope: SchemaScope;
}

function single(found: readonly Body[]): Body {
  const [first, second] = found;
  if (first === undefined) return { kind: 'any' };
  if (second === undefined) return first;
  return { kind: 'combined', criterion: 'allOf', schemas: combinedFirst(found.map((body) => ({ ...body, annotations: {} }))) };
}

function bodies(source: Source): readonly Body[] {
  const { json, scope } = source;
  const reference = stringAt(json, '$ref') ?? (scope.dialect.isModern ? stringAt(json, '$dynamicRef') : undefined);
  const referred = reference === undefined ? [] : [referenceTo(source, reference)];
  if (referred.length > 0 && !scope.dialect.isModern) return referred;
  const type = property(json, 'type');
  return [
    ...referred,
    ...choices(source),
    ...typed(source, type),
    ...groups.filter(({ types }) => !covers(type, types)).flatMap((group) => group.read(source) ?? []),
    ...(scope.dialect.name !== '4' && ['if', 'then', 'else'].some((name) => name in json)
      ? [{ kind: 'condition' } as const]
      : []),
  ];
}

function referenceTo({ loading, json }: Source, reference: string): Body {
  const found = loading.references.find(json, reference) ?? (loading.isStored ? true : undefined);
  if (found === undefined) {
    throw new InvalidSchemaError(`the schema refers to ${reference}, which is not defined in it or in its references`);
  }
  const target = (): Schema => load(loading, found);
  loading.referredTo.push(target);
  return { kind: 'reference', target };
}

function choices({ loading, json, scope }: Source): readonly Body[] {
  const found: Body[] = [];
  const values = property(json, 'enum');
  if (isArray(values)) found.push({ kind: 'enum', values: new Set(values.map(textOf)) });
  for (const criterion of ['allOf', 'anyOf', 'oneOf'] as const) {
    const schemas = property(json, criterion);
    if (isArray(schemas)) found.push({ kind: 'combined', criterion, schemas: combinedFirst(distinct(loading, schemas)) });
  }
  const not = property(json, 'not');
  if (not !== undefined) found.push({ kind: 'not', schema: load(loading, not) });
  const value = property(json, 'const');
  if (value !== undefined && scope.dialect.name !== '4') found.push({ kind: 'const', value: textOf(value) });
  return found;
}

function distinct(loading: Loading, schemas: readonly Json[]): readonly Schema[] {
  const unique = new Map(schemas.map((schema) => [loading.equal.numberOf(schema), schema]));
  return [...unique.values()].map((schema) => load(loading, schema));
}

function combinedFirst(schemas: readonly Schema[]): readonly Schema[] {
  return [...schemas.filter(({ kind }) => kind === 'combined'), ...schemas.filter(({ kind }) => kind !== 'combined')];
}

/** The keyword groups, and the value types that each constrains. */
const groups: readonly { types: readonly string[]; read(source: Source): Body | undefined }[] = [
  { types: ['array'], read: arraySchema },
  { types: ['object'], read: objectSchema },
  { types: ['number', 'integer'], read: numberSchema },
  { types: ['string'], read: stringSchema },
];

function covers(type: Json | undefined, types: readonly string[]): boolean {
  return types.some((name) => (isArray(type) ? type.includes(name) : type === name));
}

function typed(source: Source, type: Json | undefined): readonly Body[] {
  if (typeof type === 'string') return [ofType(source, type)];
  if (!isArray(type)) return [];
  const names = type.filter((name) => typeof name === 'string');
  const schemas = names.map((name) => ({ ...ofType(source, name), annotations: {} }));
  return [{ kind: 'combined', criterion: 'anyOf', schemas } satisfies CombinedSchema];
}

function ofType(source: Source, type: string): Body {
  if (type === 'boolean' || type === 'null') return { kind: type };
  if (type === 'integer') return { ...(numberSchema(source) ?? anyNumber), isInteger: true };
  if (type === 'number') return numberSchema(source) ?? anyNumber;
  if (type === 'string') return stringSchema(source) ?? anyString;
  return type === 'array' ? (arraySchema(source) ?? anyArray) : (objectSchema(source) ?? anyObject);
}

const anyString: StringSchema = { kind: 'string', maxLength: undefined, minLength: undefined, pattern: undefined };

function stringSchema({ json }: Source): StringSchema | undefined {
  if (!hasAny(json, ['minLength', 'maxLength', 'pattern', 'format'])) return undefined;
  return {
    kind: 'string',
    maxLength: numberAt(json, 'maxLength'),
    minLength: numberAt(json, 'minLength'),
    pattern: stringAt(json, 'pattern'),
  };
}

const anyNumber: NumberSchema = {
  kind: 'number',
  isInteger: false,
  maximum: undefined,
  minimum: undefined,
  exclusiveMaximum: undefined,
  exclusiveMinimum: undefined,
  multipleOf: undefined,
};

/**
 * Loads the numeric keywords. Draft 4's boolean `exclusiveMaximum` is ignored, because Confluent's registry does not compare it
 * either.
 */
function numberSchema({ json }: Source): NumberSchema | undefined {
  if (!hasAny(json, ['maximum', 'minimum', 'exclusiveMaximum', 'exclusiveMinimum', 'multipleOf'])) return undefined;
  return {
    kind: 'number',
    isInteger: false,
    maximum: exactNumberAt(json, 'maximum'),
    minimum: exactNumberAt(json, 'minimum'),
    exclusiveMaximum: exactNumberAt(json, 'exclusiveMaximum'),
    exclusiveMinimum: exactNumberAt(json, 'exclusiveMinimum'),
    multipleOf: exactNumberAt(json, 'multipleOf'),
  };
}

const objectKeywords = [
  'properties',
  'required',
  'minProperties',
  'maxProperties',
  'patternProperties',
  'additionalProperties',
  'propertyNames',
  'dependencies',
  'dependentRequired',
  'dependentSchemas',
  'unevaluatedProperties',
];

const anyObject: ObjectSchema = {
  kind: 'object',
  properties: new Map(),
  required: new Set(),
  patternProperties: new Map(),
  additional: undefined,
  unevaluated: undefined,
  maxProperties: undefined,
  minProperties: undefined,
  requiredWith: new Map(),
  schemaWith: new Map(),
};

function objectSchema(source: Source): ObjectSchema | undefined {
  const { json, scope } = source;
  if (!hasAny(json, objectKeywords)) return undefined;
  const required = property(json, 'required');
  const dependencies = ['dependencies', 'dependentRequired', 'dependentSchemas'].flatMap((keyword) => entries(json, keyword));
  const names = dependencies.filter((entry): entry is [string, readonly Json[]] => isArray(entry[1]));
  return {
    kind: 'object',
    properties: schemasByName(source, entries(json, 'properties')),
    required: new Set(isArray(required) ? required.map(String) : []),
    patternProperties: schemasByName(source, entries(json, 'patternProperties')),
    additional: rest(source, 'additionalProperties'),
    unevaluated: scope.dialect.isModern ? ruleAt(source, 'unevaluatedProperties') : undefined,
    maxProperties: numberAt(json, 'maxProperties'),
    minProperties: numberAt(json, 'minProperties'),
    requiredWith: new Map(names.map(([name, others]) => [name, new Set(others.map(String))])),
    schemaWith: schemasByName(
      source,
      dependencies.filter(([, value]) => !isArray(value)),
    ),
  };
}

const arrayKeywords = [
  'items',
  'prefixItems',
  'additionalItems',
  'unevaluatedItems',
  'minItems',
  'maxItems',
  'uniqueItems',
  'contains',
  'minContains',
  'maxContains',
];

const anyArray: ArraySchema = {
  kind: 'array',
  every: undefined,
  items: [],
  additional: undefined,
  unevaluated: undefined,
  maxItems: undefined,
  minItems: undefined,
  maxContains: undefined,
  minContains: undefined,
  uniqueItems: false,
};

/**
 * Loads the array keywords. Positional item schemas are in `prefixItems` since draft 2020-12, and in an `items` array before
 * that.
 */
function arraySchema(source: Source): ArraySchema | undefined {
  const { loading, json, scope } = source;
  if (!hasAny(json, arrayKeywords)) return undefined;
  const items = property(json, 'items');
  const prefix = scope.dialect.name === '2020-12' ? property(json, 'prefixItems') : items;
  const restKeyword = scope.dialect.name === '2020-12' && (isArray(prefix) || items === false) ? 'items' : 'additionalItems';
  const hasEvery = items !== undefined && !isArray(items) && restKeyword !== 'items';
  const hasContains = scope.dialect.isModern && 'contains' in json;
  return {
    kind: 'array',
    every: hasEvery && !(scope.dialect.isModern && items === true) ? load(loading, items) : undefined,
    items: isArray(prefix) ? prefix.map((item) => load(loading, item)) : [],
    additional: rest(source, restKeyword),
    unevaluated: scope.dialect.isModern ? ruleAt(source, 'unevaluatedItems') : undefined,
    maxItems: numberAt(json, 'maxItems'),
    minItems: numberAt(json, 'minItems'),
    maxContains: numberAt(json, 'maxContains'),
    minContains: numberAt(json, 'minContains') ?? (hasContains ? 1 : undefined),
    uniqueItems: property(json, 'uniqueItems') === true,
  };
}

function annotations(json: JsonObject, { dialect }: SchemaScope): Annotations {
  // Before draft 2019-09, keywords next to `$ref` are ignored.
  if (!dialect.isModern && '$ref' in json) return {};
  return {
    id: property(json, dialect.idKeyword),
    title: property(json, 'title'),
    description: property(json, 'description'),
    default: property(json, 'default'),
    connectType: property(json, 'connect.type'),
  };
}

function hasAny(json: JsonObject, keywords: readonly string[]): boolean {
  return keywords.some((keyword) => Object.hasOwn(json, keyword));
}

function entries(json: JsonObject, keyword: string): readonly [string, Json][] {
  const value = property(json, keyword);
  return isObject(value) ? Object.entries(value) : [];
}

function schemasByName({ loading }: Source, values: readonly [string, Json][]): ReadonlyMap<string, Schema> {
  return new Map(values.map(([name, value]) => [name, load(loading, value)]));
}

function ruleAt({ loading, json }: Source, keyword: string): Schema | undefined {
  const value = property(json, keyword);
  return value === undefined ? undefined : load(loading, value);
}

function rest(source: Source, keyword: string): Schema | undefined {
  return property(source.json, keyword) === true ? undefined : ruleAt(source, keyword);
}
