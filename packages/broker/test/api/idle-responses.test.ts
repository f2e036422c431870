/**
 * Tests the APIs of features that are not enabled. Responses match those of Apache Kafka 4.4.0 with the same features off, and
 * requests that need a feature are rejected with an explanation.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  ApiKey,
  apiDefinitions,
  decodeWhole,
  encodeBody,
  errorName,
  type AlterPartitionReassignmentsResponse,
  type AlterScheduledRecordsResponse,
  type ListScheduledRecordsResponse,
  type AlterUserScramCredentialsResponse,
  type DescribeUserScramCredentialsResponse,
  type FindCoordinatorResponse,
  type ImportUsersResponse,
  type InitProducerIdResponse,
} from '@jackdaw/protocol';
import type { BrokerServices } from '../../src/api/dispatch/broker-services.ts';
import { handlers } from '../../src/api/dispatch/handlers.ts';
import { imageOfTopics } from '../test-images.ts';
import { contextOf } from './test-context.ts';

const image = imageOfTopics([{ name: 't', topicId: 'AAAAAAAAAAAAAAAAAAAABA', partitions: 1, replicas: [1, 2] }]);
const logged: string[] = [];
const broker = {
  image: () => image,
  transactions: { reportRejection: (reason: string) => logged.push(reason) },
  access: { isEnabled: false },
  tokens: { hmacOf: null },
  clock: { monotonicMs: () => 0 },
} as unknown as BrokerServices;

/**
 * Sends a request and returns the decoded response. The version defaults to the newest, and omitted fields get their defaults.
 */
async function send<R>(apiKey: ApiKey, draft: unknown, version = apiDefinitions.get(apiKey)?.maxVersion ?? 0): Promise<R> {
  const handler = handlers.find((one) => one.apiKey === apiKey);
  assert.ok(handler !== undefined);
  const request = decodeWhole(handler.request, version, encodeBody(handler.request, version, draft));
  const response = await handler.handle(broker, request, contextOf(version));
  return decodeWhole(handler.response, version, encodeBody(handler.response, version, response)) as R;
}

test('requests for disabled features return the same error codes as Kafka', async () => {
  const anyAcl = { resourceTypeFilter: 1, resourceNameFilter: null, principalFilter: null, hostFilter: null, operation: 1 };
  const expected: [ApiKey, unknown, string][] = [
    [ApiKey.SaslHandshake, { mechanism: 'PLAIN' }, 'ILLEGAL_SASL_STATE'],
    [ApiKey.SaslAuthenticate, { authBytes: new Uint8Array(0) }, 'ILLEGAL_SASL_STATE'],
    [ApiKey.DescribeAcls, { ...anyAcl, permissionType: 1 }, 'SECURITY_DISABLED'],
    [ApiKey.CreateDelegationToken, { renewers: [], maxLifetimeMs: 1 }, 'DELEGATION_TOKEN_REQUEST_NOT_ALLOWED'],
    [ApiKey.DescribeDelegationToken, { owners: null }, 'DELEGATION_TOKEN_REQUEST_NOT_ALLOWED'],
    [ApiKey.ListPartitionReassignments, { topics: null }, 'NONE'],
    [ApiKey.DescribeClientQuotas, { components: [], strict: false }, 'NONE'],
    [ApiKey.DescribeUserScramCredentials, { users: null }, 'NONE'],
  ];
  for (const [apiKey, draft, error] of expected) {
    const { errorCode } = await send<{ errorCode: number }>(apiKey, draft);
    assert.equal(errorName(errorCode), error, apiDefinitions.get(apiKey)?.name);
  }
});

test('quota filters are validated even if no quotas exist', async () => {
  const quotas = async (entityType: string, matchType: number, match: string | null): Promise<string> => {
    const components = [{ entityType, matchType, match }];
    const response = await send<{ errorCode: number }>(ApiKey.DescribeClientQuotas, { components, strict: true });
    return errorName(response.errorCode);
  };
  assert.equal(await quotas('user', 0, 'a'), 'NONE');
  assert.equal(await quotas('user', 0, null), 'INVALID_REQUEST');
  assert.equal(await quotas('user', 2, 'a'), 'INVALID_REQUEST');
  assert.equal(await quotas('color', 2, null), 'UNSUPPORTED_VERSION');
});

