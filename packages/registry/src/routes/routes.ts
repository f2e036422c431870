/** All routes of the registry's REST API, and the lookup of a request's route. */
import { methodNotAllowed, notFound, parametersIn } from '@jackdaw/http';
import type { Call, Route } from '../call.ts';
import { schemaRoutes } from './schemas.ts';
import { settingRoutes } from './settings.ts';
import { subjectRoutes } from './subjects.ts';

export const routes: readonly Route[] = [
  { method: 'GET', path: '/', read: () => ({}) },
  { method: 'POST', path: '/', read: () => ({}) },
  ...subjectRoutes,
  ...schemaRoutes,
  ...settingRoutes,
];

const patterns = routes.map((route) => ({ route, pattern: route.path.slice(1).split('/') }));

export function findRoute(
  method: string,
  parts: readonly string[],
): { readonly route: Route; readonly parameters: Call['parameters'] } {
  const found = patterns.flatMap(({ route, pattern }) => {
    const parameters = parametersIn(pattern, parts);
    return parameters === null ? [] : [{ route, parameters }];
  });
  // Newer clients first query topic-subject associations. This 404 makes them fall back to the topic's name.
  if (found.length === 0) throw notFound('HTTP 404 Not Found');
  const served = found.find(({ route }) => route.method === method);
  if (served !== undefined) return served;
  const methods = found.map(({ route }) => route.method);
  throw methodNotAllowed('HTTP 405 Method Not Allowed', methods);
}
