/**
 * The kinds of difference between two JSON schemas, and whether the new schema can still read old data after each. The names
 * and rules are those of Confluent's `SchemaDiff`, so both registries accept the same schemas. The other modules find
 * differences, and only this table classifies them.
 */
import type { CompatibilityPolicy } from '../format.ts';
import { maxQuotedLength, shortened } from '../shortened.ts';

const maxStepLength = 200;

/** Compatible differences map to `null`. Incompatible ones map to the user-facing message that follows the path. */
export const differenceKinds = {
  ID_CHANGED: null,
  TITLE_CHANGED: null,
  DESCRIPTION_CHANGED: null,
  DEFAULT_CHANGED: null,
  SCHEMA_ADDED: 'now has a schema, but had none',
  SCHEMA_REMOVED: null,
  TYPE_EXTENDED: null,
  TYPE_NARROWED: 'now accepts only integers',
  TYPE_CHANGED: 'has a different type',

  ...bound('MAX_LENGTH', 'upper'),
  ...bound('MIN_LENGTH', 'lower'),
  PATTERN_ADDED: 'was added: existing values may not match it',
  PATTERN_REMOVED: null,
  PATTERN_CHANGED: 'has a different pattern',

  ...bound('MAXIMUM', 'upper'),
  ...bound('MINIMUM', 'lower'),
  ...bound('EXCLUSIVE_MAXIMUM', 'upper'),
  ...bound('EXCLUSIVE_MINIMUM', 'lower'),
  MULTIPLE_OF_ADDED: 'was added: existing values may not be multiples of it',
  MULTIPLE_OF_REMOVED: null,
  MULTIPLE_OF_EXPANDED: 'was raised to a multiple of its old value',
  MULTIPLE_OF_REDUCED: null,
  MULTIPLE_OF_CHANGED: 'has a different value',

  REQUIRED_ATTRIBUTE_ADDED: 'is now required, and has no default',
  REQUIRED_ATTRIBUTE_WITH_DEFAULT_ADDED: null,
  REQUIRED_ATTRIBUTE_REMOVED: null,
  ...bound('MAX_PROPERTIES', 'upper'),
  ...bound('MIN_PROPERTIES', 'lower'),
  ADDITIONAL_PROPERTIES_ADDED: null,
  ADDITIONAL_PROPERTIES_REMOVED: 'forbids properties that were allowed',
  ADDITIONAL_PROPERTIES_EXTENDED: null,
  ADDITIONAL_PROPERTIES_NARROWED: 'restricts properties that were unrestricted',
  UNEVALUATED_PROPERTIES_ADDED: null,
  UNEVALUATED_PROPERTIES_REMOVED: 'forbids properties that were allowed',
  UNEVALUATED_PROPERTIES_EXTENDED: null,
  UNEVALUATED_PROPERTIES_NARROWED: 'restricts properties that were unrestricted',
  DEPENDENCY_ARRAY_ADDED: 'was added: existing values may lack the properties that it requires',
  DEPENDENCY_ARRAY_REMOVED: null,
  DEPENDENCY_ARRAY_EXTENDED: 'requires more properties',
  DEPENDENCY_ARRAY_NARROWED: null,
  DEPENDENCY_ARRAY_CHANGED: 'requires different properties',
  DEPENDENCY_SCHEMA_ADDED: 'was added: existing values may not match it',
  DEPENDENCY_SCHEMA_REMOVED: null,

  REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL: 'was added as required, without a default',
  REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL:
    'was added to an open content model: existing values may have it with a different type',
  OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL:
    'was added to an open content model: existing values may have it with a different type',
  PROPERTY_WITH_EMPTY_SCHEMA_ADDED_TO_OPEN_CONTENT_MODEL: null,
  REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL: 'was added as required, without a default',
  REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_UNOPEN_CONTENT_MODEL: null,
  OPTIONAL_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL: null,
  PROPERTY_REMOVED_FROM_OPEN_CONTENT_MODEL: null,
  PROPERTY_WITH_FALSE_REMOVED_FROM_CLOSED_CONTENT_MODEL: null,
  PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL: 'was removed, and additional properties are not allowed',
  PROPERTY_REMOVED_IS_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: null,
  PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL:
    'was removed, and does not match the schema for additional properties',
  PROPERTY_ADDED_IS_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: null,
  PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL:
    'was added, and rejects values that were allowed as additional properties',

  ...bound('MAX_ITEMS', 'upper'),
  ...bound('MIN_ITEMS', 'lower'),
  ...bound('MAX_CONTAINS', 'upper'),
  ...bound('MIN_CONTAINS', 'lower'),
  UNIQUE_ITEMS_ADDED: 'now forbids duplicate items',
  UNIQUE_ITEMS_REMOVED: null,
  ADDITIONAL_ITEMS_ADDED: null,
  ADDITIONAL_ITEMS_REMOVED: 'forbids items that were allowed',
  ADDITIONAL_ITEMS_EXTENDED: null,
  ADDITIONAL_ITEMS_NARROWED: 'restricts items that were unrestricted',
  UNEVALUATED_ITEMS_ADDED: null,
  UNEVALUATED_ITEMS_REMOVED: 'forbids items that were allowed',
  UNEVALUATED_ITEMS_EXTENDED: null,
  UNEVALUATED_ITEMS_NARROWED: 'restricts items that were unrestricted',
  ITEM_ADDED_TO_OPEN_CONTENT_MODEL: 'was added to an open content model: existing values may have an item of a different type',
  ITEM_WITH_EMPTY_SCHEMA_ADDED_TO_OPEN_CONTENT_MODEL: null,
  ITEM_ADDED_TO_CLOSED_CONTENT_MODEL: null,
  ITEM_REMOVED_FROM_OPEN_CONTENT_MODEL: null,
  ITEM_WITH_FALSE_REMOVED_FROM_CLOSED_CONTENT_MODEL: null,
  ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL: 'was removed, and additional items are not allowed',
  ITEM_REMOVED_IS_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: null,
  ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: 'was removed, and does not match the schema for additional items',
  ITEM_ADDED_IS_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: null,
  ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: 'was added, and rejects values that were allowed as additional items',

  ENUM_ARRAY_EXTENDED: null,
  ENUM_ARRAY_NARROWED: 'lacks values that were allowed',
  ENUM_ARRAY_CHANGED: 'allows different values',

  COMBINED_TYPE_EXTENDED: null,
  COMBINED_TYPE_CHANGED: 'combines its subschemas differently',
  PRODUCT_TYPE_EXTENDED: 'must match additional subschemas',
  PRODUCT_TYPE_NARROWED: null,
  SUM_TYPE_EXTENDED: null,
  SUM_TYPE_NARROWED: 'has fewer alternatives',
  COMBINED_TYPE_SUBSCHEMAS_CHANGED: 'has subschemas that reject values that were allowed',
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

/** The differences that the policy LENIENT also allows. They are safe if producers write only the properties they declare. */
const lenientKinds: ReadonlySet<DifferenceKind> = new Set([
  'ADDITIONAL_PROPERTIES_NARROWED',
  'ADDITIONAL_PROPERTIES_REMOVED',
  'UNEVALUATED_PROPERTIES_NARROWED',
  'UNEVALUATED_PROPERTIES_REMOVED',
  'REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL',
  'OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL',
  'PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL',
  'PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL',
  'PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL',
]);

/**
 * Under the LENIENT policy, removes the differences that it allows in addition to STRICT. Under STRICT, returns all differences.
 */
export function underPolicy(differences: readonly Difference[], policy: CompatibilityPolicy): readonly Difference[] {
  return policy === 'STRICT' ? differences : differences.filter(({ kind }) => !lenientKinds.has(kind));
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
