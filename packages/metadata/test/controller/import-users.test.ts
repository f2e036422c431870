/** Tests ImportUsers: each user is imported atomically with its stored keys, and existing users are replaced only on request. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey, errorName, userImportOutcomes, type ImportUsersRequest, type ImportUsersResponse } from '@jackdaw/protocol';
import { TestController } from '../fixtures.ts';

type User = ImportUsersRequest['users'][number];

/** Builds a credential whose keys are filled with the number `password`. */
function credential(mechanism: number, password: number): User['credentials'][number] {
  const key = new Uint8Array(mechanism === 1 ? 32 : 64).fill(password);
  return { mechanism, salt: Uint8Array.of(7), storedKey: key, serverKey: key, iterations: 4_096 };
}

function importUsers(cluster: TestController, users: User[], options: Partial<ImportUsersRequest> = {}): string[] {
  const request = { users, replaces: false, validateOnly: false, ...options };
  const { errorCode, errorMessage, results } = cluster.handle(ApiKey.ImportUsers, request).response as ImportUsersResponse;
  if (errorCode !== 0) return [`${errorName(errorCode)}: ${errorMessage}`];
  return results.map((result) => result.errorMessage ?? Object.keys(userImportOutcomes)[result.outcome] ?? '');
}

function passwords(cluster: TestController): string[] {
  return [...cluster.committed.access.users].flatMap(([name, all]) =>
    Array.from(all, ([mechanism, { storedKey }]) => `${name} ${mechanism} ${storedKey[0]}`),
  );
}

test('an existing user is kept by default, and replacing it removes all old credentials', () => {
  const cluster = TestController.withBrokers([1]);
  const first = { name: 'alice', credentials: [credential(1, 10), credential(2, 10)] };
  const second = { name: 'alice', credentials: [credential(2, 20)] };
  assert.deepEqual(importUsers(cluster, [first], { validateOnly: true }), ['created']);
  assert.deepEqual(passwords(cluster), []);
  assert.deepEqual(importUsers(cluster, [first]), ['created']);
  assert.deepEqual(importUsers(cluster, [first], { replaces: true }), ['same']);
  assert.deepEqual(importUsers(cluster, [second]), ['kept']);
  assert.deepEqual(importUsers(cluster, [second], { replaces: true, validateOnly: true }), ['replaced']);
  assert.deepEqual(passwords(cluster), ['alice 1 10', 'alice 2 10']);
  assert.deepEqual(importUsers(cluster, [second], { replaces: true }), ['replaced']);
  assert.deepEqual(passwords(cluster), ['alice 2 20']);
});

test('a user with an invalid credential is rejected, and the other users are imported', () => {
  const cluster = TestController.withBrokers([1]);
  const good = credential(1, 10);
  const odd = [{ mechanism: 3 }, { mechanism: 1 }, { iterations: 4_095 }, { iterations: 16_385 }, { salt: new Uint8Array(0) }];
  const users = [...odd, { serverKey: new Uint8Array(32) }, {}].map((fields, i) => ({
    name: `user-${i}`,
    credentials: [good, { ...credential(2, 10), ...fields }],
  }));
  assert.deepEqual(importUsers(cluster, [...users, { name: '', credentials: [good] }, { name: 'none', credentials: [] }]), [
    'mechanism 3 is neither 1 (SCRAM-SHA-256) nor 2 (SCRAM-SHA-512)',
    'the user has two credentials for one mechanism',
    'the iteration count is 4095, but must be between 4096 and 16384',
    'the iteration count is 16385, but must be between 4096 and 16384',
    'the salt is 0 bytes long, but must be between 1 and 256',
    'a key is 32 bytes long, but its mechanism requires 64',
    'created',
    'the name is empty',
    'the user has no credential',
  ]);
  assert.deepEqual(passwords(cluster), ['user-6 1 10', 'user-6 2 10']);
});

test('a request is rejected if it is too large or repeats a user', () => {
  const cluster = TestController.withBrokers([]);
  const alice = { name: 'alice', credentials: [credential(1, 10)] };
  const many = Array.from({ length: 1_001 }, (_, i) => ({ ...alice, name: `user-${i}` }));
  assert.match(importUsers(cluster, many).join(), /^INVALID_REQUEST: .* 1001 users; the limit is 1000/);
  assert.match(importUsers(cluster, [alice, alice]).join(), /^DUPLICATE_RESOURCE/);
  assert.deepEqual(passwords(cluster), []);
});
