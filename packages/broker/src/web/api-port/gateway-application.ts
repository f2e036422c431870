/**
 * The HTTP gateway on the API port.
 */
import type { Gateway } from '@jackdaw/gateway';
import type { WebApplication } from './web-server.ts';

export function gatewayApplication(gateway: Gateway): WebApplication {
  return {
    name: 'gateway',
    takes: (path) => gateway.takes(path),
    handle: (request, response) => gateway.handle(request, response),
    isEndless: (request) => gateway.isEndless(request),
    close: () => gateway.close(),
  };
}
