/** Tests that every kind of change reaches the consumer of a fetch session whose partitions are idle. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  AclOperation,
  AclResource,
  createAclsRequest,
  createAclsResponse,
  deleteRecordsRequest,
  deleteRecordsResponse,
  deleteTopicsRequest,
  deleteTopicsResponse,
  errorName,
  fetchRequest,
  fetchResponse,
} from '@jackdaw/protocol';
import { batchOf, createTopic, produce, valuesOf } from './broker-probe.ts';
import { liveBroker } from './live-broker.ts';

const broker = liveBroker({
  settings: [
    'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found=true',
  ],
});
const partitions = 120;
/** A fetch with this timeout completes only if an event wakes it. */
const forever = 0x7fff_ffff;

interface Position {
  readonly topic: string;
  readonly partition: number;
  readonly fetchOffset: number;
}

/** Creates the topics, and opens a session in which all of their partitions are idle. */
async function idleSession(...names: string[]) {
  for (const name of names) await createTopic(broker.port, name, { partitions });
  const [connection, admin] = [await broker.open(), await broker.open()];
  let [sessionId, sessionEpoch] = [0, 0];
  const fetch = async (maxWaitMs: number, positions: readonly Position[] = []) => {
    const topics = positions.map(({ topic, ...position }) => ({
      topic,
      partitions: [{ ...position, partitionMaxBytes: 1_000 }],
    }));
    const body = { maxWaitMs, minBytes: 1, maxBytes: 100_000, sessionId, sessionEpoch: sessionEpoch++, topics };
    const response = await connection.request({ request: fetchRequest, response: fetchResponse, version: 12, body });
    assert.equal(errorName(response.errorCode), 'NONE');
    sessionId = response.sessionId;
    return response.responses.flatMap(({ topic, partitions: results }) =>
      results.map(({ partitionIndex, errorCode, records, logStartOffset }) => ({
        name: `${topic}-${partitionIndex}`,
        error: errorName(errorCode),
        values: valuesOf(records),
        logStartOffset,
      })),
    );
  };
  const all = names.flatMap((topic) =>
    Array.from({ length: partitions }, (_, partition) => ({ topic, partition, fetchOffset: 0 })),
  );
  assert.equal((await fetch(0, all)).length, all.length);
  assert.deepEqual(await fetch(0), []);
  const write = (topic: string, partition: number, value: string) =>
    produce(admin, { topic, partition, records: batchOf(value) });
  return { fetch, write, admin };
}

test('records wake a waiting fetch, and a seek is followed', async () => {
  const { fetch, write } = await idleSession('records');
  let previous: Position[] = [];
  for (const partition of [7, 119, 0, 8]) {
    const waiting = fetch(forever, previous);
    await write('records', partition, `to ${partition}`);
    assert.deepEqual(await waiting, [
      { name: `records-${partition}`, error: 'NONE', values: [`to ${partition}`], logStartOffset: 0 },
    ]);
    previous = [{ topic: 'records', partition, fetchOffset: 1 }];
  }
  assert.deepEqual(await fetch(0, previous), []);
  const [again] = await fetch(forever, [{ topic: 'records', partition: 7, fetchOffset: 0 }]);
  assert.deepEqual(again?.values, ['to 7']);
});

test('a new log start offset is reported by the next fetch', async () => {
  const { fetch, write, admin } = await idleSession('trimmed');
  await write('trimmed', 3, 'old');
  await fetch(0, [{ topic: 'trimmed', partition: 3, fetchOffset: 1 }]);
  assert.deepEqual(await fetch(0), []);
  const topics = [{ name: 'trimmed', partitions: [{ partitionIndex: 3, offset: 1 }] }];
  await admin.request({
    request: deleteRecordsRequest,
    response: deleteRecordsResponse,
    version: 2,
    body: { topics, timeoutMs: 20_000 },
  });
  assert.deepEqual(await fetch(0), [{ name: 'trimmed-3', error: 'NONE', values: [], logStartOffset: 1 }]);
});

test('deleting a topic wakes a waiting fetch', async () => {
  const { fetch, admin } = await idleSession('deleted');
  const waiting = fetch(forever);
  const body = { topicNames: ['deleted'], timeoutMs: 20_000 };
  await admin.request({ request: deleteTopicsRequest, response: deleteTopicsResponse, version: 5, body });
  const errors = (await waiting).map(({ error }) => error);
  assert.deepEqual(errors, Array(partitions).fill('UNKNOWN_TOPIC_OR_PARTITION'));
});

test('a revoked permission applies to the idle partitions of a waiting fetch', async () => {
  const { fetch, write, admin } = await idleSession('open', 'revoked');
  const waiting = fetch(forever);
  // Once the topic has an ACL, only the operations that it lists are allowed.
  const resource = { resourceType: AclResource.TOPIC, resourceName: 'revoked', resourcePatternType: 3 };
  const creations = [{ ...resource, principal: 'User:*', host: '*', operation: AclOperation.WRITE, permissionType: 3 }];
  await admin.request({ request: createAclsRequest, response: createAclsResponse, version: 2, body: { creations } });
  await write('revoked', 1, 'secret');
  const results = (await waiting).map(({ error, values }) => [error, ...values].join());
  assert.deepEqual(results, Array(partitions).fill('TOPIC_AUTHORIZATION_FAILED'));
});
