/**
 * Matches a path to a route and extracts its parameters. A trailing slash is ignored.
 */
import { decodedPart, methodNotAllowed, parametersIn } from '@jackdaw/http';
import type { Route } from './call.ts';
import { RestError } from './rest-error.ts';

export interface FoundRoute {
  readonly route: Route;
  readonly parameters: Readonly<Record<string, string>>;
}

/** Throws 404 for an unknown path, or 405 with the allowed methods. */
export function findRoute(routes: readonly Route[], method: string, pathname: string): FoundRoute {
  const parts = pathname.replace(/\/$/, '').split('/').map(decodedPart);
  const found = routes.flatMap((route) => {
    const parameters = parametersIn(route.path.split('/'), parts);
    return parameters === null ? [] : [{ route, parameters }];
  });
  const served = found.find(({ route }) => route.method === (method === 'HEAD' ? 'GET' : method));
  if (served !== undefined) return served;
  if (found.length === 0) throw new RestError(404, `path ${pathname.slice(0, 200)} not found`);
  const methods = [...new Set(found.map(({ route }) => route.method))];
  throw methodNotAllowed(`method ${method} is not allowed; use ${methods.join(', ')}`, methods);
}
