/**
 * Matches a path against a route table and extracts its parameters.
 */
import { badRequest, methodNotAllowed, notFound } from './problem.ts';

export type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';

export interface RoutePattern {
  readonly method: Method;
  /** The path relative to the application's prefix. `:name` matches one segment. */
  readonly path: string;
}

export interface Found<Route extends RoutePattern> {
  readonly route: Route;
  readonly name: string;
}

/** Finds the route for a path without its prefix. Throws 404 for an unknown path, or 405 with the allowed methods. */
export function findRoute<Route extends RoutePattern>(routes: readonly Route[], method: string, path: string): Found<Route> {
  const parts = path.split('/');
  const matching = routes.filter((route) => parametersIn(route.path.split('/'), parts) !== null);
  const route = matching.find((one) => one.method === method || (method === 'HEAD' && one.method === 'GET'));
  if (route !== undefined) return { route, name: decodedPart(parametersIn(route.path.split('/'), parts)?.['name'] ?? '') };
  if (matching.length === 0) throw notFound(`path ${path.slice(0, 200)} not found; docs/reference/http-api.md lists the paths`);
  const methods = matching.map((one) => one.method);
  throw methodNotAllowed(`method ${method} is not allowed; use ${methods.join(', ')}`, methods);
}

/** Returns the values of the pattern's `:name` parameters, or null if the path does not match. */
export function parametersIn(pattern: readonly string[], parts: readonly string[]): Readonly<Record<string, string>> | null {
  if (pattern.length !== parts.length) return null;
  const found: Record<string, string> = {};
  for (const [i, segment] of pattern.entries()) {
    const part = parts[i] ?? '';
    if (segment.startsWith(':') && part !== '') found[segment.slice(1)] = part;
    else if (part !== segment) return null;
  }
  return found;
}

/** Decodes a path segment. Throws status 400 if its percent-encoding is invalid. */
export function decodedPart(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    throw badRequest(`${part.slice(0, 100)} is not a URL-encoded name`);
  }
}
