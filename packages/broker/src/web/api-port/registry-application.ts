/**
 * The schema registry on the API port.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { RequestScopes } from '@jackdaw/http';
import type { RegistryService } from '../../features/registry/registry-service.ts';
import type { WebCallers } from './web-callers.ts';
import type { WebApplication } from './web-server.ts';

/** The first path segments that belong to the registry. '' matches `/`. */
const firstParts: ReadonlySet<string> = new Set([
  '',
  'subjects',
  'schemas',
  'config',
  'mode',
  'compatibility',
  'contexts',
  'associations',
]);

export function registryApplication(service: RegistryService, callers: WebCallers, scopes: RequestScopes): WebApplication {
  return {
    name: 'registry',
    takes: (path) => firstParts.has(path.split('/', 2)[1] ?? ''),
    handle: async (request: IncomingMessage, response: ServerResponse) => {
      const registry = await service.get();
      await registry.handle(request, response, async (serve) => {
        const user = await callers.userOf(request);
        await scopes.run({ request, response }, user, (scope) => serve(service.callerOf(user), scope));
      });
    },
    close: () => undefined,
  };
}
