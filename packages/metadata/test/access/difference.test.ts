/** Tests which users are reported as changed when a snapshot replaces an image. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AccessDelta, AccessImage, diffAccessImages } from '../../src/access/access-image.ts';
import type { UserScramCredentialRecord } from '../../src/access/access-records.ts';

function imageOf(passwords: Readonly<Record<string, number>>): AccessImage {
  const image = new AccessImage();
  for (const [name, byte] of Object.entries(passwords)) {
    const bytes = (): Uint8Array => new Uint8Array(64).fill(byte);
    const keys = { salt: bytes(), storedKey: bytes(), serverKey: bytes() };
    const record: UserScramCredentialRecord = { type: 'userScramCredential', name, mechanism: 2, iterations: 4_096, ...keys };
    image.replay(record);
  }
  return image;
}

test('only added users, removed users and users with new credentials are reported as changed', () => {
  const delta = new AccessDelta();
  const before = imageOf({ same: 1, changed: 2, gone: 3 });
  diffAccessImages(before, imageOf({ same: 1, changed: 9, fresh: 4 }), delta);
  assert.deepEqual([...delta.users].toSorted(), ['changed', 'fresh', 'gone']);
});
