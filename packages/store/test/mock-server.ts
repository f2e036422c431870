/** An HTTP server on loopback that stands in for S3 or a credential service. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';

export interface MockServer {
  readonly url: string;
  readonly server: Server;
  readonly requests: IncomingMessage[];
}

/** `number` counts the requests from 1. */
export type MockHandler = (request: IncomingMessage, response: ServerResponse, number: number) => unknown;

export async function startMock(t: TestContext, handler: MockHandler): Promise<MockServer> {
  const requests: IncomingMessage[] = [];
  const server = createServer((request, response) => void handler(request, response, requests.push(request)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, server, requests };
}

export function sendError(response: ServerResponse, status: number, code: string, headers: Record<string, string> = {}): void {
  response.writeHead(status, headers).end(`<Error><Code>${code}</Code><Message>no</Message><Token-0>a-secret</Token-0></Error>`);
}
