/** Tests that metadata records use Kafka's encoding, and that unknown or truncated ones are rejected. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  brokerRegistrationChange,
  decodeRecord,
  decodeRecordBatch,
  encodeRecord,
  encodeRecordBatch,
  MetadataFormatError,
  partitionChange,
  type MetadataRecord,
} from '../src/index.ts';
import { testUuid } from './fixtures.ts';

const everyType: readonly MetadataRecord[] = [
  {
    type: 'registerBroker',
    brokerId: 1,
    isMigratingZkBroker: false,
    incarnationId: testUuid('I', 1),
    brokerEpoch: 2 ** 40,
    endPoints: [{ name: 'PLAINTEXT', host: 'ahoj', port: 65_535, securityProtocol: 0 }],
    features: [{ name: 'metadata.version', minSupportedVersion: 7, maxSupportedVersion: 30 }],
    rack: null,
    fenced: true,
    inControlledShutdown: false,
    logDirs: [testUuid('D', 1)],
    logDirPaths: [{ id: testUuid('D', 2), path: '/disk2', isConfigured: false }],
    cordonedLogDirs: [],
    machine: 'kafka-1',
    instance: 2,
    fileSettings: [{ name: 'log.retention.ms', value: '-1' }],
  },
  { type: 'unregisterBroker', brokerId: 1, brokerEpoch: 5 },
  { type: 'topic', name: 'foo', topicId: testUuid('T', 1) },
  {
    type: 'partition',
    partitionId: 0,
    topicId: testUuid('T', 1),
    replicas: [1, 2],
    isr: [1],
    removingReplicas: [],
    addingReplicas: [],
    leader: 1,
    leaderRecoveryState: 1,
    leaderEpoch: 3,
    partitionEpoch: 4,
    directories: [testUuid('D', 1), testUuid('D', 2)],
    eligibleLeaderReplicas: [2],
    lastKnownElr: null,
    originalReplicas: null,
  },
  { type: 'config', resourceType: 2, resourceName: 'foo', name: 'retention.ms', value: null },
  partitionChange(testUuid('T', 1), 0, { isr: [], leader: -1, lastKnownElr: [1] }),
  { type: 'fenceBroker', id: 1, epoch: 2 },
  { type: 'unfenceBroker', id: 1, epoch: 2 },
  { type: 'removeTopic', topicId: testUuid('T', 1) },
  { type: 'featureLevel', name: 'group.version', featureLevel: 1 },
  { type: 'producerIds', brokerId: 1, brokerEpoch: 2, nextProducerId: 3000 },
  brokerRegistrationChange(1, 2, { fenced: -1, cordonedLogDirs: [testUuid('D', 1)] }),
  brokerRegistrationChange(1, 2, { machine: 'kafka-1', instance: 3 }),
  { type: 'noOp' },
  {
    type: 'tierManifest',
    topicId: testUuid('T', 1),
    partition: 2,
    leaderEpoch: 3,
    revision: 4,
    startOffset: 5,
    endOffset: 2 ** 40,
  },
  { type: 'storeState', foreignObject: 'a manifest', acceptsAnyPoint: true, heartbeatId: '0a1b2c3d', heartbeat: 7 },
  { type: 'clearElr', topicName: '' },
  {
    type: 'accessControlEntry',
    mirror: 'old',
    id: testUuid('A', 1),
    resourceType: 2,
    resourceName: 'foo',
    patternType: 4,
    principal: 'User:alice',
    host: '10.0.0.0/8',
    operation: 3,
    permissionType: 3,
  },
  { type: 'removeAccessControlEntry', id: testUuid('A', 1) },
  {
    type: 'userScramCredential',
    name: 'alice',
    mechanism: 1,
    salt: Uint8Array.of(1),
    storedKey: Uint8Array.of(2),
    serverKey: Uint8Array.of(3),
    iterations: 4096,
  },
  { type: 'removeUserScramCredential', name: 'alice', mechanism: 1 },
  {
    type: 'delegationToken',
    owner: 'User:alice',
    requester: 'User:bob',
    renewers: ['User:carol'],
    issueTimestamp: 1,
    maxTimestamp: 3,
    expirationTimestamp: 2,
    tokenId: 't',
  },
  { type: 'removeDelegationToken', tokenId: 't' },
  {
    type: 'clientQuota',
    entity: [
      { entityType: 'user', entityName: 'alice' },
      { entityType: 'client-id', entityName: null },
    ],
    key: 'producer_byte_rate',
    value: 1024.5,
    remove: false,
  },
];

test('every type of record survives encoding and decoding, alone and in an entry', () => {
  for (const record of everyType) assert.deepEqual(decodeRecord(encodeRecord(record)), record);
  assert.deepEqual(decodeRecordBatch(encodeRecordBatch(everyType)), everyType);
  assert.deepEqual(decodeRecordBatch(encodeRecordBatch([])), []);
});

test("a record is encoded exactly as by Kafka's MetadataRecordSerde", () => {
  const bytes = encodeRecord({ type: 'topic', name: 'foo', topicId: `${'A'.repeat(21)}Q` });
  const expected = [1, 2, 0, 4, 0x66, 0x6f, 0x6f, ...Array.from({ length: 15 }, () => 0), 1, 0];
  assert.deepEqual([...bytes], expected);
});

test('F15: an unknown entry format, frame version, record type or record version is rejected', () => {
  const assertRejected = (bytes: readonly number[], message: RegExp): void => {
    assert.throws(
      () => decodeRecord(Uint8Array.from(bytes)),
      (error) => error instanceof MetadataFormatError && message.test(error.message),
    );
  };
  assertRejected([0, 2, 0], /frame version 0/);
  assertRejected([1, 99, 0], /type 99/);
  assertRejected([1, 2, 1], /version 1 of the metadata record topic/);
  assertRejected([1, 2, 0, 4], /cannot be read/);
  assertRejected([1, 20, 0, 0, 7], /cannot be read/);
  assert.throws(() => decodeRecordBatch(Uint8Array.of(2)), MetadataFormatError);
});

test('F15: a truncated record is rejected, never partially decoded', async () => {
  const whole = encodeRecordBatch(everyType);
  await fc.assert(
    fc.property(fc.integer({ min: 0, max: whole.length - 1 }), (length) => {
      try {
        const records = decodeRecordBatch(whole.subarray(0, length));
        // Truncation between two records looks like a shorter entry. Raft verifies entry lengths.
        assert.deepEqual(records, everyType.slice(0, records.length));
      } catch (error) {
        assert.ok(error instanceof MetadataFormatError);
      }
    }),
  );
});
