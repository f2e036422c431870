/** Tests that the handler list is complete and ordered, and that each handler can build an error response for every version. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiDefinitions, apis, ApiKey, decodeWhole, encodeBody, ErrorCode } from '@jackdaw/protocol';
import { handlers } from '../../src/api/dispatch/handlers.ts';
import { closeConnection, defineHandler } from '../../src/api/dispatch/handler.ts';
import { sampleRequest } from './sample-request.ts';
import { contextOf } from './test-context.ts';

const error = { errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED, errorMessage: 'a reason' };

test('there is one handler per API, sorted by API key', () => {
  const keys = handlers.map(({ apiKey }) => apiKey);
  assert.deepEqual(
    keys,
    [...new Set(keys)].toSorted((one, other) => one - other),
  );
});

test('a handler that does not declare its required access cannot be defined', () => {
  const forgotten = { api: apis.metadata, access: undefined as never };
  assert.throws(
    () => defineHandler({ ...forgotten, handle: () => assert.fail(), errorResponse: () => closeConnection }),
    /does not declare what access it requires/,
  );
});

test('F9: every handler can build an error response for every version of its API', () => {
  for (const handler of handlers) {
    const definition = apiDefinitions.get(handler.apiKey);
    assert.ok(definition !== undefined);
    // DescribeLogDirs below v3 has no error code. Clients treat an empty directory list as an error.
    const firstVersion = definition.name === 'DescribeLogDirs' ? 3 : definition.minVersion;
    for (let version = firstVersion; version <= definition.maxVersion; version++) {
      const context = contextOf(version);
      const response = handler.errorResponse(sampleRequest(handler.request, version), error, context);
      const decoded = decodeWhole(handler.response, version, encodeBody(handler.response, version, response));
      assert.ok(holds(decoded, error.errorCode), `${definition.name} v${version}: ${JSON.stringify(decoded)}`);
    }
  }
});

test('a failed Produce with acks=0 closes the connection, as in Kafka', () => {
  const produce = handlers.find(({ apiKey }) => apiKey === ApiKey.Produce);
  const body = { acks: 0, topicData: [], timeoutMs: 1, transactionalId: null };
  assert.equal(produce?.errorResponse(body, error, contextOf(9)), closeConnection);
});

/** Whether the number appears anywhere in the response. */
function holds(value: unknown, expected: number): boolean {
  if (value === expected) return true;
  return typeof value === 'object' && value !== null && Object.values(value).some((one) => holds(one, expected));
}

test('a request reserves from the pool that its handler declares, which may depend on the request', () => {
  const poolOf = (apiKey: number, body: unknown = {}): string | undefined =>
    handlers.find((handler) => handler.apiKey === apiKey)?.poolOf(body);
  assert.equal(poolOf(ApiKey.Produce), 'others');
  assert.equal(poolOf(ApiKey.Fetch), 'fetches');
  assert.equal(poolOf(ApiKey.ListGroups), 'listings');
  assert.equal(poolOf(ApiKey.OffsetFetch, { topics: [], groups: [{ topics: [] }] }), 'others');
  assert.equal(poolOf(ApiKey.OffsetFetch, { topics: [], groups: [{ topics: null }] }), 'listings');
});
