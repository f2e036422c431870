/** Tests that every API declares how it is audited, and how requests become events. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { expectDefined } from '@jackdaw/base';
import { encodeRecordBatch } from '@jackdaw/metadata';
import { apiDefinitions, ApiKey, ErrorCode } from '@jackdaw/protocol';
import { audited } from '../../../src/api/dispatch/audited-handler.ts';
import type { BrokerServices } from '../../../src/api/dispatch/broker-services.ts';
import type { ApiHandler } from '../../../src/api/dispatch/handler.ts';
import { handlers } from '../../../src/api/dispatch/handlers.ts';
import { ControllerError } from '../../../src/core/quorum/controller-driver.ts';
import { MetadataState } from '../../../src/core/quorum/metadata-state.ts';
import { actorOf } from '../../../src/core/security/audit-entry.ts';
import { apisWithoutRule, auditRules, recordsDenials } from '../../../src/features/audit/api-rules.ts';
import { configChange } from '../../../src/features/audit/config-rules.ts';
import { sampleRequest } from '../../api/sample-request.ts';
import { contextOf } from '../../api/test-context.ts';
import { recordedTrail } from './recorded-trail.ts';

const handlerOf = (key: number): ApiHandler =>
  expectDefined(
    handlers.find(({ apiKey }) => apiKey === key),
    'the API has a handler',
  );

function auditedBroker(committedOffset: () => number | null = () => null) {
  const recorded = recordedTrail();
  const metadata = new MetadataState();
  const controller = { retries: 0, retryCountOf: (): number => controller.retries };
  const broker = {
    controller,
    audit: recorded.trail,
    loggers: recorded.loggers,
    clock: recorded.timers.clock,
    scheduler: { defer: setImmediate },
    image: () => metadata.image,
    metadataCursor: () => metadata.cursor,
    groups: { committedOffsetOf: () => committedOffset },
    replicas: { get: () => undefined },
    tokens: { hmacOf: null },
  } as unknown as BrokerServices;
  return { ...recorded, broker, controller, metadata };
}

test('every API is declared exactly once in features/audit/api-rules.ts', () => {
  const nameOf = (apiKey: number): string => apiDefinitions.get(apiKey)?.name ?? '';
  const declared = [...Array.from(auditRules.keys(), nameOf), ...Object.values(apisWithoutRule).flat()];
  assert.deepEqual(declared.toSorted(), handlers.map(({ apiKey }) => nameOf(apiKey)).toSorted());
});

test('Produce and Fetch do no work for the audit trail', () => {
  for (const key of [ApiKey.Produce, ApiKey.Fetch, ApiKey.ShareFetch]) assert.equal(audited(handlerOf(key)), handlerOf(key));
});

test('every rule finds the result of each item, in every version', async () => {
  const error = { errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED, errorMessage: 'canary' };
  for (const handler of handlers.filter(({ apiKey }) => recordsDenials(apiKey))) {
    const { name, minVersion, maxVersion } = expectDefined(apiDefinitions.get(handler.apiKey), 'the API is defined');
    const { handle } = audited({ ...handler, handle: (_broker, body, context) => handler.errorResponse(body, error, context) });
    for (let version = minVersion; version <= maxVersion; version++) {
      const { broker, events, lines } = auditedBroker();
      await handle(broker, sampleRequest(handler.request, version), contextOf(version, { clientId: '' }));
      assert.deepEqual(
        [...new Set(events().map(({ action, outcome }) => `${action} ${outcome}`))],
        [`${name} denied`],
        `${name} v${version}`,
      );
      assert.doesNotMatch(JSON.stringify(lines), /canary/);
    }
  }
});

test('the attempt is logged before the request is forwarded, and the outcome of a timeout is unknown', async () => {
  const { broker, lines, events } = auditedBroker();
  const { handle } = audited({
    ...handlerOf(ApiKey.UnregisterBroker),
    handle: () => {
      assert.equal(lines[0]?.msg, 'audit attempt');
      throw new ControllerError(ErrorCode.REQUEST_TIMED_OUT, 'no controller');
    },
  });
  await assert.rejects(async () => await handle(broker, { brokerId: 3 }, contextOf(0)), /no controller/);
  assert.deepEqual(
    events().map(({ resource, outcome, error }) => [resource, outcome, error]),
    [['3', 'unknown', 'REQUEST_TIMED_OUT']],
  );
});

test('passwords, unknown configs and credentials in URLs are hidden', () => {
  for (const [type, name, value, shown] of [
    [4, 'listener.name.tls.ssl.key.password', 'secret', '[hidden]'],
    [64, 'sasl.pasword', 'secret', '[hidden]'],
    [64, 'sasl.oauthbearer.token.endpoint.url', 'https://id:secret@idp.example/token', 'https://[hidden]@idp.example/token'],
    [2, 'retention.ms', '7', '7'],
  ] as const) {
    assert.deepEqual(configChange(type, name, value, value), { name, old: shown, new: shown });
  }
});

test("of the commits without a member, a connection's first, backward ones and all of the console's are recorded", async () => {
  let committed: number | null = null;
  const { broker, events } = auditedBroker(() => committed);
  const response = { topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, errorCode: 0 }] }] };
  const { handle } = audited({ ...handlerOf(ApiKey.OffsetCommit), handle: () => response });
  for (const [clientId, offsets] of [
    ['app', [1, 2, 3, 3, 0, 4]],
    ['app', [4, 10, 11]],
    ['jackdaw-console', [20, 21]],
  ] as const) {
    const context = contextOf(8, { clientId });
    for (const committedOffset of offsets) {
      const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset }] }];
      await handle(broker, { groupId: 'billing', generationIdOrMemberEpoch: -1, topics }, context);
      committed = committedOffset;
    }
  }
  const moves = events().map(({ changes: [change] }) => `${change?.old} ${change?.new}`);
  assert.deepEqual(moves, ['null 1', '3 0', '4 10', '11 20', '20 21']);
});

test("a member's or a transaction's commit is recorded only where it moves an offset backward", async () => {
  for (const [apiKey, generationIdOrMemberEpoch] of [
    [ApiKey.OffsetCommit, 3],
    [ApiKey.TxnOffsetCommit, -1],
  ] as const) {
    const { broker, events } = auditedBroker(() => 5);
    const response = {
      topics: [{ name: 'orders', partitions: [0, 1].map((partitionIndex) => ({ partitionIndex, errorCode: 0 })) }],
    };
    const { handle } = audited({ ...handlerOf(apiKey), handle: () => response });
    const commit = (...offsets: number[]): unknown => {
      const partitions = offsets.map((committedOffset, partitionIndex) => ({ partitionIndex, committedOffset }));
      const request = { groupId: 'billing', generationIdOrMemberEpoch, topics: [{ name: 'orders', partitions }] };
      return handle(broker, request, contextOf(5, { clientId: 'jackdaw-cli' }));
    };
    assert.equal(commit(5, 6), response);
    await commit(9, 2);
    assert.deepEqual(
      events().map(({ changes }) => changes),
      [[{ name: 'orders-1', old: '5', new: '2' }]],
    );
  }
});

test('the trail has what the coordinator stored, and ignored commits do not flood the log', async () => {
  const { broker, events, lines } = auditedBroker(() => 500);
  let effect: object = { isIgnored: true };
  const respond = () => ({ topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, errorCode: 0, ...effect }] }] });
  const { handle } = audited({ ...handlerOf(ApiKey.OffsetCommit), handle: respond });
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 100 }] }];
  const context = contextOf(8, { clientId: 'app' });
  const commit = (): unknown => handle(broker, { groupId: 'billing', generationIdOrMemberEpoch: 3, topics }, context);
  for (let i = 0; i < 5; i++) await commit();
  assert.deepEqual([events(), lines.length], [[], 1]);
  effect = { replacedOffset: 520 };
  await commit();
  assert.deepEqual(
    events().map(({ changes }) => changes),
    [[{ name: 'orders-0', old: '520', new: '100' }]],
  );
});

test('every backward move is recorded, however many first commits the client has sent', async () => {
  const { broker, events } = auditedBroker(() => 5);
  const response = { topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, errorCode: 0 }] }] };
  const { handle } = audited({ ...handlerOf(ApiKey.OffsetCommit), handle: () => response });
  for (const committedOffset of [9, 0]) {
    for (let i = 0; i < 80; i++) {
      const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset }] }];
      await handle(broker, { groupId: `g${i}`, generationIdOrMemberEpoch: -1, topics }, contextOf(8, { clientId: 'ops' }));
    }
  }
  const countOf = (offset: string): number => events().filter(({ changes }) => changes[0]?.new === offset).length;
  assert.deepEqual([countOf('9'), countOf('0')], [50, 80]);
});

test("an admin tool's abort of a transaction is recorded, and a producer's start is not", async () => {
  const { broker, events } = auditedBroker();
  const { handle } = audited({ ...handlerOf(ApiKey.InitProducerId), handle: () => ({ errorCode: 0 }) });
  for (const [clientId, transactionalId] of [
    ['app', 'own'],
    ['jackdaw-cli', null],
    ['adminclient-1', 'stuck'],
  ] as const)
    await handle(broker, { transactionalId }, contextOf(4, { clientId }));
  assert.deepEqual(
    events().map(({ resource, outcome }) => `${resource} ${outcome}`),
    ['stuck success'],
  );
});

test('after a retry on the controller, a failure or an empty result is unknown', async () => {
  const filters = [
    { resourceTypeFilter: 2, resourceNameFilter: 'orders', patternTypeFilter: 3, operation: 3, permissionType: 3 },
  ];
  for (const [retries, errorCode, expected] of [
    [0, ErrorCode.NONE, 'success: filter without matches'],
    [1, ErrorCode.NONE, 'unknown: acl'],
    [0, ErrorCode.INVALID_REQUEST, 'failed: acl'],
    [1, ErrorCode.INVALID_REQUEST, 'unknown: acl'],
    [1, ErrorCode.CLUSTER_AUTHORIZATION_FAILED, 'denied: acl'],
  ] as const) {
    const { broker, controller, events } = auditedBroker();
    const handle = () => {
      controller.retries += retries;
      return { filterResults: [{ errorCode, matchingAcls: [] }] };
    };
    await audited({ ...handlerOf(ApiKey.DeleteAcls), handle }).handle(broker, { filters }, contextOf(3));
    assert.deepEqual(
      events().map(({ resource, outcome, changes }) => `${resource} ${outcome}: ${changes[0]?.name}`),
      [`orders ${expected}`],
    );
  }
});

test('the old value of a config accounts for concurrent changes, or is unknown', async () => {
  const resource = { resourceType: 2, resourceName: 'orders' };
  const name = 'retention.ms';
  for (const [written, old] of [
    [['5', '6'], null],
    [['3', '4', '5', '6'], '4'],
    [['5', '4', '5'], undefined],
    ['snapshot', undefined],
  ] as const) {
    const { broker, metadata, events } = auditedBroker();
    const handle = () => {
      if (written === 'snapshot') metadata.restore(1, 1, encodeRecordBatch([]));
      else metadata.apply(1, 1, encodeRecordBatch(written.map((value) => ({ type: 'config', ...resource, name, value }))));
      return { responses: [{ ...resource, errorCode: 0 }] };
    };
    const resources = [{ ...resource, configs: [{ name, value: '5', configOperation: 0 }] }];
    await audited({ ...handlerOf(ApiKey.IncrementalAlterConfigs), handle }).handle(broker, { resources }, contextOf(1));
    assert.deepEqual(
      events().map(({ changes }) => changes[0]?.old),
      [old],
    );
  }
});

test('a change of scheduled records fails if all offsets are rejected, and denied reads do not hide it', async () => {
  const { broker, trail, events } = auditedBroker();
  const context = contextOf(0);
  for (let i = 0; i < 60; i++)
    trail.record({ ...actorOf(context), action: 'Fetch', resourceType: 'topic', resource: `t${i}`, outcome: 'denied' });
  const refused = [{ offset: 7, errorCode: ErrorCode.OFFSET_OUT_OF_RANGE }];
  const response = { topics: [{ name: 'later', partitions: [{ partitionIndex: 0, errorCode: 0, refused }] }] };
  const { handle } = audited({ ...handlerOf(ApiKey.AlterScheduledRecords), handle: () => response });
  for (const offsets of [[7], [7, 8]])
    await handle(broker, { action: 0, topics: [{ name: 'later', partitions: [{ partitionIndex: 0, offsets }] }] }, context);
  assert.deepEqual(
    events()
      .filter(({ resource }) => resource === 'later')
      .map(({ outcome }) => outcome),
    ['failed', 'success'],
  );
});
