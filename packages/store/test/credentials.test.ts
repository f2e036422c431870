/** Tests temporary credentials against mock services on loopback. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { CredentialProvider } from '../src/s3/credential-provider.ts';
import { findCredentialSource } from '../src/s3/credential-source.ts';
import { sendError, startMock } from './mock-server.ts';
import { rejectsAs } from './store-contract.ts';

const hourMs = 3_600_000;
const location = { region: 'test', isFips: false, isDualStack: false };

function jsonCredentials(number: number): string {
  const Expiration = new Date(number * hourMs).toISOString();
  return JSON.stringify({ AccessKeyId: `id-${number}`, SecretAccessKey: 'secret', Token: 'token', Expiration });
}

function newTokenFile(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-token-'));
  t.after(() => rmSync(directory, { recursive: true }));
  return join(directory, 'token');
}

test('a web identity token is exchanged at STS, and read again for each renewal', async (t) => {
  const { url } = await startMock(t, async (request, response) => {
    const form = new URLSearchParams(await text(request));
    if (form.get('Action') !== 'AssumeRoleWithWebIdentity' || form.get('RoleArn') !== 'arn:role')
      return sendError(response, 400, 'Bad');
    const keys = `<AccessKeyId>for-${form.get('WebIdentityToken')}</AccessKeyId><SecretAccessKey>s</SecretAccessKey>`;
    response.end(`<Credentials>${keys}<SessionToken>t</SessionToken><Expiration>1970-01-01T01:00:00Z</Expiration></Credentials>`);
  });
  const tokenFile = newTokenFile(t);
  const env = { AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile, AWS_ROLE_ARN: 'arn:role', AWS_ENDPOINT_URL_STS: url };
  const provider = new CredentialProvider(findCredentialSource({}, env, location), () => 0);
  await rejectsAs('denied', provider.get(), /cannot read the token/);
  writeFileSync(tokenFile, 'first\n');
  const first = await provider.get();
  assert.deepEqual(first, { accessKeyId: 'for-first', secretAccessKey: 's', sessionToken: 't', expiresMs: hourMs });
  writeFileSync(tokenFile, 'second');
  provider.cache?.onRejected(first, 'expired');
  assert.equal((await provider.get()).accessKeyId, 'for-second');
});

test("STS's throttling and its failure to reach the identity provider are retriable, and a wrong token is not", async (t) => {
  const cases = [
    ['IDPCommunicationError', 'unavailable'],
    ['Throttling', 'unavailable'],
    ['InvalidIdentityToken', 'denied'],
  ] as const;
  const { url } = await startMock(t, (_request, response, number) => sendError(response, 400, cases[number - 1]?.[0] ?? ''));
  const tokenFile = newTokenFile(t);
  writeFileSync(tokenFile, 'token');
  const provider = new CredentialProvider({ kind: 'webIdentity', stsUrl: url, roleArn: 'arn:role', sessionName: 's', tokenFile });
  for (const [code, kind] of cases) await rejectsAs(kind, provider.get(), new RegExp(code));
});

test('container credentials are shared, renewed before they expire, and outlast an outage of the service', async (t) => {
  const { url, server, requests } = await startMock(t, (_request, response, number) =>
    number === 1 ? response.end(jsonCredentials(1)) : sendError(response, 503, 'Down'),
  );
  const env = { AWS_CONTAINER_CREDENTIALS_FULL_URI: `${url}/v1`, AWS_CONTAINER_AUTHORIZATION_TOKEN: 'Bearer abc' };
  let nowMs = 0;
  const provider = new CredentialProvider(findCredentialSource({}, env, location), () => nowMs);
  await Promise.all([provider.get(), provider.get()]);
  await provider.get();
  assert.deepEqual(
    requests.map(({ headers }) => headers.authorization),
    ['Bearer abc'],
  );

  nowMs = hourMs - 60_000;
  const renewal = once(server, 'request');
  assert.equal((await provider.get()).accessKeyId, 'id-1');
  await renewal;
  nowMs = hourMs;
  await rejectsAs('unavailable', provider.get(), /HTTP 503 Down/);
});

test('a configured metadata service is asked with a session token', async (t) => {
  const { url } = await startMock(t, ({ method, url: path, headers }, response) => {
    if (method === 'PUT' && path === '/latest/api/token') response.end('session');
    else if (headers['x-aws-ec2-metadata-token'] !== 'session') response.writeHead(401).end();
    else response.end(path === '/latest/meta-data/iam/security-credentials/broker-role' ? jsonCredentials(1) : 'broker-role\n');
  });
  const provider = new CredentialProvider(findCredentialSource({ instanceMetadataUrl: url }, {}, location), () => 0);
  assert.equal((await provider.get()).accessKeyId, 'id-1');
});

test('a malformed response is reported without its content', async (t) => {
  const { url } = await startMock(t, (_request, response) => response.end('{"SecretAccessKey": a-secret'));
  const provider = new CredentialProvider({ kind: 'container', url, token: null, tokenFile: null });
  await rejectsAs('unavailable', provider.get(), /failed: the response has no access key, secret key or expiration$/);
});
