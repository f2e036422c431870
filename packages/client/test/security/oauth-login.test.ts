/** Tests Kafka's OAuth client settings against a mock token endpoint that has a private CA. */
import assert from 'node:assert/strict';
import { generateKeyPairSync, verify } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, beforeEach, test } from 'node:test';
import { authenticate } from '../../src/sasl.ts';
import { clientSecurity, newAuthority, newCertificate, type OAuthLoginOptions } from '../../src/security/exports.ts';

const directory = mkdtempSync(join(tmpdir(), 'jackdaw-oauth-'));
const authority = newAuthority(Date.now());
const { key, certificate: cert } = newCertificate(authority, { name: 'idp', hosts: ['127.0.0.1'], nowMs: Date.now() });
const requests: Record<string, string>[] = [];
/** The statuses of the next responses. */
const statuses: number[] = [];
const server = createServer({ key, cert }, (request, response) => {
  void text(request).then((body) => {
    requests.push({
      ...Object.fromEntries(new URLSearchParams(body)),
      login: atob(request.headers.authorization?.slice(6) ?? ''),
    });
    return response.writeHead(statuses.shift() ?? 200).end('{"access_token":"t","expires_in":3600}');
  });
}).listen(0, '127.0.0.1');
await once(server, 'listening');
beforeEach(() => void requests.splice(0));
after(() => {
  server.close().closeAllConnections();
  rmSync(directory, { recursive: true });
});

function fileWith(name: string, content: string | Buffer): string {
  writeFileSync(join(directory, name), content);
  return join(directory, name).replaceAll('\\', '/');
}

const trust = `ssl.truststore.type="PEM" ssl.truststore.location="${fileWith('ca.pem', authority.certificate)}"`;
const secret = 'clientId="app" clientSecret="a+b/c="';

/** `settings` are named without their prefix `sasl.oauthbearer.`. Any warning fails the test, unless `options` handles it. */
function loginWith(settings: Record<string, string>, jaas = secret, options: OAuthLoginOptions = { onWarning: assert.fail }) {
  const properties = new Map([
    ['security.protocol', 'SASL_PLAINTEXT'],
    ['sasl.mechanism', 'OAUTHBEARER'],
    ['sasl.jaas.config', `OAuthBearerLoginModule required ${jaas} ${trust};`],
    ['sasl.login.callback.handler.class', 'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler'],
    ['sasl.oauthbearer.token.endpoint.url', `https://127.0.0.1:${(server.address() as AddressInfo).port}/token`],
  ]);
  for (const [name, value] of Object.entries(settings)) properties.set(`sasl.oauthbearer.${name}`, value);
  const { sasl } = clientSecurity(properties, options);
  assert.ok(sasl?.mechanism === 'OAUTHBEARER');
  return sasl;
}

test('a client secret is URL-encoded on request, and concurrent logins share a token', async () => {
  const { token } = loginWith({ scope: 'kafka' });
  assert.deepEqual([...(await Promise.all([token(), token()])), await token()], ['t', 't', 't']);
  await loginWith({ 'header.urlencode': 'true' }).token();
  assert.deepEqual(requests, [
    { grant_type: 'client_credentials', scope: 'kafka', login: 'app:a+b/c=' },
    { grant_type: 'client_credentials', login: 'app:a%2Bb%2Fc%3D' },
  ]);
});

test('status 503 is retried, status 401 is not, and a failure is not cached', async () => {
  const { token } = loginWith({});
  statuses.push(503, 401);
  await assert.rejects(token(), { name: 'HttpError', status: 401 });
  assert.equal(await token(), 't');
});

test('a mirror does not open the truststore that its JAAS options name', async () => {
  await assert.rejects(loginWith({}, secret, { ignoresJaasTls: true }).token(), /certificate/);
});

test('an assertion file replaces the client secret, and may be rotated', async () => {
  const { token } = loginWith({ 'assertion.file': fileWith('jwt', 'old') }, 'clientId="app"');
  fileWith('jwt', 'new\n');
  await token();
  const type = 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer';
  assert.deepEqual(requests, [
    { grant_type: 'client_credentials', client_id: 'app', client_assertion_type: type, client_assertion: 'new', login: '' },
  ]);
});

