/**
 * Parses Avro schemas from JSON like Java's `Schema.Parser`, including its handling of properties and names.
 *
 * A name may be used before its type is defined. It then becomes a {@link Reference}, which `resolve.ts` replaces with the
 * type.
 */
import { isArray, isObject, type Json, type JsonObject } from '../json.ts';
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import type { Budget } from './budget.ts';
import { isValidDefault } from './defaults.ts';
import { isEqual } from './equality.ts';
import { checkName, checkSpace, excerpt, toName, type Name, type NameRules } from './names.ts';
import { isPrimitiveName, type AvroSchema, type Field, type NamedType, type Reference } from './schema.ts';

export interface ParseContext {
  readonly names: NameRules;
  readonly checksDefaults: boolean;
  readonly budget: Budget;
  /** The named types by full name, in the order in which their definitions end. */
  readonly types: Map<string, NamedType>;
  /** The forward references that are waiting to be resolved. */
  readonly links: Link[];
  /** The types that `resolve` has started to visit. `complete` holds those that it has finished. */
  readonly entered: Set<NamedType>;
  readonly complete: Set<NamedType>;
}

export interface Link {
  readonly reference: Reference;
  readonly put: (type: NamedType) => void;
}

const reservedOfTypes = ['doc', 'fields', 'items', 'name', 'namespace', 'size', 'symbols', 'values', 'type', 'aliases'];
const reserved = {
  type: new Set(reservedOfTypes),
  enum: new Set([...reservedOfTypes, 'default']),
  field: new Set(['default', 'doc', 'name', 'order', 'type', 'aliases']),
};
const maxSize = 2 ** 31 - 9;
const none: JsonObject = new Map();

export function parseType(json: Json | undefined, space: string | null, context: ParseContext): AvroSchema {
  if (typeof json === 'string') return find(json, space, context);
  if (isArray(json)) return parseUnion(json, space, context);
  if (!isObject(json)) throw new InvalidSchemaError('a type must be a name, an object or an array');
  const type = textOf(json, 'type');
  if (type === null) throw new InvalidSchemaError('a type object must have a "type" field that is a name');
  if (isPrimitiveName(type)) return { type, properties: propertiesOf(json, reserved.type) };
  if (type === 'array' || type === 'map') return parseCollection(json, { type, space, context });
  if (type !== 'record' && type !== 'error' && type !== 'enum' && type !== 'fixed') return find(type, space, context);
  const parsed = parseNamed(json, space, context);
  define(parsed, context);
  return parsed;
}

function find(text: string, space: string | null, { types }: ParseContext): AvroSchema {
  if (isPrimitiveName(text)) return { type: text, properties: none };
  const fullName = space === null || text.includes('.') ? text : `${space}.${text}`;
  return types.get(fullName) ?? types.get(text) ?? { type: 'reference', fullName };
}

/** Registers a named type. A redefinition is allowed only if it is equal to the first definition. */
function define(type: NamedType, { types, budget }: ParseContext): void {
  const known = types.get(type.name.full);
  if (known === undefined) types.set(type.name.full, type);
  else if (!isEqual(known, type, budget)) {
    throw new InvalidSchemaError(`${excerpt(type.name.full)} has two conflicting definitions`);
  }
}

function parseUnion(items: readonly Json[], space: string | null, context: ParseContext): AvroSchema {
  const branches: AvroSchema[] = [];
  const names = new Set<string>();
  for (const item of items) {
    const branch = parseType(item, space, context);
    if (branch.type === 'union') throw new InvalidSchemaError('a union cannot directly contain another union');
    const name = 'name' in branch ? branch.name.full : branch.type === 'reference' ? branch.fullName : branch.type;
    if (names.has(name)) throw new InvalidSchemaError(`a union contains ${excerpt(name)} twice`);
    names.add(name);
    const index = branches.push(branch) - 1;
    link(branch, context, (type) => (branches[index] = type));
  }
  return { type: 'union', branches };
}

interface CollectionContext {
  readonly type: 'array' | 'map';
  readonly space: string | null;
  readonly context: ParseContext;
}

function parseCollection(json: JsonObject, { type, space, context }: CollectionContext): AvroSchema {
  const keyword = type === 'array' ? 'items' : 'values';
  if (!json.has(keyword)) throw new InvalidSchemaError(`${type === 'array' ? 'an array' : 'a map'} has no "${keyword}"`);
  const element = parseType(json.get(keyword), space, context);
  const collection = { type, element, properties: propertiesOf(json, reserved.type) };
  link(element, context, (found) => (collection.element = found));
  return collection;
}

function parseNamed(json: JsonObject, outerSpace: string | null, context: ParseContext): NamedType {
  const type = textOf(json, 'type');
  const text = textOf(json, 'name');
  if (text === null) throw new InvalidSchemaError(`a "${type}" type must have a name`);
  const name = toName(text, textOf(json, 'namespace') ?? outerSpace);
  checkName(name.simple, context.names);
  checkSpace(name, context.names);
  if (isPrimitiveName(name.full))
    throw new InvalidSchemaError(`a type cannot be named "${name.full}", which is a built-in Avro type`);
  // Avoid a leading spread in these literals. V8 would give each object its own hidden class, which is slow to create and to
  // access.
  const doc = textOf(json, 'doc');
  if (type === 'enum') {
    const symbols = parseSymbols(json, name, context);
    return {
      name,
      doc,
      type,
      ...symbols,
      properties: propertiesOf(json, reserved.enum),
      aliases: typeAliases(json, name, context),
    };
  }
  const rest = () => ({ properties: propertiesOf(json, reserved.type), aliases: typeAliases(json, name, context) });
  if (type === 'fixed') return { name, doc, type, size: parseSize(json, name), ...rest() };
  const fields = parseFields(json, name, context);
  const fieldsByName = new Map(fields.map((field) => [field.name, field]));
  return { name, doc, type: 'record', isError: type === 'error', fields, fieldsByName, ...rest() };
}

