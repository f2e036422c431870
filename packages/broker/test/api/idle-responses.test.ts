/** Tests the APIs of features that are not enabled. Responses match those of Apache Kafka 4.4.0 with the same features off. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  ApiKey,
  apiDefinitions,
  decodeWhole,
  encodeBody,
  errorName,
  type DescribeUserScramCredentialsResponse,
} from '@jackdaw/protocol';
import type { BrokerServices } from '../../src/api/dispatch/broker-services.ts';
import { handlers } from '../../src/api/dispatch/handlers.ts';
import { imageOfTopics } from '../test-images.ts';
import { contextOf } from './test-context.ts';

const image = imageOfTopics([{ name: 't', topicId: 'AAAAAAAAAAAAAAAAAAAABA', partitions: 1, replicas: [1, 2] }]);
const broker = {
  image: () => image,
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

test('each unknown SCRAM user gets an error', async () => {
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
});