test('the JWT bearer grant signs the template and the configured claims', async () => {
  const pairs = {
    RS256: generateKeyPairSync('rsa', { modulusLength: 2048 }),
    ES256: generateKeyPairSync('ec', { namedCurve: 'P-256' }),
  };
  for (const [alg, { privateKey, publicKey }] of Object.entries(pairs)) {
    const pem = privateKey.export({ type: 'pkcs8', format: 'pem', cipher: 'aes-256-cbc', passphrase: 'p' });
    const settings = {
      'jwt.retriever.class': 'org.apache.kafka.common.security.oauthbearer.JwtBearerJwtRetriever',
      'assertion.algorithm': alg,
      'assertion.private.key.file': fileWith('key.pem', pem),
      'assertion.private.key.passphrase': 'p',
      'assertion.template.file': fileWith('template.json', '{"header":{"kid":"k"},"payload":{"aud":"idp","iss":"x"}}'),
      'assertion.claim.iss': 'app',
      'assertion.claim.exp.seconds': '10',
      'assertion.claim.jti.include': 'true',
    };
    await loginWith(settings, '').token();
    const { assertion = '', grant_type: grant } = requests.pop() ?? {};
    assert.equal(grant, 'urn:ietf:params:oauth:grant-type:jwt-bearer');
    const part = (i: number): Buffer => Buffer.from(assertion.split('.')[i] ?? '', 'base64url');
    const signed = Buffer.from(assertion.slice(0, assertion.lastIndexOf('.')));
    assert.ok(verify('sha256', signed, { key: publicKey, dsaEncoding: 'ieee-p1363' }, part(2)));
    assert.deepEqual(JSON.parse(part(0).toString()), { kid: 'k', alg, typ: 'JWT' });
    const { iat, jti, ...claims } = JSON.parse(part(1).toString()) as { iat: number; jti: string };
    assert.deepEqual([claims, jti.length], [{ aud: 'idp', iss: 'app', exp: iat + 10, nbf: iat - 60 }, 36]);
    assert.throws(() => loginWith({ ...settings, 'assertion.private.key.passphrase': 'q' }, ''), /passphrase is wrong/);
  }
});

test('SASL extensions are sent with the token', async () => {
  const sent: unknown[] = [];
  const call = <Body>(_api: unknown, draft: unknown): Promise<Body> => {
    sent.push(draft);
    return Promise.resolve({ errorCode: 0, authBytes: [] } as Body);
  };
  await authenticate({ address: '', call }, loginWith({}, `${secret} extension_logicalCluster="c1"`));
  assert.deepEqual(sent[1], { authBytes: Buffer.from('n,,\u0001auth=Bearer t\u0001logicalCluster=c1\u0001\u0001') });
});

test('an unused or invalid setting causes a warning, and a missing one an error', () => {
  const warnings: string[] = [];
  const unused = { 'expected.issuer': 'idp', 'jwt.retriever.class': 'com.example.Retriever' };
  loginWith(unused, `${secret} password="p"`, { onWarning: (warning) => void warnings.push(warning) });
  const names = 'sasl.oauthbearer.expected.issuer, sasl.oauthbearer.jwt.retriever.class, password in sasl.jaas.config';
  assert.deepEqual(warnings, [`these OAuth settings have no effect: ${names}`]);
  loginWith({ 'header.urlencode': 'yes' }, secret, { onWarning: (warning) => void warnings.push(warning) });
  assert.match(warnings.join(), /"yes" must be true or false/);
  assert.throws(() => loginWith({ 'assertion.claim.iss': 'app' }), /private\.key\.file .* is required/);
});

test('a rejected token is renewed once, however many requests report it', async () => {
  const { token } = loginWith({});
  const rejected = await token();
  await token('an older one');
  assert.equal(requests.length, 1);
  await Promise.all([token(rejected), token(rejected)]);
  assert.equal(requests.length, 2);
});
