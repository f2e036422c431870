/**
 * The in-memory form of an Avro schema: a graph in which all references to a named type point to the same object.
 *
 * `parse.ts` builds it from JSON, `resolve.ts` links it, `text.ts` serializes it, and `compatibility.ts` compares two schemas.
 */
import type { Json, JsonObject } from '../json.ts';
import type { Name } from './names.ts';

export type AvroSchema = Primitive | Collection | Union | NamedType | Reference;
export type NamedType = RecordType | EnumType | FixedType;
/** The types that can have custom properties. */
export type Described = Primitive | Collection | NamedType;

export const primitiveTypes = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'] as const;
const primitives: ReadonlySet<string> = new Set(primitiveTypes);
export type PrimitiveType = (typeof primitiveTypes)[number];

export interface Primitive {
  readonly type: PrimitiveType;
  readonly properties: JsonObject;
}

export interface Collection {
  readonly type: 'array' | 'map';
  /** The type of an array's items or a map's values. */
  element: AvroSchema;
  readonly properties: JsonObject;
}

export interface Union {
  readonly type: 'union';
  readonly branches: AvroSchema[];
}

interface Named {
  readonly name: Name;
  readonly doc: string | null;
  readonly aliases: readonly Name[];
  /** Custom properties, including those of a logical type. */
  readonly properties: JsonObject;
}

export interface RecordType extends Named {
  readonly type: 'record';
  readonly isError: boolean;
  readonly fields: readonly Field[];
  readonly fieldsByName: ReadonlyMap<string, Field>;
}

export interface Field {
  readonly name: string;
  schema: AvroSchema;
  readonly doc: string | null;
  /** Undefined if the field has no default. Null is a valid default. */
  readonly defaultValue: Json | undefined;
  readonly order: 'ascending' | 'descending' | 'ignore';
  readonly aliases: readonly string[];
  readonly properties: JsonObject;
}

export interface EnumType extends Named {
  readonly type: 'enum';
  readonly symbols: readonly string[];
  readonly defaultSymbol: string | null;
}

export interface FixedType extends Named {
  readonly type: 'fixed';
  readonly size: number;
}

/** A forward reference to a named type. None remain after `resolve`. */
export interface Reference {
  readonly type: 'reference';
  readonly fullName: string;
}

export function isPrimitiveName(name: string): name is PrimitiveType {
  return primitives.has(name);
}
