/**
 * Tests the one-time import of bootstrap users from broker configs. A password that was changed or deleted afterward must never
 * be restored.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey, ErrorCode, registerFirstUsersKey, type RegisterFirstUsersResponse } from '@jackdaw/protocol';
import { decodeSnapshot, encodeSnapshot } from '../../src/index.ts';
import { testUuid, TestController } from '../fixtures.ts';

const saslListener = [{ name: 'SASL_SSL', host: 'host', port: 9092, securityProtocol: 3 }];

/** Sends a broker's bootstrap users, as a map from name to a stand-in for the password. */
function importUsers(cluster: TestController, brokerId: number, users: Readonly<Record<string, string>>): number {
  const body = {
    brokerId,
    brokerEpoch: cluster.epochOf(brokerId),
    users: Object.entries(users).map(([name, password]) => credential(name, password)),
  };
  return (cluster.handle(registerFirstUsersKey, body).response as RegisterFirstUsersResponse).errorCode;
}

function credential(name: string, password: string) {
  const key = bytesOf(password);
  return { name, mechanism: 2, salt: Uint8Array.of(1), storedKey: key, serverKey: key, iterations: 4_096 };
}

const bytesOf = (text: string): Uint8Array => Uint8Array.from(text, (letter) => letter.charCodeAt(0));

function passwords(cluster: TestController): Record<string, string> {
  const text = (key: Uint8Array | undefined): string => String.fromCharCode(...(key ?? []));
  return Object.fromEntries([...cluster.committed.access.users].map(([name, all]) => [name, text(all.get(2)?.storedKey)]));
}

function remove(cluster: TestController, name: string): void {
  cluster.handle(ApiKey.AlterUserScramCredentials, { deletions: [{ name, mechanism: 2 }], upsertions: [] });
}

/** Restarts the broker as a new incarnation. */
function restart(cluster: TestController, brokerId: number): void {
  cluster.nowMs += 60_000;
  cluster.tick();
  cluster.startBroker(brokerId, { incarnationId: testUuid('J', cluster.nowMs), listeners: saslListener });
}

test('only brokers running at the time of the first import can add bootstrap users', () => {
  const cluster = TestController.withBrokers([1, 2]);
  assert.equal(importUsers(cluster, 1, { admin: 'first' }), ErrorCode.NONE);
  assert.equal(importUsers(cluster, 2, { admin: 'second', bob: 'his' }), ErrorCode.NONE);
  assert.deepEqual(passwords(cluster), { admin: 'first', bob: 'his' });
  cluster.startBroker(3);
  restart(cluster, 2);
  for (const brokerId of [2, 3]) assert.equal(importUsers(cluster, brokerId, { carol: 'hers' }), ErrorCode.NONE);
  assert.deepEqual(passwords(cluster), { admin: 'first', bob: 'his' });
});

test('no broker can reimport a deleted user', () => {
  const cluster = TestController.withBrokers([1, 2]);
  importUsers(cluster, 1, { admin: 'first' });
  remove(cluster, 'admin');
  cluster.startBroker(3);
  for (const brokerId of [1, 2, 3]) importUsers(cluster, brokerId, { admin: 'first' });
  assert.deepEqual(passwords(cluster), {});
});

test('a user deleted before the first import is not recreated', () => {
  const cluster = TestController.withBrokers([1]);
  cluster.handle(ApiKey.AlterUserScramCredentials, {
    deletions: [],
    upsertions: [{ name: 'admin', mechanism: 2, iterations: 4_096, salt: bytesOf('s'), saltedPassword: bytesOf('own') }],
  });
  remove(cluster, 'admin');
  importUsers(cluster, 1, { admin: 'first' });
  assert.deepEqual(passwords(cluster), {});
});

test('an existing user keeps its password, also after a failover and a snapshot', () => {
  const cluster = TestController.withBrokers([1, 2]);
  importUsers(cluster, 1, { admin: 'first' });
  cluster.handle(ApiKey.AlterUserScramCredentials, {
    deletions: [],
    upsertions: [{ name: 'admin', mechanism: 2, iterations: 4_096, salt: bytesOf('s'), saltedPassword: bytesOf('new') }],
  });
  cluster.failOver();
  importUsers(cluster, 2, { admin: 'first' });
  assert.match(passwords(cluster)['admin'] ?? '', /new$/);
  const { appliedIndex: index, appliedTerm: term, firstUsersEnd } = cluster.committed;
  assert.ok(firstUsersEnd !== null && firstUsersEnd > 0);
  assert.equal(decodeSnapshot(encodeSnapshot(cluster.committed), { index, term }).firstUsersEnd, firstUsersEnd);
});

test('an import that was lost in a failover can be repeated', () => {
  const cluster = TestController.withBrokers([1]);
  cluster.isCommitting = false;
  importUsers(cluster, 1, { admin: 'first' });
  cluster.isCommitting = true;
  cluster.failOver();
  assert.deepEqual(passwords(cluster), {});
  importUsers(cluster, 1, { admin: 'first' });
  assert.deepEqual(passwords(cluster), { admin: 'first' });
});

test('the users in the config of a 0.2.0 cluster can be imported after its level was raised automatically', () => {
  const cluster = TestController.withBrokers([]);
  cluster.startBroker(1, { listeners: saslListener });
  cluster.useLevel(1);
  cluster.bootstrap();
  restart(cluster, 1);
  importUsers(cluster, 1, { admin: 'first' });
  assert.deepEqual(passwords(cluster), { admin: 'first' });
});

test('a broker with a stale epoch cannot import users', () => {
  const cluster = TestController.withBrokers([1]);
  const users = [credential('admin', 'first')];
  const stale = { brokerId: 1, brokerEpoch: cluster.epochOf(1) - 1, users };
  const response = cluster.handle(registerFirstUsersKey, stale).response as RegisterFirstUsersResponse;
  assert.equal(response.errorCode, ErrorCode.STALE_BROKER_EPOCH);
  assert.deepEqual(passwords(cluster), {});
});
