/**
 * The kinds of difference between two JSON schemas, and whether the new schema can still read old data after each. The names
 * and rules are those of Confluent's `SchemaDiff`, so both registries accept the same schemas. The other modules find
 * differences, and only this table classifies them.
 */
import { maxQuotedLength, shortened } from '../shortened.ts';

const maxStepLength = 200;

/** Compatible differences map to `null`. Incompatible ones map to the user-facing message that follows the path. */
export const differenceKinds = {
  ID_CHANGED: null,
  TITLE_CHANGED: null,
  DESCRIPTION_CHANGED: null,
  DEFAULT_CHANGED: null,
  SCHEMA_ADDED: 'has a schema now, and had none',
  SCHEMA_REMOVED: null,
  TYPE_EXTENDED: null,
  TYPE_NARROWED: 'takes whole numbers only',
  TYPE_CHANGED: 'has another type',

  ...bound('MAX_LENGTH', 'upper'),
  ...bound('MIN_LENGTH', 'lower'),
  PATTERN_ADDED: 'is new: older values may not match it',
  PATTERN_REMOVED: null,
  PATTERN_CHANGED: 'is another pattern',

  ...bound('MAXIMUM', 'upper'),
  ...bound('MINIMUM', 'lower'),
  ...bound('EXCLUSIVE_MAXIMUM', 'upper'),
  ...bound('EXCLUSIVE_MINIMUM', 'lower'),
  MULTIPLE_OF_ADDED: 'is new: older values may be no multiples',
  MULTIPLE_OF_REMOVED: null,
  MULTIPLE_OF_EXPANDED: 'is a multiple of what it was',
  MULTIPLE_OF_REDUCED: null,
  MULTIPLE_OF_CHANGED: 'is another number',

  REQUIRED_ATTRIBUTE_ADDED: 'is required now, and has no default',
  REQUIRED_ATTRIBUTE_WITH_DEFAULT_ADDED: null,
  REQUIRED_ATTRIBUTE_REMOVED: null,
  ...bound('MAX_PROPERTIES', 'upper'),
  ...bound('MIN_PROPERTIES', 'lower'),
  ADDITIONAL_PROPERTIES_ADDED: null,
  ADDITIONAL_PROPERTIES_REMOVED: 'forbids properties that were allowed',
  ADDITIONAL_PROPERTIES_EXTENDED: null,
  ADDITIONAL_PROPERTIES_NARROWED: 'restricts properties that were free',
  UNEVALUATED_PROPERTIES_ADDED: null,
  UNEVALUATED_PROPERTIES_REMOVED: 'forbids properties that were allowed',
  UNEVALUATED_PROPERTIES_EXTENDED: null,
  UNEVALUATED_PROPERTIES_NARROWED: 'restricts properties that were free',
  DEPENDENCY_ARRAY_ADDED: 'is new: older values may lack what it requires',
  DEPENDENCY_ARRAY_REMOVED: null,
  DEPENDENCY_ARRAY_EXTENDED: 'requires more properties',
  DEPENDENCY_ARRAY_NARROWED: null,
  DEPENDENCY_ARRAY_CHANGED: 'requires other properties',
  DEPENDENCY_SCHEMA_ADDED: 'is new: older values may not match it',
  DEPENDENCY_SCHEMA_REMOVED: null,

  REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL: 'is new, and required without a default',
  REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL:
    'is new where any property was allowed: older values may have it with another type',
  OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL:
    'is new where any property was allowed: older values may have it with another type',
  PROPERTY_WITH_EMPTY_SCHEMA_ADDED_TO_OPEN_CONTENT_MODEL: null,
  REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL: 'is new, and required without a default',
  REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_UNOPEN_CONTENT_MODEL: null,
  OPTIONAL_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL: null,
  PROPERTY_REMOVED_FROM_OPEN_CONTENT_MODEL: null,
  PROPERTY_WITH_FALSE_REMOVED_FROM_CLOSED_CONTENT_MODEL: null,
  PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL: 'is gone, and no other property is allowed',
  PROPERTY_REMOVED_IS_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: null,
  PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: 'is gone, and does not match what other properties must be',
  PROPERTY_ADDED_IS_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: null,
  PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: 'is new, and does not take what other properties could be',

  ...bound('MAX_ITEMS', 'upper'),
  ...bound('MIN_ITEMS', 'lower'),
  ...bound('MAX_CONTAINS', 'upper'),
  ...bound('MIN_CONTAINS', 'lower'),
  UNIQUE_ITEMS_ADDED: 'forbids items that are equal',
  UNIQUE_ITEMS_REMOVED: null,
  ADDITIONAL_ITEMS_ADDED: null,
  ADDITIONAL_ITEMS_REMOVED: 'forbids items that were allowed',
  ADDITIONAL_ITEMS_EXTENDED: null,
  ADDITIONAL_ITEMS_NARROWED: 'restricts items that were free',
  UNEVALUATED_ITEMS_ADDED: null,
  UNEVALUATED_ITEMS_REMOVED: 'forbids items that were allowed',
  UNEVALUATED_ITEMS_EXTENDED: null,
  UNEVALUATED_ITEMS_NARROWED: 'restricts items that were free',
  ITEM_ADDED_TO_OPEN_CONTENT_MODEL: 'is new where any item was allowed: older values may have one of another type',
  ITEM_WITH_EMPTY_SCHEMA_ADDED_TO_OPEN_CONTENT_MODEL: null,
  ITEM_ADDED_TO_CLOSED_CONTENT_MODEL: null,
  ITEM_REMOVED_FROM_OPEN_CONTENT_MODEL: null,
  ITEM_WITH_FALSE_REMOVED_FROM_CLOSED_CONTENT_MODEL: null,
  ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL: 'is gone, and no other item is allowed',
  ITEM_REMOVED_IS_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: null,
  ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: 'is gone, and does not match what other items must be',
  ITEM_ADDED_IS_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: null,
  ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: 'is new, and does not take what other items could be',

  ENUM_ARRAY_EXTENDED: null,
  ENUM_ARRAY_NARROWED: 'lacks values that were allowed',
  ENUM_ARRAY_CHANGED: 'allows other values',

  COMBINED_TYPE_EXTENDED: null,
  COMBINED_TYPE_CHANGED: 'combines its schemas in another way',
  PRODUCT_TYPE_EXTENDED: 'must match more schemas at once',
  PRODUCT_TYPE_NARROWED: null,
  SUM_TYPE_EXTENDED: null,
  SUM_TYPE_NARROWED: 'has fewer schemas to choose from',
  COMBINED_TYPE_SUBSCHEMAS_CHANGED: 'combines schemas that do not take what the older ones took',
  NOT_TYPE_EXTENDED: 'forbids more than before',
  NOT_TYPE_NARROWED: null,
} satisfies Readonly<Record<string, string | null>>;

