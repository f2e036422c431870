/**
 * Checks whether data written with one Avro schema can always be read with another. It follows Java's `SchemaCompatibility`, as
 * all registries do, and `test/avro/beside-java` compares the two. Unlike Java, it also rejects a change of a
 * logical type that would change the values, such as a decimal's scale.
 *
 * Each pair of types is compared once. A pair that recurs within its own comparison is assumed compatible, because only some
 * other difference can make it incompatible.
 */
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import { shortened } from '../shortened.ts';
import { Budget, BudgetExceededError } from './budget.ts';
import { describeLogicalType } from './logical-types.ts';
import { excerpt } from './names.ts';
import { isPrimitiveName, type AvroSchema, type EnumType, type Field, type NamedType, type RecordType } from './schema.ts';

const maxProblems = 100;
const maxSymbolsNamed = 10;
const symbolsInStep = 10;

/** For each reader type, the writer types that can be promoted to it. */
const promotions: ReadonlyMap<AvroSchema['type'], readonly AvroSchema['type'][]> = new Map([
  ['long', ['int']],
  ['float', ['int', 'long']],
  ['double', ['int', 'long', 'float']],
  ['bytes', ['string']],
  ['string', ['bytes']],
]);

/**
 * The result of comparing one pair of types. Nested failures are linked rather than copied, because pairs are shared and copies
 * would multiply.
 */
interface Verdict {
  readonly problems: Problem[];
  readonly broken: Verdict[];
}

interface Problem {
  readonly path: PathNode | null;
  /** Builds the message lazily. Most problems are never reported, because a union tries all of its branches. */
  readonly describe: () => string;
}

/** A path in the reader's schema, as a linked list from the innermost step outward. Null is the root. */
interface PathNode {
  /** A field index or a JSON pointer segment. */
  readonly step: number | string;
  readonly outer: PathNode | null;
}

interface Pair {
  readonly reader: AvroSchema;
  readonly writer: AvroSchema;
  readonly path: PathNode | null;
}

interface PairOf<T extends AvroSchema> extends Pair {
  readonly reader: T;
  readonly writer: T;
}

interface Comparison {
  readonly budget: Budget;
  /** The cached results, keyed by reader type and then by writer type. */
  readonly verdicts: Map<AvroSchema, Map<AvroSchema, Verdict>>;
}

const compatible: Verdict = { problems: [], broken: [] };

/**
 * Returns the incompatibility messages, or none if the schemas are compatible. Exceeding the step budget counts as incompatible
 * unless `areSame` returns true.
 */
export function problemsReading(
  reader: AvroSchema,
  writer: AvroSchema,
  maxSteps: number,
  areSame: () => boolean,
): readonly string[] {
  const comparison: Comparison = { budget: new Budget('the comparison', maxSteps), verdicts: new Map() };
  try {
    return messagesOf(comparePair({ reader, writer, path: null }, comparison));
  } catch (error) {
    if (error instanceof InvalidSchemaError) return error instanceof BudgetExceededError && areSame() ? [] : [error.message];
    throw error;
  }
}

function messagesOf(verdict: Verdict): string[] {
  const messages = new Set<string>();
  const seen = new Set([verdict]);
  for (const { problems, broken } of seen) {
    for (const { path, describe } of problems) {
      if (messages.size >= maxProblems) return [...messages, 'further incompatibilities are omitted'];
      messages.add(`${pathOf(path)}: ${describe()}`);
    }
    for (const part of broken) seen.add(part);
  }
  return [...messages];
}

function pathOf(path: PathNode | null): string {
  const steps: string[] = [];
  for (let inner = path; inner !== null; inner = inner.outer) {
    steps.push(typeof inner.step === 'number' ? `fields/${inner.step}/type` : inner.step);
  }
  return shortened(`/${steps.toReversed().join('/')}`);
}

function comparePair(pair: Pair, comparison: Comparison): Verdict {
  const { reader, writer } = pair;
  const { verdicts, budget } = comparison;
  if (isPrimitiveName(reader.type) && isPrimitiveName(writer.type)) {
    budget.spend(1);
    const problem = canPromote(reader, writer) ? changedMeaning(pair) : cannotRead(pair);
    return problem === null ? compatible : { problems: [problem], broken: [] };
  }
  const ofReader = verdicts.get(reader) ?? new Map<AvroSchema, Verdict>();
  if (ofReader.size === 0) verdicts.set(reader, ofReader);
  const known = ofReader.get(writer);
  if (known !== undefined) return known;
  ofReader.set(writer, compatible);
  const verdict: Verdict = { problems: [], broken: [] };
  budget.enter();
  compare(pair, verdict, comparison);
  budget.leave();
  ofReader.set(writer, verdict);
  return verdict;
}

function compareNested(part: Pair, { broken }: Verdict, comparison: Comparison): void {
  const verdict = comparePair(part, comparison);
  if (isBroken(verdict)) broken.push(verdict);
}

function isBroken({ problems, broken }: Verdict): boolean {
  return problems.length > 0 || broken.length > 0;
}

