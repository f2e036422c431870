/** Tests that access ends on every broker when a user is deleted, and that a token never becomes a user with a password. */
import assert from 'node:assert/strict';
import { after, before, test, type TestContext } from 'node:test';
import {
  apis,
  Connection,
  createAcls,
  deleteUser,
  listUsers,
  resolveOptions,
  scramMechanismNames,
  setPassword,
  type ClientOptions,
  type Cluster,
  type Outcome,
} from '@jackdaw/client';
import { expectDefined } from '@jackdaw/base';
import { retryUntil } from '@jackdaw/harness';
import { ErrorCode } from '@jackdaw/protocol';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { oauthSettings, tokenOf } from './signed-tokens.ts';

type Sasl = NonNullable<ClientOptions['sasl']>;

let cluster: TestCluster;
let admin: Cluster;

before(async () => {
  cluster = await startCluster({
    brokers: 3,
    secure: true,
    config: {
      ...oauthSettings,
      'sasl.enabled.mechanisms': 'SCRAM-SHA-256,SCRAM-SHA-512,PLAIN,OAUTHBEARER',
      'listener.name.sasl_ssl.plain.sasl.jaas.config':
        'org.apache.kafka.common.security.plain.PlainLoginModule required user_configured="secret";',
      'jackdaw.sasl.oauthbearer.shared.users': 'migrating,sharing',
      'authorizer.class.name': 'StandardAuthorizer',
      'delegation.token.secret.key': 'secret',
    },
  });
  admin = await cluster.client();
});
after(() => cluster.stop());

function withPassword(username: string, password = 'secret'): Sasl {
  return { mechanism: 'SCRAM-SHA-512', username, password };
}

function withAccessToken(name: string, claims: object = {}): Sasl {
  return { mechanism: 'OAUTHBEARER', token: () => Promise.resolve(tokenOf(name, [], 3_600, claims)) };
}

async function open(context: TestContext, sasl: Sasl, brokerId = 1): Promise<Connection> {
  const options = resolveOptions({ bootstrapServers: cluster.bootstrapServers, tls: { ca: cluster.login?.ca }, sasl });
  const connection = await Connection.open({ host: '127.0.0.1', port: cluster.broker(brokerId).broker?.port ?? 0 }, options);
  context.after(() => connection.close());
  return connection;
}

function openOnAll(context: TestContext, sasl: Sasl): Promise<Connection[]> {
  return Promise.all(cluster.brokers.map(({ id }) => retryUntil('the login', () => open(context, sasl, id))));
}

function createUser(name: string, password = 'secret'): Promise<void> {
  return setPassword(admin, name, { password, mechanisms: scramMechanismNames, iterations: 4_096 });
}

async function removeUser(name: string): Promise<Outcome> {
  return deleteUser(admin, expectDefined((await listUsers(admin, [name]))[0], 'the user exists'));
}

async function createDelegationToken(connection: Connection, owner: string | null = null): Promise<Sasl> {
  const request = { renewers: [], maxLifetimeMs: -1, ownerPrincipalType: 'User', ownerPrincipalName: owner };
  const { errorCode, tokenId, hmac } = await connection.call(apis.createDelegationToken, request);
  assert.equal(errorCode, ErrorCode.NONE);
  return {
    mechanism: 'SCRAM-SHA-512',
    username: tokenId,
    password: Buffer.from(hmac).toString('base64'),
    isDelegationToken: true,
  };
}

function isOpen(connection: Connection): Promise<boolean> {
  return connection.call(apis.describePrincipal, {}).then(
    () => true,
    () => false,
  );
}

async function expectClosed(connections: readonly Connection[]): Promise<void> {
  for (const connection of connections) await cluster.waitFor('the disconnect', async () => !(await isOpen(connection)));
}

async function allow(name: string, resourceType: 'USER' | 'CLUSTER', resourceName: string): Promise<void> {
  const acl = { host: '*', operation: 'ALL', permission: 'ALLOW', patternType: 'LITERAL' } as const;
  await createAcls(admin, [{ ...acl, principal: `User:${name}`, resourceType, resourceName }]);
}

test('deleting a user ends its connections and the delegation tokens that it owns or requested, on all brokers', async (t) => {
  await allow('leaver', 'USER', '*');
  for (const name of ['leaver', 'stayer']) await createUser(name);
  const [ofLeaver, ofStayer] = [await openOnAll(t, withPassword('leaver')), await openOnAll(t, withPassword('stayer'))];
  const [leaver, stayer] = [expectDefined(ofLeaver[0], 'connected'), expectDefined(ofStayer[0], 'connected')];
  const tokens = [await createDelegationToken(leaver), await createDelegationToken(leaver, 'stayer')];
  for (const token of tokens) ofLeaver.push(...(await openOnAll(t, token)));
  ofStayer.push(...(await openOnAll(t, await createDelegationToken(stayer))));

  assert.equal((await removeUser('leaver')).error, undefined);
  await expectClosed(ofLeaver);
  for (const token of tokens) await assert.rejects(open(t, token), /Authentication failed/);
  for (const connection of ofStayer) assert.ok(await isOpen(connection));
});

