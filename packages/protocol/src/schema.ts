/**
 * The DSL for declaring Kafka messages: one schema per message, covering all of its versions.
 *
 * A schema is plain data. `compile.ts` generates code from it, `interpret.ts` interprets it, and the `Body` and `Draft` types
 * are inferred from it, so each message is defined only once. Key order is wire order, and keys are Kafka's JSON field names
 * with a lower-case first letter. Version ranges are inclusive, and need not extend below the message's oldest supported
 * version.
 */

export type ScalarKind = 'int8' | 'int16' | 'int32' | 'int64' | 'uint16' | 'uint32' | 'float64' | 'boolean' | 'uuid';

/** A value's wire type, independent of versions and nullability. */
export type Shape =
  | { readonly kind: ScalarKind }
  | { readonly kind: 'string' | 'bytes' | 'records' }
  | { readonly kind: 'array'; readonly element: Shape }
  | StructShape;

export interface StructShape {
  readonly kind: 'struct';
  /** The fields in wire order. The position of tagged fields in this list does not matter. */
  readonly fields: readonly (readonly [name: string, field: Field])[];
}

export type VersionRange = readonly [first: number, last: number];
export type DefaultValue = number | string | boolean | null;

/**
 * The key of a phantom property that carries the inferred types. At run time, its presence distinguishes a field from a
 * `Fields` object.
 */
export const fieldTypes: unique symbol = Symbol('field types');

/**
 * A field definition. `B` is its type in a decoded body, `D` its type in a draft to encode, and `Optional` whether a draft may
 * omit it. All three exist only at compile time.
 */
export interface Field<B = unknown, D = unknown, Optional extends boolean = boolean> {
  readonly [fieldTypes]: { readonly body: B; readonly draft: D; readonly optional: Optional } | null;
  readonly shape: Shape;
  /** The message versions that include the field. Other versions decode it as its default. */
  readonly versions: VersionRange;
  /** The versions in which the field may be null, or `null` if it never may. */
  readonly nullableVersions: VersionRange | null;
  /** The tag of a tagged field (KIP-482), which is written only if it differs from its default. */
  readonly tag: number | null;
  /** `undefined` selects the shape's implicit default: 0, '', false, an empty array, or a struct of defaults. */
  readonly defaultValue: DefaultValue | undefined;
}

/** A struct's fields by name, in wire order. */
export interface Fields {
  readonly [name: string]: Field;
}

/** The upper bound of an open-ended version range. */
export const latest = 0x7fff;
const always: VersionRange = [0, latest];

function plain<B, D = B>(shape: Shape): Field<B, D, false> {
  return { [fieldTypes]: null, shape, versions: always, nullableVersions: null, tag: null, defaultValue: undefined };
}

export const int8 = plain<number>({ kind: 'int8' });
export const int16 = plain<number>({ kind: 'int16' });
export const int32 = plain<number>({ kind: 'int32' });
/** Decoded as a number, which is rounded beyond ±2^53. Java's Long.MAX_VALUE decodes to 2^63 and is encoded back exactly. */
export const int64 = plain<number>({ kind: 'int64' });
export const uint16 = plain<number>({ kind: 'uint16' });
export const uint32 = plain<number>({ kind: 'uint32' });
export const float64 = plain<number>({ kind: 'float64' });
export const boolean = plain<boolean>({ kind: 'boolean' });
export const string = plain<string>({ kind: 'string' });
/** Decoded as a view into the frame, without copying. */
export const bytes = plain<Uint8Array>({ kind: 'bytes' });
/** Record batches, decoded without copying. A draft may supply several chunks, which are concatenated. */
export const records = plain<Uint8Array, Uint8Array | readonly Uint8Array[]>({ kind: 'records' });
/** A 128-bit id, decoded to Kafka's 22-character text form (see `uuid.ts`). */
export const uuid = plain<string>({ kind: 'uuid' });

/** The decoded value of Java's Long.MAX_VALUE, which Kafka uses for "no limit" and "unknown". */
export const int64Max = 2 ** 63;
export const int32Max = 0x7fff_ffff;

/** Declares a nested struct. */
export function struct<const F extends Fields>(fields: F): Field<BodyOf<F>, DraftOf<F>, false> {
  return plain(structShape(fields));
}

/** Declares an array of scalars, strings, or structs given as an object literal. */
export function array<const E extends Field | Fields>(
  element: E,
): Field<BodyOfElement<E>[], readonly DraftOfElement<E>[], false> {
  return plain({ kind: 'array', element: isField(element) ? element.shape : struct(element).shape });
}

