/** Fails for a new port, route or inter-broker method until it is classified, so that open-routes.slow.test.ts calls it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { brokerConfigKeys } from '@jackdaw/metadata';
import { load } from '../compatibility/this-build.ts';
import { routeAccess, rpcMethods } from './route-access.ts';

type Application = keyof typeof routeAccess;

test('every port, route and inter-broker method is classified', async () => {
  assert.deepEqual([...brokerConfigKeys.keys()].filter((key) => key.endsWith('.port')).toSorted(), [
    'admin.port',
    'jackdaw.console.port',
    'schema.registry.port',
  ]);
  const { routes: adminRoutes } = await load<{ routes: Map<string, unknown> }>('broker', 'src/web/observability/admin-server');
  const actual: Record<Application, string[]> = {
    admin: Array.from(adminRoutes.keys(), (path) => `GET ${path}`),
    console: await routesIn('console', 'src/routes/routes'),
    registry: await routesIn('registry', 'src/routes/routes'),
    gateway: await routesIn('gateway', 'src/gateway'),
    interBroker: Object.keys(rpcMethods),
  };
  for (const [name, { open, login }] of Object.entries(routeAccess)) {
    assert.deepEqual([...open, ...login].toSorted(), actual[name as Application].toSorted(), `the routes of ${name}`);
  }
});

async function routesIn(packageName: string, file: string): Promise<string[]> {
  const { routes } = await load<{ routes: { method: string; path: string }[] }>(packageName, file);
  return routes.map(({ method, path }) => `${method} ${path}`);
}
