/** Tests layering several credential stores. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { layeredCredentials, type CredentialStore, type ScramCredential } from '../../../src/core/security/credentials.ts';

const credential = (iterations: number): ScramCredential => {
  const bytes = Uint8Array.of(iterations & 0xff);
  return { salt: bytes, storedKey: bytes, serverKey: bytes, iterations };
};

const storeOf = (users: Readonly<Record<string, ScramCredential>>): CredentialStore => ({
  scram: (user) => new Map(Object.entries(users)).get(user) ?? null,
  token: () => null,
});

test('the first store that has a user wins, and an unknown user yields null', () => {
  const first = credential(4096);
  const second = credential(8192);
  const store = layeredCredentials(storeOf({ alice: first }), storeOf({ alice: second, bob: second }));
  assert.equal(store.scram('alice', 'SCRAM-SHA-256'), first);
  assert.equal(store.scram('bob', 'SCRAM-SHA-256'), second);
  assert.equal(store.scram('__proto__', 'SCRAM-SHA-256'), null);
  assert.equal(store.token('alice', 'SCRAM-SHA-256'), null);
  assert.equal(layeredCredentials().scram('alice', 'SCRAM-SHA-512'), null);
});
