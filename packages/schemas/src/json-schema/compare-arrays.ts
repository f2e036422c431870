/**
 * Finds the differences between two array schemas: in the item schema, positional items, additional items and limits.
 */
import { compareBound } from './compare-values.ts';
import type { Compare, Pair } from './comparison.ts';
import { compareAdditional, compareRemoved, compareUnevaluated, compareWithRule, isOpen, ruleFor } from './content-models.ts';
import { below, type Difference } from './differences.ts';
import type { ArraySchema, Schema } from './model.ts';

export function compareArrays(pair: Pair<ArraySchema>, compare: Compare): readonly Difference[] {
  const { original, update } = pair;
  const additional = { original: original.additional, update: update.additional };
  const unevaluated = { original: original.unevaluated, update: update.unevaluated };
  return [
    ...below('items', compare(original.every, update.every)),
    ...compareItems(pair, compare),
    ...below('additionalItems', compareAdditional('ITEMS', additional, compare)),
    ...below('unevaluatedItems', compareUnevaluated('ITEMS', unevaluated, compare)),
    ...compareBound('MAX_ITEMS', 'maxItems', pair),
    ...compareBound('MIN_ITEMS', 'minItems', pair),
    ...compareUnique(pair),
    ...compareBound('MAX_CONTAINS', 'maxContains', pair),
    ...compareBound('MIN_CONTAINS', 'minContains', pair),
  ];
}

function compareUnique({ original, update }: Pair<ArraySchema>): readonly Difference[] {
  if (original.uniqueItems === update.uniqueItems) return [];
  return [{ kind: update.uniqueItems ? 'UNIQUE_ITEMS_ADDED' : 'UNIQUE_ITEMS_REMOVED', path: 'uniqueItems' }];
}

function compareItems({ original, update }: Pair<ArraySchema>, compare: Compare): readonly Difference[] {
  const removed = original.items.flatMap((old, i) => {
    const schema = update.items[i];
    const found =
      schema === undefined ? compareRemoved('ITEM', old, { schema: update, name: String(i), compare }) : compare(old, schema);
    return below(`items/${i}`, found);
  });
  const added = update.items.slice(original.items.length);
  return [
    ...removed,
    ...added.flatMap((schema, i) => below(`items/${original.items.length + i}`, compareAdded(original, schema, compare))),
  ];
}

function compareAdded(original: ArraySchema, schema: Schema, compare: Compare): readonly Difference[] {
  if (isOpen(original)) {
    return [
      {
        kind: schema.kind === 'any' ? 'ITEM_WITH_EMPTY_SCHEMA_ADDED_TO_OPEN_CONTENT_MODEL' : 'ITEM_ADDED_TO_OPEN_CONTENT_MODEL',
        path: '',
      },
    ];
  }
  const rule = ruleFor({ schema: original, name: '', compare });
  return rule === undefined
    ? [{ kind: 'ITEM_ADDED_TO_CLOSED_CONTENT_MODEL', path: '' }]
    : compareWithRule('ITEM', 'ADDED', compare(rule, schema));
}
