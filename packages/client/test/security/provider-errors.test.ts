/** Tests how the error responses of an identity provider, or of a firewall in front of it, are reported. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test, type TestContext } from 'node:test';
import { requestJson } from '../../src/security/exports.ts';
import { OpenIdClient } from '../../src/security/openid.ts';

/** Starts a provider whose token endpoint always gives this response, and returns its URL. */
async function startProvider(t: TestContext, status: number, body: string): Promise<string> {
  const server = createServer(({ url, headers }, response) => {
    const issuer = `http://${headers.host}`;
    if (url === '/token') response.writeHead(status).end(body);
    else response.end(JSON.stringify({ issuer, token_endpoint: `${issuer}/token` }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function refreshAt(issuer: string): Promise<unknown> {
  return new OpenIdClient({ issuer, clientId: 'cli', clientSecret: null, scope: '', tls: {} }).refresh('a-secret');
}

test("an error has the provider's description, without the secret that it quotes", async (t) => {
  const issuer = await startProvider(t, 400, '{"error": "invalid_grant", "error_description": "a-secret has expired"}');
  const message = /invalid_grant: \[hidden\] has expired/;
  const request = { url: `${issuer}/token`, method: 'POST', body: 'assertion=a-secret', timeoutMs: 10_000 } as const;
  await assert.rejects(requestJson(request), { status: 400, message });
  await assert.rejects(refreshAt(issuer), { kind: 'denied', message });
});

test("a firewall's 403 is an outage with its own reason, and does not end a login", async (t) => {
  const issuer = await startProvider(t, 403, 'request blocked');
  await assert.rejects(refreshAt(issuer), { kind: 'unreachable', message: /status 403 \(request blocked\)$/ });
});