export type DifferenceKind = keyof typeof differenceKinds;

export interface Difference {
  readonly kind: DifferenceKind;
  /** The location of the difference, as keywords and names joined by `/`. Empty for the root schema. */
  readonly path: string;
  /** Whether the outer steps of the path were left out, because it is too long. */
  readonly isTruncated?: boolean;
}

export function isAllowed({ kind }: Difference): boolean {
  return differenceKinds[kind] === null;
}

export function describeDifference({ kind, path, isTruncated = false }: Difference): string {
  return `#/${isTruncated ? '…/' : ''}${shortened(path)} ${differenceKinds[kind] ?? 'differs'} (${kind})`;
}

/** Prefixes each difference's path with `path`. Recursive schemas can repeat a long name hundreds of times in a path. */
export function below(path: string, differences: readonly Difference[]): readonly Difference[] {
  if (differences.length === 0) return differences;
  const step = shortened(path, maxStepLength);
  return differences.map((found) => {
    if (found.isTruncated === true) return found;
    if (step.length + found.path.length >= maxQuotedLength) return { ...found, isTruncated: true };
    return { kind: found.kind, path: found.path === '' ? step : `${step}/${found.path}` };
  });
}

type BoundKind<K extends string> = `${K}_${'ADDED' | 'REMOVED' | 'INCREASED' | 'DECREASED'}`;

/** Builds the four difference kinds of a limit. Only removing or relaxing the limit is compatible. */
function bound<K extends string>(kind: K, side: 'upper' | 'lower'): Record<BoundKind<K>, string | null> {
  const narrower = `is ${side === 'upper' ? 'lower' : 'higher'} than before`;
  const kinds: Record<string, string | null> = {
    [`${kind}_ADDED`]: 'is a new limit',
    [`${kind}_REMOVED`]: null,
    [`${kind}_INCREASED`]: side === 'upper' ? null : narrower,
    [`${kind}_DECREASED`]: side === 'upper' ? narrower : null,
  };
  return kinds;
}
