/** Tests which schema registries receive the cluster's credentials. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, test } from 'node:test';
import { jackdaw } from '../jackdaw-process.ts';

const seen: (string | undefined)[] = [];
const registry = createServer((request, response) => {
  seen.push(request.headers.authorization);
  response.end('[]');
});
const kafka = ['security.protocol=SASL_PLAINTEXT', 'sasl.mechanism=PLAIN', 'sasl.username=anna', 'sasl.password=secret'];
const basic = (login: string) => `Basic ${Buffer.from(login).toString('base64')}`;

before(() => new Promise<void>((resolve) => registry.listen(0, '127.0.0.1', resolve)));
after(() => registry.close());

/** Returns the Authorization header that the registry receives. No broker is contacted, because the registry URL is given. */
async function loginSent(bootstrap: string, ...properties: readonly string[]): Promise<string | undefined> {
  const { port } = registry.address() as AddressInfo;
  const given = [...kafka, ...properties].flatMap((property) => ['--command-property', property]);
  const { code, stderr } = await jackdaw([
    ...`schema list --schema-registry 127.0.0.1:${port} -b ${bootstrap}`.split(' '),
    ...given,
  ]);
  assert.equal(code, 0, stderr);
  return seen.pop();
}

test('cluster credentials go to a registry on a bootstrap host, and elsewhere only with SASL_INHERIT', async () => {
  assert.equal(await loginSent('127.0.0.1:1'), basic('anna:secret'));
  assert.equal(await loginSent('kafka.invalid:1'), undefined);
  assert.equal(await loginSent('kafka.invalid:1', 'basic.auth.credentials.source=SASL_INHERIT'), basic('anna:secret'));
  assert.equal(await loginSent('kafka.invalid:1', 'basic.auth.user.info=bob:other'), basic('bob:other'));
});

test("a request is repeated once with a new token after a 401, and then fails with the registry's reason", async (t) => {
  let [issued, rejections] = [0, 1];
  const sent: string[] = [];
  const server = createServer(({ url, headers: { authorization = '' } }, response) => {
    if (url === '/token') return void response.end(JSON.stringify({ access_token: `token-${++issued}`, expires_in: 3_600 }));
    sent.push(authorization);
    if (rejections-- > 0) response.writeHead(401).end(`${authorization} was revoked`);
    else response.end('[]');
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const oauth = [`token.endpoint.url=${url}/token`, 'client.credentials.client.id=app', 'client.credentials.client.secret=s'];
  const properties = [
    'security.protocol=SASL_PLAINTEXT',
    'sasl.mechanism=OAUTHBEARER',
    ...oauth.map((one) => `sasl.oauthbearer.${one}`),
  ];
  const args = ['schema', 'list', '--schema-registry', url, '-b', '127.0.0.1:1', ...properties.flatMap((one) => ['-X', one])];
  assert.equal((await jackdaw(args)).code, 0);
  assert.deepEqual(sent.splice(0).slice(0, 2), ['Bearer token-1', 'Bearer token-2']);
  rejections = Infinity;
  assert.match((await jackdaw(args)).stderr, /Bearer \[hidden\] was revoked/);
  assert.deepEqual(sent, ['Bearer token-3', 'Bearer token-4']);
});