test('a new password, or the removal of one mechanism, closes no connection', async (t) => {
  await createUser('rotating');
  const connections = await openOnAll(t, withPassword('rotating'));
  await createUser('rotating', 'new');
  await deleteUser(admin, { name: 'rotating', mechanisms: { 'SCRAM-SHA-512': 4_096 } });
  await createUser('marker');
  await openOnAll(t, withPassword('marker'));
  for (const connection of connections) assert.ok(await isOpen(connection));
});

test('a user who deletes itself gets the response before its connection closes', async (t) => {
  await allow('quitter', 'CLUSTER', 'kafka-cluster');
  await setPassword(admin, 'quitter', { password: 'secret', mechanisms: ['SCRAM-SHA-512'], iterations: 4_096 });
  const connections = await openOnAll(t, withPassword('quitter'));
  const request = { deletions: [{ name: 'quitter', mechanism: 2 }], upsertions: [] };
  const response = await connections[0]?.call(apis.alterUserScramCredentials, request);
  assert.equal(response?.results[0]?.errorCode, ErrorCode.NONE);
  await expectClosed(connections);
});

test('the only super user cannot be deleted, and keeps all its credentials', async () => {
  const { username, password } = expectDefined(cluster.login, 'the cluster is secured');
  await createUser(username, password);
  const { error } = await removeUser(username);
  assert.equal(error?.code, ErrorCode.POLICY_VIOLATION);
  assert.match(error.message, /No super user could log in/);
  assert.deepEqual(Object.keys((await listUsers(admin, [username]))[0]?.mechanisms ?? {}).toSorted(), scramMechanismNames);
  assert.equal((await deleteUser(admin, { name: username, mechanisms: { 'SCRAM-SHA-256': 4_096 } })).error, undefined);
});

test('an access token is rejected for a SCRAM, PLAIN or anonymous user, unless the name is declared as shared', async (t) => {
  await createUser('migrating');
  await openOnAll(t, withPassword('migrating'));
  for (const name of [cluster.login?.username ?? '', 'configured', 'ANONYMOUS'])
    await assert.rejects(open(t, withAccessToken(name)));
  assert.match(cluster.logs(), /a user with a password has the same name.*shared\.users/);
  for (const name of ['migrating', 'newcomer']) assert.ok(await isOpen(await open(t, withAccessToken(name))));
});

test("an access token's connections and delegation tokens end when its name is given to a user with a password", async (t) => {
  const connections = await openOnAll(t, withAccessToken('squatter'));
  const token = await createDelegationToken(expectDefined(connections[0], 'connected'));
  connections.push(...(await openOnAll(t, token)));
  await createUser('squatter');
  await expectClosed(connections);
  await assert.rejects(open(t, token), /Authentication failed/);
});

test('a shared user, a PLAIN user and an existing SCRAM user keep their tokens when they get a password', async (t) => {
  await createUser('existing');
  await openOnAll(t, withPassword('existing'));
  const logins: Readonly<Record<string, Sasl>> = {
    sharing: withAccessToken('sharing'),
    configured: { mechanism: 'PLAIN', username: 'configured', password: 'secret' },
    existing: withPassword('existing'),
  };
  for (const [name, sasl] of Object.entries(logins)) {
    const token = await createDelegationToken(await open(t, sasl));
    await createUser(name, 'new');
    await openOnAll(t, withPassword(name, 'new'));
    assert.ok(await isOpen(await open(t, token)), name);
  }
});

test('a token without the groups claim is subject to every group DENY, and keeps its other permissions', async (t) => {
  const withoutClaim = await open(t, withAccessToken('hider', { groups: undefined }));
  const withoutGroups = await open(t, withAccessToken('hider'));
  await createDelegationToken(withoutClaim);
  const acl = { host: '*', operation: 'ALL', resourceType: 'TOPIC', patternType: 'PREFIXED' } as const;
  await createAcls(admin, [
    { ...acl, principal: 'User:*', permission: 'ALLOW', resourceName: 'shop.' },
    { ...acl, principal: 'Group:staff', permission: 'ALLOW', resourceName: 'staff.' },
    { ...acl, principal: 'Group:contractors', permission: 'DENY', resourceName: 'shop.secret' },
  ]);
  await createUser('second-marker');
  await openOnAll(t, withPassword('second-marker'));
  const visibleTo = async (connection: Connection): Promise<string[]> => {
    const topics = ['shop.open', 'shop.secret', 'staff.pay'].map((name) => ({ name }));
    const response = await connection.call(apis.metadata, { topics, allowAutoTopicCreation: false });
    return response.topics
      .filter(({ errorCode }) => errorCode !== ErrorCode.TOPIC_AUTHORIZATION_FAILED)
      .map(({ name }) => name ?? '');
  };
  assert.deepEqual(await visibleTo(withoutClaim), ['shop.open']);
  assert.deepEqual((await visibleTo(withoutGroups)).toSorted(), ['shop.open', 'shop.secret']);
  const { errorCode } = await withoutClaim.call(apis.createDelegationToken, { renewers: [], maxLifetimeMs: -1 });
  assert.equal(errorCode, ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
});
