/** Counts the cases of one comparison, and separates the known differences from those that fail the suite. */
import { InvalidDataError, InvalidSchemaError } from '../../src/index.ts';

/** Results are texts. A rejection starts with "!", and any two rejections agree, because their wording differs. */
export interface Case {
  /** The kind of case, such as `encode`. */
  readonly kind: string;
  readonly schema: string;
  readonly input: string;
  /** What is special about the input, if the generator has put an unusual value in it. */
  readonly oddity?: string;
  readonly ours: string;
  readonly theirs: string;
}

export type KnownDifference = readonly [reason: string, applies: (one: Case) => boolean];

const maxShown = 10;
const maxShownLength = 1_500;

/** Matches a case that only Jackdaw rejects, if its oddity or the error matches the pattern. */
export function onlyWeReject(pattern: RegExp): KnownDifference[1] {
  return ({ oddity = '', ours }) => isRejection(ours) && (pattern.test(oddity) || pattern.test(ours));
}

/** Matches a case that only the reference rejects, in the same way. */
export function onlyTheyReject(pattern: RegExp): KnownDifference[1] {
  return ({ oddity = '', theirs }) => isRejection(theirs) && (pattern.test(oddity) || pattern.test(theirs));
}

/** Matches a case that both accept with different results, if its oddity matches the pattern. */
export function bothAccept(pattern: RegExp): KnownDifference[1] {
  return ({ oddity = '', ours, theirs }) => !isRejection(ours) && !isRejection(theirs) && pattern.test(oddity);
}

export function isRejection(result: string): boolean {
  return result.startsWith('!');
}

/** Returns the result of a conversion, or its rejection. Any other exception is a defect, and ends the suite. */
export function resultOf(convert: () => string): string {
  try {
    return convert();
  } catch (error) {
    if (error instanceof InvalidDataError || error instanceof InvalidSchemaError) return `! ${error.message}`;
    throw error;
  }
}

export class Tally {
  readonly #title: string;
  readonly #known: readonly KnownDifference[];
  readonly #kinds = new Map<string, { cases: number; rejected: number }>();
  readonly #reasons = new Map<string, number>();
  readonly #unexpected: Case[] = [];

  constructor(title: string, known: readonly KnownDifference[]) {
    this.#title = title;
    this.#known = known;
  }

  add(one: Case): void {
    const counts = this.#kinds.get(one.kind) ?? { cases: 0, rejected: 0 };
    this.#kinds.set(one.kind, counts);
    counts.cases++;
    if (isRejection(one.ours) && isRejection(one.theirs)) counts.rejected++;
    else if (one.ours !== one.theirs) {
      const [reason] = this.#known.find(([, applies]) => applies(one)) ?? [];
      if (reason === undefined) this.#unexpected.push(one);
      else this.#reasons.set(reason, (this.#reasons.get(reason) ?? 0) + 1);
    }
  }

  /** Prints the results. Returns false if there was an unexpected difference, or no case at all. */
  report(): boolean {
    const total = [...this.#kinds.values()].reduce((sum, { cases }) => sum + cases, 0);
    console.log(`${this.#title}: ${total} cases, ${this.#unexpected.length} unexpected differences`);
    for (const [kind, { cases, rejected }] of this.#kinds) console.log(`  ${kind}: ${cases} cases, ${rejected} rejected by both`);
    for (const [reason] of this.#known) console.log(`  known, ${this.#reasons.get(reason) ?? 0} times: ${reason}`);
    const shortestFirst = this.#unexpected.toSorted((a, b) => a.input.length - b.input.length);
    for (const one of shortestFirst.slice(0, maxShown)) {
      console.log('  DIFFERENT');
      for (const [name, text] of Object.entries(one)) console.log(`    ${name}: ${String(text).slice(0, maxShownLength)}`);
    }
    return total > 0 && this.#unexpected.length === 0;
  }
}
