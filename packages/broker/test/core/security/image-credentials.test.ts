/** Tests looking up SCRAM users and delegation tokens in the metadata image. */
import assert from 'node:assert/strict';
import { pbkdf2Sync } from 'node:crypto';
import { test } from 'node:test';
import { decodeRecordBatch, MetadataDelta, MetadataImage, type AccessRecord } from '@jackdaw/metadata';
import { firstUsers } from '../../../src/core/security/first-users.ts';
import { ImageCredentials } from '../../../src/core/security/image-credentials.ts';
import { scramKeys, tokenHmac } from '../../../src/core/security/scram-keys.ts';

const secretOf = (tokenId: string): Uint8Array => tokenHmac('key of the cluster', tokenId);

function storeWith(records: readonly AccessRecord[]) {
  const image = new MetadataImage();
  let nowMs = 1_000;
  const clock = { monotonicMs: () => nowMs, wallMs: () => nowMs };
  const store = new ImageCredentials({ image: () => image, clock, secretOf });
  const replay = (record: AccessRecord): void => {
    const delta = new MetadataDelta();
    image.access.replay(record, delta.access);
    store.publish(delta.access);
  };
  for (const record of records) replay(record);
  return { store, replay, setTime: (ms: number) => (nowMs = ms) };
}

const token: AccessRecord = {
  type: 'delegationToken',
  owner: 'User:alice',
  requester: 'User:alice',
  renewers: [],
  tokenId: 'id-1',
  issueTimestamp: 0,
  maxTimestamp: 9_000,
  expirationTimestamp: 5_000,
};

test('bootstrap users authenticate with their password, and only with their own mechanism', async () => {
  const records = decodeRecordBatch(await firstUsers(['SCRAM-SHA-256=[name=alice,password="secret",iterations=8192]']));
  const { store } = storeWith(records as AccessRecord[]);
  const credential = store.scram('alice', 'SCRAM-SHA-256');
  assert.ok(credential !== null);
  assert.equal(credential.iterations, 8_192);
  const keys = scramKeys(1, pbkdf2Sync('secret', credential.salt, 8_192, 32, 'sha256'));
  assert.deepEqual(new Uint8Array(credential.storedKey), new Uint8Array(keys.storedKey));
  assert.deepEqual(new Uint8Array(credential.serverKey), new Uint8Array(keys.serverKey));
  assert.equal(store.scram('alice', 'SCRAM-SHA-512'), null);
  for (const nobody of ['bob', '', '__proto__', 'constructor']) assert.equal(store.scram(nobody, 'SCRAM-SHA-256'), null);
});

test('a delegation token authenticates with its HMAC until it expires or is removed', () => {
  const { store, replay, setTime } = storeWith([token]);
  const credential = store.token('id-1', 'SCRAM-SHA-512');
  assert.ok(credential !== null);
  assert.deepEqual(credential.owner, { type: 'User', name: 'alice', isTokenAuthenticated: true });
  assert.equal(credential.expiresMs, 5_000);
  const password = Buffer.from(secretOf('id-1')).toString('base64');
  const keys = scramKeys(2, pbkdf2Sync(password, credential.salt, credential.iterations, 64, 'sha512'));
  assert.deepEqual(new Uint8Array(credential.storedKey), new Uint8Array(keys.storedKey));
  assert.equal(store.scram('id-1', 'SCRAM-SHA-512'), null, 'a token is no user');
  setTime(5_000);
  assert.equal(store.token('id-1', 'SCRAM-SHA-512'), null);
  setTime(1_000);
  replay({ type: 'removeDelegationToken', tokenId: 'id-1' });
  assert.equal(store.token('id-1', 'SCRAM-SHA-512'), null);
});

test('a malformed user definition is rejected without revealing its password', async () => {
  const texts: readonly (readonly [text: string, why: RegExp])[] = [
    ['alice:hunter2', /write SCRAM-SHA-256=/],
    ['PLAIN=[name=a,password=hunter2]', /unknown mechanism PLAIN/],
    ['SCRAM-SHA-256=[password=hunter2]', /name is missing/],
    ['SCRAM-SHA-256=[name=a]', /one of password, password-file and saltedpassword/],
    ['SCRAM-SHA-256=[name=a,password=x,hunter2]', /unknown field in the brackets/],
    ['SCRAM-SHA-256=[name=a,password=hunter2,iterations=100]', /iterations=100 for a is outside the range 4096\.\.16384/],
    ['SCRAM-SHA-256=[name=a,saltedpassword=aHVudGVyMg==]', /saltedpassword requires salt/],
    ['SCRAM-SHA-256=[name=a,password=hunter2,salt=%]', /salt is not valid base64/],
  ];
  for (const [text, why] of texts) {
    await assert.rejects(firstUsers([text]), (error: Error) => why.test(error.message) && !error.message.includes('hunter2'));
  }
});
