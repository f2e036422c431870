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
