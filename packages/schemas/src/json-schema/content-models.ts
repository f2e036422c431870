/**
 * Content models describe how an object or array treats undeclared properties or items. An open model allows any, a closed one
 * allows none, and a partially open one requires them to match a schema. The model determines what a new version may add or
 * remove.
 */
import { matchesPattern } from '../data/json-schema-patterns.ts';
import type { Compare, Pair } from './comparison.ts';
import { isAllowed, type Difference } from './differences.ts';
import type { ArraySchema, ObjectSchema, Rest, Schema } from './model.ts';

type PluralKind = 'PROPERTIES' | 'ITEMS';
type SingularKind = 'PROPERTY' | 'ITEM';

export function isOpen(schema: ObjectSchema | ArraySchema): boolean {
  if (schema.additional !== undefined) return false;
  if (schema.kind === 'object' && schema.patternProperties.size > 0) return false;
  return schema.unevaluated === undefined || schema.unevaluated.kind === 'any';
}

/** Returns the schema that an undeclared property or item must match, or undefined if there is none. */
export function ruleFor({ schema, name, compare }: Missing): Schema | undefined {
  if (schema.kind === 'object') {
    for (const [pattern, rule] of schema.patternProperties) if (matchesPattern(pattern, name, compare.spend)) return rule;
  }
  if (schema.additional !== undefined) return schema.additional.kind === 'none' ? undefined : schema.additional;
  return schema.unevaluated?.kind === 'none' || schema.unevaluated?.kind === 'any' ? undefined : schema.unevaluated;
}

export function compareAdditional(kind: PluralKind, { original, update }: Pair<Rest>, compare: Compare): readonly Difference[] {
  const wasClosed = original?.kind === 'none';
  if (wasClosed !== (update?.kind === 'none'))
    return [{ kind: `ADDITIONAL_${kind}_${wasClosed ? 'ADDED' : 'REMOVED'}`, path: '' }];
  if (original === undefined && update !== undefined) return [{ kind: `ADDITIONAL_${kind}_NARROWED`, path: '' }];
  if (original !== undefined && update === undefined) return [{ kind: `ADDITIONAL_${kind}_EXTENDED`, path: '' }];
  return compare(original, update);
}

export function compareUnevaluated(kind: PluralKind, { original, update }: Pair<Rest>, compare: Compare): readonly Difference[] {
  if (original === undefined && update === undefined) return [];
  const wasClosed = original?.kind === 'none';
  if (wasClosed !== (update?.kind === 'none'))
    return [{ kind: `UNEVALUATED_${kind}_${wasClosed ? 'ADDED' : 'REMOVED'}`, path: '' }];
  const [wasFree, isFree] = [original?.kind === 'any', update?.kind === 'any'];
  if (original === undefined || (wasFree && update !== undefined && !isFree))
    return [{ kind: `UNEVALUATED_${kind}_NARROWED`, path: '' }];
  if (update === undefined || (isFree && !wasFree)) return [{ kind: `UNEVALUATED_${kind}_EXTENDED`, path: '' }];
  return compare(original, update);
}

/** Classifies an added or removed property or item by whether the other schema's partially open content model covers it. */
export function compareWithRule(
  kind: SingularKind,
  change: 'ADDED' | 'REMOVED',
  found: readonly Difference[],
): readonly Difference[] {
  const covered = found.every(isAllowed) ? 'IS' : 'NOT';
  return [...found, { kind: `${kind}_${change}_${covered}_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL`, path: '' }];
}

export function compareRemoved(kind: SingularKind, old: Schema, missing: Missing): readonly Difference[] {
  if (isOpen(missing.schema)) return [{ kind: `${kind}_REMOVED_FROM_OPEN_CONTENT_MODEL`, path: '' }];
  const rule = ruleFor(missing);
  if (rule !== undefined) return compareWithRule(kind, 'REMOVED', missing.compare(old, rule));
  if (old.kind === 'none') return [{ kind: `${kind}_WITH_FALSE_REMOVED_FROM_CLOSED_CONTENT_MODEL`, path: '' }];
  return [{ kind: `${kind}_REMOVED_FROM_CLOSED_CONTENT_MODEL`, path: '' }];
}

/** A property or item that `schema` does not declare. */
export interface Missing {
  readonly schema: ObjectSchema | ArraySchema;
  readonly name: string;
  readonly compare: Compare;
}
