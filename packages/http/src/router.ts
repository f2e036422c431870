/**
 * Finds the route of a path in a table, and the names in the path.
 */
import { badRequest, methodNotAllowed, notFound } from './problem.ts';

export type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';

export interface RoutePattern {
  readonly method: Method;
  /** Below the prefix of its application; `:name` stands for one part. */
  readonly path: string;
}

export interface Found<Route extends RoutePattern> {
  readonly route: Route;
  readonly name: string;
}

/** `path` is what follows the prefix. Throws NOT_FOUND, or 405 with what the path can do. */
export function findRoute<Route extends RoutePattern>(routes: readonly Route[], method: string, path: string): Found<Route> {
  const parts = path.split('/');
  const matching = routes.filter((route) => parametersIn(route.path.split('/'), parts) !== null);
  const route = matching.find((one) => one.method === method || (method === 'HEAD' && one.method === 'GET'));
  if (route !== undefined) return { route, name: decodedPart(parametersIn(route.path.split('/'), parts)?.['name'] ?? '') };
  if (matching.length === 0) throw notFound(`there is nothing at ${path.slice(0, 200)}; docs/http-api.md lists the paths`);
  const methods = matching.map((one) => one.method);
  throw methodNotAllowed(`${method} is not served here, only ${methods.join(', ')}`, methods);
}

/** The parts of a path at the places where the pattern has `:name`; null: the path does not match. */
export function parametersIn(pattern: readonly string[], parts: readonly string[]): Readonly<Record<string, string>> | null {
  if (pattern.length !== parts.length) return null;
  const found: Record<string, string> = {};
  for (const [i, wanted] of pattern.entries()) {
    const part = parts[i] ?? '';
    if (wanted.startsWith(':') && part !== '') found[wanted.slice(1)] = part;
    else if (part !== wanted) return null;
  }
  return found;
}

/** Throws status 400 when the part is not URL-encoded. */
export function decodedPart(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    throw badRequest(`${part.slice(0, 100)} is not a URL-encoded name`);
  }
}