test('each unknown SCRAM user gets an error, and creating users requires the feature level', async () => {
  const { results } = await send<DescribeUserScramCredentialsResponse>(ApiKey.DescribeUserScramCredentials, {
    users: [{ name: 'a' }, { name: 'b' }, { name: 'b' }],
  });
  assert.deepEqual(
    results.map(({ user, errorCode }) => [user, errorName(errorCode)]),
    [
      ['a', 'RESOURCE_NOT_FOUND'],
      ['b', 'DUPLICATE_RESOURCE'],
    ],
  );
  const hash = new Uint8Array(4);
  const altered = await send<AlterUserScramCredentialsResponse>(ApiKey.AlterUserScramCredentials, {
    deletions: [{ name: 'a', mechanism: 1 }],
    upsertions: [{ name: 'b', mechanism: 1, iterations: 4_096, salt: hash, saltedPassword: hash }],
  });
  assert.deepEqual(
    altered.results.map(({ errorCode }) => errorName(errorCode)),
    ['UNSUPPORTED_VERSION', 'UNSUPPORTED_VERSION'],
  );
  assert.match(altered.results[0]?.errorMessage ?? '', /jackdaw cluster features upgrade/);
});

test('reassignments are rejected while the cluster may contain 0.1.0 brokers', async () => {
  const topics = [{ name: 't', partitions: [{ partitionIndex: 0, replicas: [1, 3] }] }];
  const { errorCode } = await send<AlterPartitionReassignmentsResponse>(ApiKey.AlterPartitionReassignments, { topics });
  assert.equal(errorName(errorCode), 'UNSUPPORTED_VERSION');
});

test('listing or altering scheduled records requires the feature level', async () => {
  const remedy = /requires feature level jackdaw.version 2; the cluster is at 0\..* jackdaw cluster features upgrade/;
  const requested = { topics: null, limit: 1, timeoutMs: 1_000 };
  const listed = await send<ListScheduledRecordsResponse>(ApiKey.ListScheduledRecords, requested);
  const topics = [{ name: 'later', partitions: [{ partitionIndex: 0, offsets: [1] }] }];
  const change = { action: 0, topics, timeoutMs: 1_000 };
  const altered = await send<AlterScheduledRecordsResponse>(ApiKey.AlterScheduledRecords, change);
  for (const response of [listed, altered.topics[0]?.partitions[0]]) {
    assert.equal(errorName(response?.errorCode ?? 0), 'UNSUPPORTED_VERSION');
    assert.match(response?.errorMessage ?? '', remedy);
  }
});

test('importing users requires the feature level', async () => {
  const response = await send<ImportUsersResponse>(ApiKey.ImportUsers, { users: [], replaces: false, validateOnly: false });
  assert.equal(errorName(response.errorCode), 'UNSUPPORTED_VERSION');
  assert.match(response.errorMessage ?? '', /^importing users requires feature level jackdaw.version 2; .* features upgrade$/);
});

test('transactions get a retriable error until the feature level is raised, and it is logged', async () => {
  const remedy = /requires feature level jackdaw.version 1; the cluster is at 0\..* jackdaw cluster features upgrade/;
  const transaction = { keyType: 1, key: 'id', coordinatorKeys: ['id'] };
  const { coordinators } = await send<FindCoordinatorResponse>(ApiKey.FindCoordinator, transaction);
  // librdkafka uses this version.
  const old = await send<FindCoordinatorResponse>(ApiKey.FindCoordinator, transaction, 2);
  for (const { errorCode, errorMessage } of [...coordinators, old]) {
    assert.equal(errorName(errorCode), 'COORDINATOR_NOT_AVAILABLE');
    assert.match(errorMessage ?? '', remedy);
  }
  const begin = { transactionalId: 'id', transactionTimeoutMs: 1_000 };
  const { errorCode } = await send<InitProducerIdResponse>(ApiKey.InitProducerId, begin);
  assert.equal(errorName(errorCode), 'COORDINATOR_NOT_AVAILABLE', 'from a broker that has not heard of the new level');
  assert.equal(logged.length, 3);
  assert.match(logged[0] ?? '', remedy);
});