function parseSymbols(json: JsonObject, name: Name, { names }: ParseContext): Pick<EnumParts, 'symbols' | 'defaultSymbol'> {
  const list = json.get('symbols');
  if (!isArray(list)) throw new InvalidSchemaError(`the enum ${excerpt(name.full)} has no list of symbols`);
  const symbols = new Set<string>();
  for (const symbol of list) {
    const text = checkName(typeof symbol === 'string' ? symbol : '', names);
    if (symbols.has(text)) throw new InvalidSchemaError(`the enum ${excerpt(name.full)} has the symbol ${excerpt(text)} twice`);
    symbols.add(text);
  }
  const defaultSymbol = textOf(json, 'default');
  if (defaultSymbol !== null && !symbols.has(defaultSymbol)) {
    throw new InvalidSchemaError(`the default ${excerpt(defaultSymbol)} is not a symbol of the enum ${excerpt(name.full)}`);
  }
  return { symbols: [...symbols], defaultSymbol };
}

type EnumParts = Extract<NamedType, { type: 'enum' }>;

function parseSize(json: JsonObject, name: Name): number {
  const size = json.get('size');
  if (typeof size === 'bigint' && size >= 0n && size <= maxSize) return Number(size);
  throw new InvalidSchemaError(`the size of ${excerpt(name.full)} is not a whole number from 0 to ${maxSize}`);
}

function parseFields(json: JsonObject, record: Name, context: ParseContext): Field[] {
  const list = json.get('fields');
  if (!isArray(list)) throw new InvalidSchemaError(`the record ${excerpt(record.full)} has no list of fields`);
  const names = new Set<string>();
  return list.map((item) => {
    const name = isObject(item) ? textOf(item, 'name') : null;
    if (!isObject(item) || name === null) throw new InvalidSchemaError(`a field of ${excerpt(record.full)} has no name`);
    checkName(name, context.names);
    if (names.has(name)) throw new InvalidSchemaError(`the record ${excerpt(record.full)} has the field ${excerpt(name)} twice`);
    names.add(name);
    if (!item.has('type')) throw new InvalidSchemaError(`the field ${excerpt(name)} of ${excerpt(record.full)} has no type`);
    return parseField(item, { name, record, context });
  });
}

interface FieldContext {
  readonly name: string;
  readonly record: Name;
  readonly context: ParseContext;
}

function parseField(json: JsonObject, { name, record, context }: FieldContext): Field {
  const schema = parseType(json.get('type'), record.space, context);
  const field: Field = {
    name,
    schema,
    doc: textOf(json, 'doc'),
    defaultValue: defaultOf(json, schema),
    order: orderOf(json, name),
    aliases: aliasesOf(json),
    properties: propertiesOf(json, reserved.field),
  };
  if (context.checksDefaults && field.defaultValue !== undefined) {
    // Forward references are not resolved yet, so `resolve` validates the default again.
    const isValid = isValidDefault(schema, field.defaultValue, { budget: context.budget, typeOf: () => null });
    if (!isValid) throw new InvalidSchemaError(`the default of ${excerpt(`${record.full}.${name}`)} does not match its type`);
  }
  link(schema, context, (type) => (field.schema = type));
  return field;
}

/** Returns a field's default. Float and double defaults may be strings, because JSON cannot represent values such as NaN. */
function defaultOf(json: JsonObject, { type }: AvroSchema): Json | undefined {
  const value = json.get('default');
  if ((type !== 'float' && type !== 'double') || typeof value !== 'string') return value;
  const number = value.trim().replace(/(?<=[\d.])[dDfF]$/, '');
  if (/^[+-]?(NaN|Infinity|(\d+(?:\.\d*)?|\.\d+)([eE][+-]?\d+)?)$/.test(number))
    return Number(number.replace(/^[+-](?=NaN)/, ''));
  throw new InvalidSchemaError(`the default ${excerpt(value)} is not a number`);
}

function orderOf(json: JsonObject, field: string): Field['order'] {
  if (!json.has('order')) return 'ascending';
  const order = textOf(json, 'order')?.toLowerCase();
  if (order === 'ascending' || order === 'descending' || order === 'ignore') return order;
  throw new InvalidSchemaError(`the order of the field ${excerpt(field)} is not "ascending", "descending" or "ignore"`);
}

function typeAliases(json: JsonObject, { space }: Name, { names }: ParseContext): Name[] {
  const byName = new Map<string, Name>();
  for (const text of aliasesOf(json)) {
    const alias = toName(text, space);
    if (names.isStrict) checkName(alias.simple, names);
    byName.set(alias.full, alias);
  }
  return [...byName.values()];
}

function aliasesOf(json: JsonObject): string[] {
  const aliases = json.get('aliases');
  if (aliases === undefined) return [];
  if (isArray(aliases) && aliases.every((alias) => typeof alias === 'string')) return [...new Set(aliases)];
  throw new InvalidSchemaError('aliases must be an array of names');
}

function propertiesOf(json: JsonObject, without: ReadonlySet<string>): JsonObject {
  let kept: Map<string, Json> | null = null;
  for (const [name, value] of json) if (!without.has(name)) (kept ??= new Map()).set(name, value);
  return kept ?? none;
}

function textOf(json: JsonObject, property: string): string | null {
  const value = json.get(property);
  return typeof value === 'string' ? value : null;
}

function link(schema: AvroSchema, { links }: ParseContext, put: Link['put']): void {
  if (schema.type === 'reference') links.push({ reference: schema, put });
}
