/**
 * Tests that `jackdaw doctor` reports why a broker is not ready, using its admin port.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { createServer, type AddressInfo } from 'node:net';
import { test } from 'node:test';
import { jackdaw } from './jackdaw-process.ts';

test('doctor reports the unreachable voter when a waiting broker closes client connections', async (context) => {
  const reasons = ['the broker is joining the cluster', 'voter 2 of controller.quorum.voters is not reached at wrong-host:9093'];
  const admin = createHttpServer((_request, response) => {
    response.writeHead(503, { 'content-type': 'application/json' }).end(JSON.stringify({ status: 'unavailable', reasons }));
  });
  const kafka = createServer((socket) => socket.on('error', () => undefined).end());
  context.after(() => [admin, kafka].forEach((server) => server.close()));
  for (const server of [admin, kafka]) await once(server.listen(0, '127.0.0.1'), 'listening');
  const [adminPort, port] = [admin, kafka].map((server) => (server.address() as AddressInfo).port);
  const env = { JACKDAW_ADMIN_PORT: String(adminPort) };
  const { code, stdout } = await jackdaw(['doctor', '-b', `127.0.0.1:${port}`], { env });
  assert.equal(code, 3);
  assert.match(
    stdout,
    new RegExp(`broker with admin port ${adminPort}: is not ready: .*wrong-host:9093\n.*controller.quorum.voters`),
  );
});
