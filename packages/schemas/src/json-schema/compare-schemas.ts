/**
 * Finds the differences between two JSON schemas, like Confluent's registry. Schemas can be recursive and each `oneOf` compares
 * all pairs of subschemas, so results are memoized and the work is limited.
 */
import { limitTable } from '@jackdaw/base';
import type { CompatibilityPolicy } from '../format.ts';
import { compareArrays } from './compare-arrays.ts';
import { compareCombined } from './compare-combined.ts';
import { compareObjects } from './compare-objects.ts';
import { compareEnums, compareNumbers, compareStrings } from './compare-values.ts';
import type { Compare } from './comparison.ts';
import { isAllowed, underPolicy, type Difference } from './differences.ts';
import { textOf, type Json } from './json-value.ts';
import type { CombinedSchema, Schema } from './model.ts';

/** The maximum number of differences kept for a pair of schemas, including nested ones. */
const maxDifferences = 20;
/** The maximum recursion depth of a comparison. */
const maxDepth = limitTable.schemaDepth.value;

/** Thrown when a comparison exceeds its steps or the depth limit. */
export class TooComplexError extends Error {}

/**
 * Returns the differences between two schemas. A pair that recurs within its own comparison is assumed compatible. If it turns
 * out not to be, results that relied on the assumption are wrong, so the comparison is repeated with the known incompatible
 * pairs until all assumptions hold.
 */
export function compareSchemas(
  original: Schema,
  update: Schema,
  policy: CompatibilityPolicy = 'STRICT',
  maxSteps = limitTable.schemaSteps.value,
): readonly Difference[] {
  const unfit = new Pairs();
  let steps = 0;
  for (;;) {
    const round = new Round(unfit, steps, maxSteps, policy);
    const found = round.compare(original, update);
    if (round.assumptionsHold()) return found;
    round.addUnfitTo(unfit);
    steps = round.steps;
  }
}

/** A map from a pair of schemas to their differences. */
class Pairs {
  readonly #found = new Map<Schema, Map<Schema, readonly Difference[]>>();

  get(original: Schema, update: Schema): readonly Difference[] | undefined {
    return this.#found.get(original)?.get(update);
  }

  set(original: Schema, update: Schema, differences: readonly Difference[]): void {
    const row = this.#found.get(original) ?? new Map<Schema, readonly Difference[]>();
    this.#found.set(original, row.set(update, differences));
  }

  *[Symbol.iterator](): Generator<readonly [Schema, Schema, readonly Difference[]]> {
    for (const [original, row] of this.#found) for (const [update, found] of row) yield [original, update, found];
  }
}

class Round {
  readonly #knownUnfit: Pairs;
  readonly #policy: CompatibilityPolicy;
  readonly #maxSteps: number;
  readonly #done = new Pairs();
  readonly #open = new Map<Schema, Set<Schema>>();
  #depth = 0;
  readonly #assumedToFit: (readonly [Schema, Schema])[] = [];
  steps: number;

  constructor(knownUnfit: Pairs, steps: number, maxSteps: number, policy: CompatibilityPolicy) {
    this.#maxSteps = maxSteps;
    this.#knownUnfit = knownUnfit;
    this.#policy = policy;
    this.steps = steps;
  }

  assumptionsHold(): boolean {
    return this.#assumedToFit.every(([original, update]) => this.#done.get(original, update)?.every(isAllowed) ?? true);
  }

