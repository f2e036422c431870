/** Tests admin requests that have very many configs or resources. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apis, ErrorCode } from '@jackdaw/protocol';
import { startCluster } from '@jackdaw/testing';

test('too many configs are rejected for that resource alone, and the results of all parts keep their order', async (t) => {
  const cluster = await startCluster();
  t.after(() => cluster.stop());
  const client = await cluster.client();
  const tooMany = Array.from({ length: 2_001 }, (_, i) => ({ name: `key${i}`, value: '1', configOperation: 0 }));
  const timeout = (value: string) => [{ name: 'consumer.session.timeout.ms', value, configOperation: 0 }];
  const cases = [
    [timeout('50000'), ErrorCode.NONE],
    [timeout('soon'), ErrorCode.INVALID_CONFIG],
  ] as const;
  const expected = [...Array.from({ length: 250 }, () => cases).flat(), [tooMany, ErrorCode.POLICY_VIOLATION] as const];
  const resources = expected.map(([configs], i) => ({ resourceType: 32, resourceName: `group-${i}`, configs }));
  const { responses } = await client.callAny(apis.incrementalAlterConfigs, { resources, validateOnly: false });
  assert.deepEqual(
    responses.map(({ resourceName, errorCode }) => [resourceName, errorCode]),
    expected.map(([, errorCode], i) => [`group-${i}`, errorCode]),
  );

  const topic = { name: 'orders', numPartitions: 1, replicationFactor: 1, assignments: [], configs: tooMany };
  const { topics } = await client.callAny(apis.createTopics, { topics: [topic], timeoutMs: 10_000, validateOnly: false });
  assert.match(topics[0]?.errorMessage ?? '', /2001 configs for one resource, but the limit is 2000/);
});
