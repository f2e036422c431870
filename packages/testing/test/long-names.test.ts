/** Tests that a broker rejects names that are long enough to collide in a Map, but not long text. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs, apis, Cluster } from '@jackdaw/client';
import { startCluster } from '../src/index.ts';

const invalidRequest = 42;

test('a name above 10,000 characters is rejected, and a config value of that length is not', async (context) => {
  const cluster = await startCluster({ topics: ['t'] });
  context.after(() => cluster.stop());
  const client = await cluster.client();
  const long = 'x'.repeat(10_001);
  const init = async (transactionalId: string) =>
    (await client.callNode(1, apis.initProducerId, { transactionalId, transactionTimeoutMs: 1_000 })).errorCode;
  assert.equal(await init(long), invalidRequest);
  assert.notEqual(await init(long.slice(1)), invalidRequest);
  const protocols = [{ name: long, metadata: new Uint8Array(0) }];
  const join = { groupId: 'g', memberId: '', sessionTimeoutMs: 10_000, protocolType: 'p', protocols };
  assert.equal((await client.callNode(1, apis.joinGroup, join)).errorCode, invalidRequest);
  await assert.rejects(Cluster.connect({ bootstrapServers: cluster.bootstrapServers, clientId: long, deadlineMs: 100 }));
  assert.match(cluster.logs(), /transactionalId has 10001 characters, but the limit is 10000/);

  const value = Array.from({ length: 3_000 }, (_, i) => `${i}:1`).join();
  const change = { key: 'leader.replication.throttled.replicas', operation: 'set', value } as const;
  assert.equal((await alterConfigs(client, { type: 'topic', name: 't' }, [change])).error, undefined);
});
