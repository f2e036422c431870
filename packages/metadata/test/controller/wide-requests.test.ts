/** Tests that the controller's work for a request does not grow with the request's size times the size of the metadata. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AclOperation, AclPattern, AclPermission, AclResource, ApiKey, ErrorCode } from '@jackdaw/protocol';
import type { AclFilter } from '../../src/access/acl.ts';
import { deleteAcls } from '../../src/controller/acls.ts';
import { MetadataImage } from '../../src/index.ts';
import { TestController } from '../fixtures.ts';

const aclCount = 2_000;
const image = new MetadataImage();
for (let i = 0; i < aclCount; i++) {
  image.replay({
    type: 'accessControlEntry',
    mirror: null,
    id: `id-${i}`,
    resourceType: AclResource.TOPIC,
    resourceName: `topic-${i}.`,
    patternType: AclPattern.PREFIXED,
    principal: `User:${i}`,
    host: '*',
    operation: AclOperation.READ,
    permissionType: AclPermission.ALLOW,
  });
}

/** Returns the number of ACLs that each filter matched, or its error message. */
function outcomesOf(length: number, fieldsOf: (index: number) => Partial<AclFilter>): (number | string)[] {
  const filters = Array.from({ length }, (_, i) => ({
    resourceTypeFilter: AclResource.ANY,
    resourceNameFilter: null,
    patternTypeFilter: AclPattern.ANY,
    principalFilter: null,
    hostFilter: null,
    operation: AclOperation.ANY,
    permissionType: AclPermission.ANY,
    ...fieldsOf(i),
  }));
  const { response } = deleteAcls(image, { filters, withoutAuthorizer: false });
  return response.filterResults.map(({ errorMessage, matchingAcls }) => errorMessage ?? matchingAcls.length);
}

test('DeleteAcls compares a filter only with the ACLs of its principal or resource name', () => {
  const expected = Array.from({ length: 3_000 }, (_, i) => (i < aclCount ? 1 : 0));
  assert.deepEqual(
    outcomesOf(3_000, (i) => ({ principalFilter: `User:${i}` })),
    expected,
  );
  assert.deepEqual(
    outcomesOf(3_000, (i) => ({ resourceNameFilter: `topic-${i}.` })),
    expected,
  );
  assert.deepEqual(
    outcomesOf(1, () => ({ resourceNameFilter: 'topic-7.a', patternTypeFilter: AclPattern.MATCH })),
    [1],
  );
});

test('DeleteAcls rejects the remaining filters after too many comparisons or repeated matches', () => {
  const scans = outcomesOf(2_502, () => ({ operation: AclOperation.WRITE }));
  assert.equal(scans.at(-2), 0);
  assert.match(String(scans.at(-1)), /more than 5000000 comparisons, or overlap too much; send this one in another request/);
  const repeats = outcomesOf(63, () => ({}));
  assert.equal(repeats.at(-2), aclCount);
  assert.match(String(repeats.at(-1)), /or overlap too much/);
});

test('CreatePartitions for many topics is split into steps, and still detects duplicates', () => {
  const cluster = TestController.withBrokers([1]);
  const topics = Array.from({ length: 10_003 }, (_, i) => ({ name: `topic-${i % 10_002}`, count: 2, assignments: null }));
  const { nowMs, nextIndex } = cluster;
  const body = { topics, timeoutMs: 0, validateOnly: false };
  const request = { apiKey: ApiKey.CreatePartitions, apiVersion: 3, body, nowMs, nextIndex, principal: '' };
  assert.equal(cluster.controller.handleInSteps(request).next({ nowMs, nextIndex }).done, false);
  const { results } = cluster.handle(ApiKey.CreatePartitions, body).response as { results: { errorCode: number }[] };
  assert.deepEqual([results.length, results[0]?.errorCode], [10_002, ErrorCode.INVALID_REQUEST]);
});