function compare(pair: Pair, verdict: Verdict, comparison: Comparison): void {
  const { reader, writer, path } = pair;
  if (writer.type === 'union') {
    for (const branch of writer.branches) compareNested({ reader, writer: branch, path }, verdict, comparison);
  } else if (reader.type === 'union') {
    tryBranches(pair, verdict, comparison);
  } else if (reader.type === 'record' && writer.type === 'record') {
    compareNames({ reader, writer, path }, verdict);
    compareFields({ reader, writer, path }, verdict, comparison);
  } else if (reader.type === 'enum' && writer.type === 'enum') {
    compareNames({ reader, writer, path }, verdict);
    compareSymbols({ reader, writer, path }, verdict, comparison);
  } else if (reader.type === 'fixed' && writer.type === 'fixed') {
    compareNames({ reader, writer, path }, verdict);
    const describe = () => `${nameOf(reader)} has ${reader.size} bytes, but the writer's has ${writer.size}`;
    const problem = reader.size === writer.size ? changedMeaning(pair) : { path, describe };
    if (problem !== null) verdict.problems.push(problem);
  } else if ('element' in reader && 'element' in writer && reader.type === writer.type) {
    const inner = { step: reader.type === 'array' ? 'items' : 'values', outer: path };
    compareNested({ reader: reader.element, writer: writer.element, path: inner }, verdict, comparison);
  } else {
    verdict.problems.push(cannotRead(pair));
  }
}

function canPromote(reader: AvroSchema, writer: AvroSchema): boolean {
  return reader.type === writer.type || promotions.get(reader.type)?.includes(writer.type) === true;
}

/**
 * Finds a reader that would take the stored value for another one, such as 19.99 for 0.1999. Adding or removing a logical type
 * keeps the value, and so does a change of a decimal's precision, or between a timestamp and a local one with the same unit.
 */
function changedMeaning({ reader, writer, path }: Pair): Problem | null {
  const [read, written] = [reader, writer].map((schema) => ('properties' in schema ? describeLogicalType(schema) : null));
  if (!read || !written || read.replace('local-', '') === written.replace('local-', '')) return null;
  return { path, describe: () => `${read} would misread the writer's ${written}; add a new field instead` };
}

function cannotRead({ reader, writer, path }: Pair): Problem {
  return { path, describe: () => `${nameOf(reader)} cannot read ${nameOf(writer)}` };
}

/**
 * A reader's union is compatible if any branch can read the writer's type. If none can, also reports the problems of branches
 * with a matching type and name.
 */
function tryBranches({ reader, writer, path }: Pair, { problems, broken }: Verdict, comparison: Comparison): void {
  const candidates: Verdict[] = [];
  // Readers choose the branch with the writer's own type, even if another branch could read it by promotion.
  const sameType =
    reader.type === 'union' && isPrimitiveName(writer.type)
      ? reader.branches.find(({ type }) => type === writer.type)
      : undefined;
  const problem = sameType === undefined ? null : changedMeaning({ reader: sameType, writer, path });
  if (problem !== null) return void problems.push(problem);
  for (const [index, branch] of reader.type === 'union' ? reader.branches.entries() : []) {
    const verdict = comparePair({ reader: branch, writer, path: { step: String(index), outer: path } }, comparison);
    if (!isBroken(verdict)) return;
    if (branch.type === writer.type && !('name' in branch && 'name' in writer && !isSameName(branch, writer)))
      candidates.push(verdict);
  }
  problems.push({ path, describe: () => `no branch of the union can read ${nameOf(writer)}` });
  for (const one of candidates) broken.push(one);
}

function compareNames({ reader, writer, path }: PairOf<NamedType>, { problems }: Verdict): void {
  const describe = () => `${nameOf(reader)} has no name or alias that matches ${excerpt(writer.name.full)}`;
  if (!isSameName(reader, writer)) problems.push({ path, describe });
}

/** Whether the names match. Namespaces are compared only for aliases. */
function isSameName(reader: NamedType, writer: NamedType): boolean {
  if (reader.name.simple === writer.name.simple) return true;
  return reader.aliases.some(({ full, space }) => full === writer.name.full && (space !== null || reader.name.space === null));
}

function compareFields({ reader, writer, path }: PairOf<RecordType>, verdict: Verdict, comparison: Comparison): void {
  for (const [index, field] of reader.fields.entries()) {
    comparison.budget.spend(1 + field.aliases.length);
    const written = writtenField(field, writer);
    if (written !== undefined) {
      const inner = { step: index, outer: path };
      compareNested({ reader: field.schema, writer: written.schema, path: inner }, verdict, comparison);
    } else if (field.defaultValue === undefined) {
      const describe = () =>
        `the field ${excerpt(field.name)} has no default, and the writer's ${excerpt(writer.name.full)} lacks it`;
      verdict.problems.push({ path, describe });
    }
  }
}

/** Finds the writer's field that matches a reader field's name or aliases. As in Java, multiple matches are an error. */
function writtenField({ name, aliases }: Field, { fieldsByName }: RecordType): Field | undefined {
  if (aliases.length === 0) return fieldsByName.get(name);
  const found = [name, ...aliases].flatMap((word) => fieldsByName.get(word) ?? []);
  if (found.length <= 1) return found[0];
  throw new InvalidSchemaError(`the field ${excerpt(name)} and its aliases match several of the writer's fields`);
}

function compareSymbols({ reader, writer, path }: PairOf<EnumType>, { problems }: Verdict, { budget }: Comparison): void {
  if (reader.defaultSymbol !== null) return;
  budget.spend(Math.ceil((reader.symbols.length + writer.symbols.length) / symbolsInStep));
  const known = new Set(reader.symbols);
  const missing = writer.symbols.filter((symbol) => !known.has(symbol));
  const named = missing.slice(0, maxSymbolsNamed).map(excerpt).join(', ');
  const describe = () => `${nameOf(reader)} has no default, and lacks ${missing.length} of the writer's symbols: ${named}`;
  if (missing.length > 0) problems.push({ path, describe });
}

function nameOf(schema: AvroSchema): string {
  return 'name' in schema ? `the ${schema.type} ${excerpt(schema.name.full)}` : schema.type;
}