  addUnfitTo(unfit: Pairs): void {
    for (const [original, update, found] of this.#done) if (!found.every(isAllowed)) unfit.set(original, update, found);
  }

  readonly compare: Compare = Object.assign(
    (original: Schema | undefined, update: Schema | undefined) => this.#compare(original, update),
    { spend: (steps: number) => this.#spend(steps) },
  );

  #compare(original: Schema | undefined, update: Schema | undefined): readonly Difference[] {
    if (original === undefined && update === undefined) return [];
    if (original === undefined) return [{ kind: 'SCHEMA_ADDED', path: '' }];
    if (update === undefined) return [{ kind: 'SCHEMA_REMOVED', path: '' }];
    const found = this.#compareOnce(referred(original), referred(update));
    this.#spend(1);
    return found;
  }

  #spend(steps: number): void {
    this.steps += steps;
    if (this.steps > this.#maxSteps) throw new TooComplexError(`they take more than ${this.#maxSteps} steps to compare`);
  }

  #compareOnce(original: Schema, update: Schema): readonly Difference[] {
    const known = this.#done.get(original, update);
    if (known !== undefined) return known;
    const open = this.#open.get(original) ?? new Set();
    if (open.has(update)) {
      const unfit = this.#knownUnfit.get(original, update);
      if (unfit === undefined) this.#assumedToFit.push([original, update]);
      return unfit ?? [];
    }
    if (this.#depth === maxDepth) throw new TooComplexError(`they are nested more than ${maxDepth} levels deep`);
    this.#open.set(original, open.add(update));
    this.#depth += 1;
    const all = this.#throughOneOf(original, update) ?? this.#compareAlike(original, update);
    const found = mostImportant(underPolicy(all, this.#policy));
    this.#depth -= 1;
    open.delete(update);
    this.#done.set(original, update, found);
    return found;
  }

  /**
   * Compares two schemas of which exactly one is an `allOf`, `anyOf` or `oneOf`. In some of these cases it is enough that the
   * plain schema is compatible with one subschema of the combined one. Returns undefined if that rule does not apply.
   */
  #throughOneOf(original: Schema, update: Schema): readonly Difference[] | undefined {
    if ((original.kind === 'combined') === (update.kind === 'combined')) return undefined;
    const combined = (original.kind === 'combined' ? original : update) as CombinedSchema;
    const isSingle = combined.schemas.length === 1;
    if (!isSingle && (combined.criterion === 'allOf') !== (combined === original)) return undefined;
    const kind = combined === original ? 'PRODUCT_TYPE_NARROWED' : 'SUM_TYPE_EXTENDED';
    for (const schema of combined.schemas) {
      const found = combined === original ? this.compare(schema, update) : this.compare(original, schema);
      if (found.every(isAllowed)) return isSingle ? found : [...found, { kind, path: '' }];
    }
    return undefined;
  }

  #compareAlike(original: Schema, update: Schema): readonly Difference[] {
    if (original.kind !== update.kind) {
      if (original.kind === 'none' || update.kind === 'any') return [];
      // Allow a type change if both schemas have `connect.type: bytes`. Older versions of Kafka Connect's converter write
      // decimals with a different JSON type, but both forms represent bytes.
      const areBytes = [original, update].every(({ annotations }) => annotations.connectType === 'bytes');
      return areBytes ? [] : [{ kind: 'TYPE_CHANGED', path: '' }];
    }
    return [...compareAnnotations(original, update), ...compareBodies({ original, update }, this.compare)];
  }
}

/**
 * Truncates the differences, keeping incompatible ones first. Without a limit, their number could double with each nesting
 * level.
 */
function mostImportant(found: readonly Difference[]): readonly Difference[] {
  if (found.length <= maxDifferences) return found;
  return [...found.filter((one) => !isAllowed(one)), ...found.filter(isAllowed)].slice(0, maxDifferences);
}

function referred(schema: Schema): Schema {
  let found = schema;
  // A reference cycle constrains nothing, so it accepts any value.
  for (let i = 0; found.kind === 'reference'; i += 1) {
    if (i === maxDepth) return { kind: 'any', annotations: {} };
    found = found.target();
  }
  return found;
}

function compareAnnotations({ annotations: old }: Schema, { annotations: now }: Schema): readonly Difference[] {
  const optionalText = (value: Json | undefined): string => (value === undefined ? '' : textOf(value));
  const changed = (name: 'id' | 'title' | 'description' | 'default'): boolean =>
    optionalText(old[name]) !== optionalText(now[name]);
  return [
    ...(changed('id') ? [{ kind: 'ID_CHANGED', path: '' } as const] : []),
    ...(changed('title') ? [{ kind: 'TITLE_CHANGED', path: '' } as const] : []),
    ...(changed('description') ? [{ kind: 'DESCRIPTION_CHANGED', path: '' } as const] : []),
    ...(changed('default') ? [{ kind: 'DEFAULT_CHANGED', path: '' } as const] : []),
  ];
}

function compareBodies({ original, update }: { original: Schema; update: Schema }, compare: Compare): readonly Difference[] {
  if (original.kind === 'string' && update.kind === 'string') return compareStrings({ original, update });
  if (original.kind === 'number' && update.kind === 'number') return compareNumbers({ original, update });
  if (original.kind === 'enum' && update.kind === 'enum') return compareEnums(original.values, update.values);
  if (original.kind === 'const' && update.kind === 'const') {
    return original.value === update.value ? [] : [{ kind: 'ENUM_ARRAY_CHANGED', path: 'const' }];
  }
  if (original.kind === 'combined' && update.kind === 'combined') return compareCombined({ original, update }, compare);
  if (original.kind === 'object' && update.kind === 'object') return compareObjects({ original, update }, compare);
  if (original.kind === 'array' && update.kind === 'array') return compareArrays({ original, update }, compare);
  if (original.kind === 'not' && update.kind === 'not') {
    // The direction is reversed for `not`: the new schema may forbid only what the old one already forbade.
    const fits = compare(update.schema, original.schema).every(isAllowed);
    return [{ kind: fits ? 'NOT_TYPE_NARROWED' : 'NOT_TYPE_EXTENDED', path: 'not' }];
  }
  return [];
}
