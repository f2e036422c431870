/** The steps of `jackdaw apply`. Each kind of resource has a planner that adds its steps, in batches that are one request each. */
import { UsageError } from '../failure.ts';
import { isOutage, problemOf, type Location, type Problem } from './problems.ts';

export interface Change {
  readonly key: string;
  /** Null if the value is not set. */
  readonly before: string | null;
  readonly after: string | null;
}

export interface Step {
  readonly action: 'create' | 'update' | 'delete';
  readonly kind: 'topic' | 'queue' | 'acl' | 'quota' | 'subject';
  readonly name: string;
  readonly changes: readonly Change[];
  /** The data or access that the step can lose. A step that has any needs a confirmation. */
  readonly consequences: readonly string[];
  /** Null for a resource that is pruned. */
  readonly at: Location | null;
  /** Tells the resource from a later one with the same name. */
  readonly identity?: string;
}

export interface Batch {
  readonly steps: readonly Step[];
  /** Returns each step's error, or undefined for a step that succeeded. A rejection applies to all steps. */
  readonly run: () => Promise<readonly (Error | undefined)[]>;
}

export class Plan {
  readonly batches: Batch[] = [];
  readonly warnings: string[] = [];
  readonly problems: Problem[] = [];
  readonly #prefixes: readonly string[];

  /** `prefixes` are those of `--prune`. */
  constructor(prefixes: readonly string[]) {
    this.#prefixes = prefixes;
  }

  get steps(): Step[] {
    return this.batches.flatMap(({ steps }) => steps);
  }

  get isPruning(): boolean {
    return this.#prefixes.length > 0;
  }

  mayPrune(name: string): boolean {
    return this.#prefixes.some((prefix) => name.startsWith(prefix));
  }

  /** Adds a step that is a batch of its own. */
  add(step: Step, run: () => Promise<unknown>): void {
    this.batches.push({ steps: [step], run: () => run().then(() => [undefined]) });
  }

  /** Records why the files cannot be applied. An outage is thrown instead, because later requests would time out too. */
  reject(at: Location | null, subject: string, error: unknown): void {
    if (isOutage(error)) throw error;
    this.problems.push(problemOf(at, error, subject));
  }

  rejectAsImpossible(at: Location | null, subject: string, message: string, hint?: string): void {
    this.reject(at, subject, new UsageError(message, hint));
  }
}

/** Returns the changes that set these values on a new resource, without the values that are undefined. */
export function additionsOf(values: Iterable<readonly [key: string, value: string | number | undefined]>): Change[] {
  return [...values].flatMap(([key, value]) => (value === undefined ? [] : [{ key, before: null, after: String(value) }]));
}

/** Splits items into consecutive groups, each with a total weight of at most `maxWeight` unless it is a single item. */
export function inGroups<T>(items: readonly T[], maxWeight: number, weightOf: (item: T) => number = () => 1): T[][] {
  const groups: T[][] = [];
  let total = Infinity;
  for (const item of items) {
    if (total + weightOf(item) > maxWeight) {
      groups.push([]);
      total = 0;
    }
    groups.at(-1)?.push(item);
    total += weightOf(item);
  }
  return groups;
}
