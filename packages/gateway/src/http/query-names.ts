/**
 * Checks the query parameters of the routes that read records. Misspelled and misplaced names are rejected. Other unknown names
 * are ignored, because browsers and proxies add their own.
 */
import { typoFinder } from '@jackdaw/base';
import { expectSingleValues } from '@jackdaw/http';
import { restCodes, RestError } from './rest-error.ts';

/**
 * Maps parameter names that users may know from Kafka's clients or from another route to the equivalent parameter, which the
 * error message suggests.
 */
const synonyms: ReadonlyMap<string, string> = new Map([
  ['isolation.level', 'isolation'],
  ['isolation_level', 'isolation'],
  ['isolationLevel', 'isolation'],
  ['value_format', 'format'],
  ['offset', 'last-event-id'],
  ['from', 'offset'],
]);

/** Returns a check for a route that has these parameters. */
export function queryNameCheck(...names: readonly string[]): (query: URLSearchParams) => void {
  const findTypo = typoFinder(names);
  const misplaced = [...synonyms].filter(([name, intended]) => !names.includes(name) && names.includes(intended));
  return (query) => {
    expectSingleValues(query, names);
    const [name, intended] = misplaced.find(([one, meant]) => query.has(one) && !query.has(meant)) ?? [];
    const typo = name === undefined ? findTypo(query.keys()) : { name, intended };
    if (typo === null) return;
    throw new RestError(restCodes.badRequest, `unknown query parameter ${typo.name}; did you mean ${typo.intended}?`);
  };
}
