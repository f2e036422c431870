/**
 * Resolves a message schema for one version: which fields are positional, tagged, absent or nullable.
 *
 * The compiler and the interpreter share this module, so that the rules for versions, defaults and minimum sizes exist only
 * once.
 */
import { assert } from '@jackdaw/base';
import type { DefaultValue, Field, MessageSchema, ScalarKind, Shape, StructShape, VersionRange } from './schema.ts';
import { latest } from './schema.ts';
import { zeroUuid } from './uuid.ts';

/** A version of a message, and whether it uses compact lengths and tagged sections. */
export interface WireVersion {
  readonly version: number;
  readonly flexible: boolean;
}

export interface PlannedField {
  readonly name: string;
  readonly shape: Shape;
  readonly nullable: boolean;
  /** The field's tag, or null for a positional field. */
  readonly tag: number | null;
  readonly defaultValue: DefaultValue | undefined;
  /** Whether a draft may omit the field. */
  readonly optional: boolean;
}

export interface StructPlan {
  /** All fields in schema order. Decoded bodies use this key order, so that all versions have the same object shape. */
  readonly all: readonly PlannedField[];
  /** The positional (untagged) fields, in wire order. */
  readonly inPlace: readonly PlannedField[];
  /** The tagged fields, in ascending tag order. */
  readonly tagged: readonly PlannedField[];
}

export function wireVersion(schema: MessageSchema, version: number): WireVersion {
  return { version, flexible: schema.flexibleFrom !== null && version >= schema.flexibleFrom };
}

export function planStruct(shape: StructShape, { version, flexible }: WireVersion): StructPlan {
  const all: PlannedField[] = [];
  const inPlace: PlannedField[] = [];
  const tagged: PlannedField[] = [];
  for (const [name, field] of shape.fields) {
    const planned = planField(name, field, version);
    all.push(planned);
    if (!isWithin(field.versions, version)) continue;
    if (field.tag === null) inPlace.push(planned);
    else if (flexible) tagged.push(planned);
  }
  tagged.sort((a, b) => (a.tag ?? 0) - (b.tag ?? 0));
  return { all, inPlace, tagged };
}

function planField(name: string, field: Field, version: number): PlannedField {
  const nullable = field.nullableVersions !== null && isWithin(field.nullableVersions, version);
  assert(!(nullable && fixedBytes(field.shape) !== null), `${name}: a scalar cannot be null`);
  const everywhere = field.versions[0] === 0 && field.versions[1] === latest;
  const optional = !everywhere || field.tag !== null || field.defaultValue !== undefined;
  return { name, shape: field.shape, nullable, tag: field.tag, defaultValue: field.defaultValue, optional };
}

/**
 * Whether a request handler might use the field's value as a map key. That is assumed of every int32 except sizes and durations.
 */
export function isIdentifier({ name, shape }: Pick<PlannedField, 'name' | 'shape'>): boolean {
  return shape.kind === 'int32' && !/(Bytes|Ms)$/.test(name);
}

function isWithin([first, last]: VersionRange, version: number): boolean {
  return version >= first && version <= last;
}

const scalarBytes: Readonly<Record<ScalarKind, number>> = {
  int8: 1,
  int16: 2,
  int32: 4,
  int64: 8,
  uint16: 2,
  uint32: 4,
  float64: 8,
  boolean: 1,
  uuid: 16,
};

/** Returns a scalar's encoded size, or null for a variable-size shape. */
export function fixedBytes(shape: Shape): number | null {
  return shape.kind in scalarBytes ? scalarBytes[shape.kind as ScalarKind] : null;
}

/** Returns the minimum encoded size of a value. It is at least 1, so that the remaining bytes always bound an array's length. */
export function minimalBytes(shape: Shape, wire: WireVersion): number {
  switch (shape.kind) {
    case 'string':
      return wire.flexible ? 1 : 2;
    case 'bytes':
    case 'records':
    case 'array':
      return wire.flexible ? 1 : 4;
    case 'struct': {
      let sum = wire.flexible ? 1 : 0;
      for (const field of planStruct(shape, wire).inPlace) {
        sum += field.nullable && field.shape.kind === 'struct' ? 1 : minimalBytes(field.shape, wire);
      }
      return Math.max(sum, 1);
    }
    default:
      return scalarBytes[shape.kind];
  }
}

const noBytes = new Uint8Array(0);

/** Creates a field's default value as it appears in a decoded body. */
export function defaultOf({ shape, defaultValue }: Pick<Field, 'shape' | 'defaultValue'>): unknown {
  if (defaultValue !== undefined) return defaultValue;
  switch (shape.kind) {
    case 'array':
      return [];
    case 'bytes':
      return noBytes;
    case 'records':
      return null;
    case 'string':
      return '';
    case 'boolean':
      return false;
    case 'uuid':
      return zeroUuid;
    case 'struct':
      return Object.fromEntries(shape.fields.map(([name, field]) => [name, defaultOf(field)]));
    default:
      return 0;
  }
}
