/**
 * The schema registry on the API port.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { RegistryService } from '../registry/registry-service.ts';
import type { WebCallers } from './web-callers.ts';
import type { WebApplication } from './web-server.ts';

/** First parts of the registry's paths; '' is `/`. */
const firstParts: ReadonlySet<string> = new Set([
  ...['', 'subjects', 'schemas', 'config', 'mode', 'compatibility', 'contexts', 'associations'],
]);

export function registryApplication(service: RegistryService, callers: WebCallers): WebApplication {
  return {
    name: 'registry',
    takes: (path) => firstParts.has(path.split('/', 2)[1] ?? ''),
    handle: async (request: IncomingMessage, response: ServerResponse) => {
      const registry = await service.get();
      await registry.handle(request, response, async () => service.callerOf(await callers.userOf(request)));
    },
    close: () => undefined,
  };
}