function isField(element: Field | Fields): element is Field {
  return fieldTypes in element;
}

/** Makes a field nullable in the versions from `first` to `last`, by default all of them. */
export function nullable<B, D, O extends boolean>(field: Field<B, D, O>, first = 0, last = latest): Field<B | null, D | null, O> {
  return { ...field, [fieldTypes]: null, nullableVersions: [first, last] };
}

/** Gives a field a default value, so that a draft may omit it. */
export function withDefault<B, D>(field: Field<B, D>, defaultValue: DefaultValue): Field<B, D, true> {
  return { ...field, [fieldTypes]: null, defaultValue };
}

/** Restricts a field to version `first` and later. Without an explicit default, the shape's implicit default applies. */
export function since<B, D>(first: number, field: Field<B, D>, defaultValue?: DefaultValue): Field<B, D, true> {
  return between([first, latest], field, defaultValue);
}

/** Restricts a field to versions up to and including `last`. */
export function until<B, D>(last: number, field: Field<B, D>, defaultValue?: DefaultValue): Field<B, D, true> {
  return between([0, last], field, defaultValue);
}

/** Restricts a field to an inclusive version range. */
export function between<B, D>(versions: VersionRange, field: Field<B, D>, defaultValue?: DefaultValue): Field<B, D, true> {
  return { ...field, [fieldTypes]: null, versions, defaultValue: defaultValue === undefined ? field.defaultValue : defaultValue };
}

/** Makes a field a tagged field, as in `tagged(0, since(12, nullable(string), null))`. */
export function tagged<B, D>(tag: number, field: Field<B, D>): Field<B, D, true> {
  return { ...field, [fieldTypes]: null, tag };
}

/**
 * The first tag of Jackdaw's custom fields. They are used between brokers, in requests from Jackdaw's client, and in responses
 * to a client that opted in with such a field. Other clients never receive them, and Kafka brokers ignore them.
 */
export const ownTag = 10_000;

/** A message's name, key and versions. */
export interface MessageInfo {
  /** Kafka's name for the message, such as FetchRequest. It also identifies the generated code in profiles and stack traces. */
  readonly name: string;
  /** The API key of a request or response, or the type number of a record. Null if there is neither. */
  readonly key: number | null;
  readonly versions: VersionRange;
  /** The first flexible version (compact lengths and tagged fields), or null if there is none. */
  readonly flexibleFrom: number | null;
}

/** The schema of one message. */
export interface MessageSchema<B = unknown, D = unknown> extends MessageInfo {
  readonly [fieldTypes]: { readonly body: B; readonly draft: D } | null;
  readonly shape: StructShape;
}

/** Declares a message: `message({ name: 'FetchRequest', key: 1, versions: [4, 18], flexibleFrom: 12 }, { … })`. */
export function message<const F extends Fields>(info: MessageInfo, fields: F): MessageSchema<BodyOf<F>, DraftOf<F>> {
  return { ...info, [fieldTypes]: null, shape: structShape(fields) };
}

/** Throws if two fields have the same tag, because messages with either of them could not be decoded. */
function structShape(fields: Fields): StructShape {
  const tags = Object.values(fields).flatMap(({ tag }) => tag ?? []);
  if (new Set(tags).size < tags.length)
    throw new Error(`two of these fields have the same tag: ${Object.keys(fields).join(', ')}`);
  return { kind: 'struct', fields: Object.entries(fields) };
}

/** The decoded form of a message, in which every field is present regardless of the version. */
export type Body<S> = S extends MessageSchema<infer B, unknown> ? B : never;
/** The input for encoding a message. Fields that have a default, or that exist only in some versions, may be omitted. */
export type Draft<S> = S extends MessageSchema<unknown, infer D> ? D : never;

type BodyOf<F extends Fields> = { -readonly [K in keyof F]: F[K] extends Field<infer B> ? B : never };
type DraftOf<F extends Fields> = {
  readonly [K in Exclude<keyof F, OptionalKeys<F>>]: F[K] extends Field<unknown, infer D> ? D : never;
} & {
  readonly [K in OptionalKeys<F>]?: F[K] extends Field<unknown, infer D> ? D | undefined : never;
};
type OptionalKeys<F extends Fields> = {
  [K in keyof F]: F[K] extends Field<unknown, unknown, true> ? K : never;
}[keyof F];
type BodyOfElement<E> = E extends Field<infer B> ? B : E extends Fields ? BodyOf<E> : never;
type DraftOfElement<E> = E extends Field<unknown, infer D> ? D : E extends Fields ? DraftOf<E> : never;
