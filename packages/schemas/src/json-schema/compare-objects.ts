/**
 * Finds the differences between two object schemas: in their properties, required properties, dependencies and additional
 * properties.
 */
import { compareBound } from './compare-values.ts';
import type { Compare, Pair } from './comparison.ts';
import { compareAdditional, compareRemoved, compareUnevaluated, compareWithRule, isOpen, ruleFor } from './content-models.ts';
import { below, type Difference } from './differences.ts';
import type { ObjectSchema, Schema } from './model.ts';

export function compareObjects(pair: Pair<ObjectSchema>, compare: Compare): readonly Difference[] {
  const { original, update } = pair;
  const additional = { original: original.additional, update: update.additional };
  const unevaluated = { original: original.unevaluated, update: update.unevaluated };
  return [
    ...below('required', compareRequired(pair)),
    ...below('properties', compareProperties(pair, compare)),
    ...below('dependencies', [...compareRequiredWith(pair), ...compareSchemaWith(pair, compare)]),
    ...below('additionalProperties', compareAdditional('PROPERTIES', additional, compare)),
    ...below('unevaluatedProperties', compareUnevaluated('PROPERTIES', unevaluated, compare)),
    ...compareBound('MAX_PROPERTIES', 'maxProperties', pair),
    ...compareBound('MIN_PROPERTIES', 'minProperties', pair),
  ];
}

/** Compares `required` for the properties in both schemas. The others are handled as added or removed properties. */
function compareRequired({ original, update }: Pair<ObjectSchema>): readonly Difference[] {
  const both = [...update.properties].filter(([name]) => original.properties.has(name));
  return both.flatMap(([name, schema]): Difference[] => {
    const [was, is] = [original.required.has(name), update.required.has(name)];
    if (was === is) return [];
    if (was) return [{ kind: 'REQUIRED_ATTRIBUTE_REMOVED', path: name }];
    return [{ kind: hasDefault(schema) ? 'REQUIRED_ATTRIBUTE_WITH_DEFAULT_ADDED' : 'REQUIRED_ATTRIBUTE_ADDED', path: name }];
  });
}

function compareProperties(pair: Pair<ObjectSchema>, compare: Compare): readonly Difference[] {
  const { original, update } = pair;
  const removed = [...original.properties].flatMap(([name, old]) => {
    const schema = update.properties.get(name);
    return below(
      name,
      schema === undefined ? compareRemoved('PROPERTY', old, { schema: update, name, compare }) : compare(old, schema),
    );
  });
  const added = [...update.properties].filter(([name]) => !original.properties.has(name));
  return [...removed, ...added.flatMap(([name, schema]) => below(name, compareAdded({ pair, name, schema }, compare)))];
}

interface Added {
  readonly pair: Pair<ObjectSchema>;
  readonly name: string;
  readonly schema: Schema;
}

/** Classifies an added property. Under an open content model, old data may already contain it with a different type. */
function compareAdded({ pair, name, schema }: Added, compare: Compare): readonly Difference[] {
  const isRequired = pair.update.required.has(name);
  const how = isRequired ? (hasDefault(schema) ? 'REQUIRED_PROPERTY_WITH_DEFAULT' : 'REQUIRED_PROPERTY') : 'OPTIONAL_PROPERTY';
  if (isOpen(pair.original)) {
    if (schema.kind === 'any') return [{ kind: 'PROPERTY_WITH_EMPTY_SCHEMA_ADDED_TO_OPEN_CONTENT_MODEL', path: '' }];
    return [{ kind: `${how}_ADDED_TO_OPEN_CONTENT_MODEL`, path: '' }];
  }
  const rule = ruleFor({ schema: pair.original, name, compare });
  const covered = rule === undefined ? [] : compareWithRule('PROPERTY', 'ADDED', compare(rule, schema));
  return [...covered, { kind: `${how}_ADDED_TO_UNOPEN_CONTENT_MODEL`, path: '' }];
}

function hasDefault({ annotations }: Schema): boolean {
  return annotations.default !== undefined;
}

function compareRequiredWith({ original, update }: Pair<ObjectSchema>): readonly Difference[] {
  return namesOfBoth(original.requiredWith, update.requiredWith).flatMap((path): Difference[] => {
    const [old, now] = [original.requiredWith.get(path), update.requiredWith.get(path)];
    if (now === undefined) return [{ kind: 'DEPENDENCY_ARRAY_REMOVED', path }];
    if (old === undefined) return [{ kind: 'DEPENDENCY_ARRAY_ADDED', path }];
    const [keepsAll, addsNone] = [old.isSubsetOf(now), now.isSubsetOf(old)];
    if (keepsAll && addsNone) return [];
    return [{ kind: `DEPENDENCY_ARRAY_${keepsAll ? 'EXTENDED' : addsNone ? 'NARROWED' : 'CHANGED'}`, path }];
  });
}

function compareSchemaWith({ original, update }: Pair<ObjectSchema>, compare: Compare): readonly Difference[] {
  return namesOfBoth(original.schemaWith, update.schemaWith).flatMap((path): readonly Difference[] => {
    const [old, now] = [original.schemaWith.get(path), update.schemaWith.get(path)];
    if (now === undefined) return [{ kind: 'DEPENDENCY_SCHEMA_REMOVED', path }];
    if (old === undefined) return [{ kind: 'DEPENDENCY_SCHEMA_ADDED', path }];
    return below(path, compare(old, now));
  });
}

function namesOfBoth(original: ReadonlyMap<string, unknown>, update: ReadonlyMap<string, unknown>): readonly string[] {
  return [...new Set([...original.keys(), ...update.keys()])];
}
