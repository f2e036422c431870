/**
 * Reads the mutant catalogue: all `*.mutant` files in catalogue/, sorted by name.
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { MutantError, parseMutant, type Mutant } from './mutant.ts';

/** The repository root. This file runs from `dist/test/mutants/`. */
export const repository = fileURLToPath(new URL('../../../', import.meta.url));

const directory = `${repository}test/mutants/catalogue/`;
const suffix = '.mutant';

export function readCatalogue(): Mutant[] {
  const names = readdirSync(directory).filter((name) => name.endsWith(suffix));
  return names
    .map((name) => name.slice(0, -suffix.length))
    .toSorted()
    .map((name) => parseMutant(name, readFileSync(directory + name + suffix, 'utf8')));
}

/** Selects mutants by exact name, or else by substring. Returns all of them if no selector is given. */
export function choose(catalogue: readonly Mutant[], selectors: readonly string[]): Mutant[] {
  const chosen = catalogue.filter(({ name }) => {
    return (
      selectors.length === 0 ||
      selectors.some((selector) => name === selector || (!isName(catalogue, selector) && name.includes(selector)))
    );
  });
  if (chosen.length === 0) throw new MutantError(`no mutant is called ${selectors.join(' or ')}`);
  return chosen;
}

/**
 * Returns `count` of the mutants that are quick to kill, because they name a test, a saved plan or a scenario. The same key gives
 * the same sample.
 */
export function sample(mutants: readonly Mutant[], count: number, key: string): Mutant[] {
  const rankOf = ({ name }: Mutant): number => createHash('sha256').update(`${key} ${name}`).digest().readUInt32BE();
  return mutants
    .filter(({ test, plan, needs }) => test !== '' || plan !== '' || needs.some((need) => need.startsWith('scenario ')))
    .toSorted((a, b) => rankOf(a) - rankOf(b))
    .slice(0, count);
}

function isName(catalogue: readonly Mutant[], selector: string): boolean {
  return catalogue.some(({ name }) => name === selector);
}
