/** Tests reading SCRAM users from Kafka metadata files, including corrupt and unrelated files. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { readKafkaUsers } from '../../src/access/kafka-users.ts';
import { CommandError } from '../../src/failure.ts';
import {
  batch,
  credentialOf,
  directoryFor,
  record,
  removal,
  snapshotBatches,
  user,
  writeSegment,
  writeSnapshot,
} from './metadata-files.ts';

const [first, second] = [credentialOf('first'), credentialOf('second')];
const [begin, end, abort, noOp] = [record(23), record(24), record(25), record(20)];

function passwordsIn(...paths: string[]): string[] {
  return readKafkaUsers(paths).users.flatMap(({ name, credentials }) =>
    credentials.map(({ salt }) => `${name} ${Buffer.from(salt).toString().replace('salt-of-', '')}`),
  );
}

function errorOf(...paths: string[]): string {
  try {
    return `read: ${passwordsIn(...paths).join()}`;
  } catch (error) {
    assert.ok(error instanceof CommandError, String(error));
    return `${error.message}; ${error.hint}`;
  }
}

test('users are read from a snapshot with any file name, and other record types are skipped', (context) => {
  const directory = directoryFor(context);
  const values = [record(99), user('bob', second), user('alice', first), user('alice', credentialOf('short', 1))];
  const file = join(directory, 'copy');
  writeFileSync(file, Buffer.concat(snapshotBatches(values)));
  assert.deepEqual(passwordsIn(file), ['alice short', 'alice first', 'bob second']);
  assert.equal(readKafkaUsers([file]).writtenMs, Date.UTC(2026, 0, 2));
  assert.match(errorOf(file, writeSegment(directory, 0, [])), /copy: the snapshot's file name does not include its end offset/);
});

test('a directory yields the users of its latest snapshot plus later changes in the log', (context) => {
  const logDirectory = directoryFor(context);
  const directory = join(logDirectory, '__cluster_metadata-0');
  mkdirSync(directory);
  const young = writeSegment(directory, 0, [user('gone', first), removal('gone'), user('alice', first)]);
  assert.deepEqual(passwordsIn(directory), ['alice first']);
  assert.deepEqual(passwordsIn(young), ['alice first']);
  writeSnapshot(directory, 2, [user('gone', first)]);
  const snapshot = writeSnapshot(directory, 12, [user('alice', first), user('bob', first), user('carol', first)]);
  const older = writeSegment(directory, 10, [user('before', first), user('alice', second)]);
  const newer = writeSegment(directory, 13, [removal('bob'), noOp]);
  writeFileSync(join(directory, '00000000000000000016.log'), '');
  writeFileSync(join(directory, '00000000000000000016-0000000001.checkpoint.part'), 'half');
  for (const paths of [[directory], [logDirectory], [newer, snapshot, older]]) {
    assert.deepEqual(passwordsIn(...paths), ['alice second', 'carol first']);
  }
  assert.match(errorOf(snapshot, newer), /13\.log: offsets 12 to 12 are missing from the files; specify/);
  assert.match(errorOf(older, newer), /10\.log: offsets 0 to 9 are missing from the files/);
});

test('records in a metadata transaction apply only if it is committed', (context) => {
  const kept = [begin, user('alice', first), end];
  const dropped = [begin, user('bob', first), removal('alice'), abort];
  const file = writeSegment(directoryFor(context), 0, [...kept, ...dropped, user('carol', first), begin, user('dave', first)]);
  assert.deepEqual(passwordsIn(file), ['alice first', 'carol first']);
});

test('a file that is not Kafka metadata is rejected with a hint', (context) => {
  const directory = directoryFor(context);
  const errorOfBytes = (bytes: Uint8Array | string): string => {
    writeFileSync(join(directory, 'file'), bytes);
    return errorOf(join(directory, 'file'));
  };
  assert.match(errorOf(directory), /contains no snapshot .* specify .* __cluster_metadata-0/);
  assert.match(errorOf(join(directory, 'none')), /none: no such file or directory; specify/);
  assert.match(errorOfBytes(''), /its 0 bytes do not start with a Kafka record batch/);
  assert.match(errorOfBytes('0\n1\norders 0 1234567\n'), /its 21 bytes do not start with a Kafka record batch/);
  for (const offset of [0, 500]) assert.match(errorOfBytes(batch(offset, [Buffer.from('order')])), /a topic's records/);
  assert.match(errorOf(writeSnapshot(directory, 1, [record(11, Uint8Array.of(9))])), /the batch at byte \d+ cannot be read/);
  assert.match(errorOf(writeSnapshot(directory, 1, [record(11, Uint8Array.of(0), 1)])), /has version 1, .* versions up to 0/);
});

test('a snapshot truncated at any position is rejected, and a corrupt byte never changes the users', (context) => {
  const file = writeSnapshot(directoryFor(context), 5, [user('alice', first)]);
  const whole = readFileSync(file);
  const { users } = readKafkaUsers([file]);
  for (let position = 0; position < whole.length; position++) {
    writeFileSync(file, whole.subarray(0, position));
    assert.match(errorOf(file), /truncated|do not start with a Kafka record batch/, `cut at ${position}`);
    const damaged = Buffer.from(whole);
    damaged.writeUInt8(whole.readUInt8(position) ^ 0x41, position);
    writeFileSync(file, damaged);
    // A batch's checksum does not cover its base offset or leader epoch, so some corruption is harmless.
    if (errorOf(file).startsWith('read:')) assert.deepEqual(readKafkaUsers([file]).users, users, `damage at ${position}`);
  }
});

test('a segment that ends mid-batch is rejected, because that batch might delete a user', (context) => {
  const file = writeSegment(directoryFor(context), 0, [user('alice', first), removal('alice')]);
  writeFileSync(file, readFileSync(file).subarray(0, -1));
  assert.match(
    errorOf(file),
    /it is truncated: the last \d+ bytes, from byte \d+, are not a complete batch; copy the files again/,
  );
});
