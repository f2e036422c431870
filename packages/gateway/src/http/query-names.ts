/**
 * Rejects misspelled query parameters. Other unknown names are ignored, because browsers and proxies add their own.
 */
import { typoFinder } from '@jackdaw/base';
import { restCodes, RestError } from './rest-error.ts';

/** Returns a check for a route that has these parameters. */
export function queryNameCheck(...names: readonly string[]): (query: URLSearchParams) => void {
  const findTypo = typoFinder(names);
  return (query) => {
    const typo = findTypo(query.keys());
    if (typo === null) return;
    throw new RestError(restCodes.badRequest, `unknown query parameter ${typo.name}; did you mean ${typo.intended}?`);
  };
}
