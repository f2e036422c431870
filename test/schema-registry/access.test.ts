/** Tests authentication in the schema registry, and its authorization through topic ACLs. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { createAcls, setPassword, type Acl } from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { requestRegistry, basic, recordWith, registryConfig, type RegistryRequest } from './registry-client.ts';

let cluster: TestCluster;

before(async () => {
  cluster = await startCluster({
    brokers: 3,
    config: {
      ...registryConfig,
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS;User:boss',
      'connection.failed.authentication.delay.ms': 0,
    },
  });
  const client = await cluster.client();
  for (const name of ['boss', 'writer', 'reader']) {
    await setPassword(client, name, { password: `${name}-secret`, mechanisms: ['SCRAM-SHA-256'], iterations: 4_096 });
  }
  const on = (user: string, operation: Acl['operation']): Acl => ({
    principal: `User:${user}`,
    host: '*',
    permission: 'ALLOW',
    patternType: 'LITERAL',
    operation,
    resourceType: 'TOPIC',
    resourceName: 'orders',
  });
  const acls = [on('writer', 'WRITE'), on('writer', 'ALTER_CONFIGS'), on('reader', 'READ')];
  for (const { error } of await createAcls(client, acls)) assert.equal(error, undefined);
  // Brokers apply metadata in order, so one that knows a user who was created last also knows the ACLs.
  await setPassword(client, 'guest', { password: 'guest-secret', mechanisms: ['SCRAM-SHA-256'], iterations: 4_096 });
  for (const broker of [1, 2, 3]) {
    await cluster.waitFor('the users', async () => (await as('guest', ['GET', '/'], { broker })) === 200);
  }
});
after(() => cluster.stop());

/** Sends a request as the user. Returns the registry's error code if there is one, and otherwise the HTTP status. */
async function as(user: string, what: readonly [string, string], options: RegistryRequest = {}): Promise<number> {
  const headers = user === '' ? {} : basic(`${user}:${user}-secret`);
  const { status, body } = await requestRegistry(cluster, what, { ...options, headers });
  return (body as { readonly error_code?: number }).error_code ?? status;
}

test('a missing or wrong login is rejected with 401', async () => {
  assert.equal(await as('', ['GET', '/subjects']), 401);
  assert.equal((await requestRegistry(cluster, ['GET', '/subjects'], { headers: basic('boss:guess') })).status, 401);
});

test('registering a schema requires write access to its topic, and reading it requires read access', async () => {
  const register = ['POST', '/subjects/orders-value/versions'] as const;
  for (const broker of [1, 2, 3]) assert.equal(await as('writer', register, { body: recordWith(broker), broker }), 200);
  assert.equal(await as('reader', register, { body: recordWith(4) }), 403);
  assert.equal(await as('writer', ['POST', '/subjects/salaries-value/versions'], { body: recordWith(1) }), 403);
  for (const user of ['writer', 'reader', 'boss']) {
    assert.equal(await as(user, ['GET', '/schemas/ids/1']), 200, user);
    assert.equal(await as(user, ['GET', '/subjects/orders-value/versions/1']), 200, user);
  }
  assert.equal(await as('guest', ['GET', '/schemas/ids/1']), 403);
  assert.equal(await as('guest', ['GET', '/subjects/orders-value/versions/1']), 403);
});

test('subject lists include only what the caller is authorized to see', async () => {
  assert.equal(await as('boss', ['POST', '/subjects/salaries-value/versions'], { body: recordWith(1, 'Salary') }), 200);
  const subjects = async (user: string): Promise<unknown> =>
    (await requestRegistry(cluster, ['GET', '/subjects'], { headers: basic(`${user}:${user}-secret`) })).body;
  assert.deepEqual(await subjects('boss'), ['orders-value', 'salaries-value']);
  assert.deepEqual(await subjects('reader'), ['orders-value']);
  assert.deepEqual(await subjects('guest'), []);
});

test('setting compatibility requires permission to configure the topic, or the cluster for the global level', async () => {
  const body = { compatibility: 'FULL' };
  assert.equal(await as('writer', ['PUT', '/config/orders-value'], { body }), 200);
  assert.equal(await as('reader', ['PUT', '/config/orders-value'], { body }), 403);
  assert.equal(await as('writer', ['PUT', '/config'], { body }), 403);
  assert.equal(await as('writer', ['DELETE', '/subjects/orders-value'], { broker: 2 }), 403);
  assert.equal(await as('boss', ['PUT', '/config'], { body, broker: 3 }), 200);
});
