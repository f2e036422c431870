/** Tests a running cluster of two voters and one broker that does not vote. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, describeQuorum } from '@jackdaw/client';
import { freePorts } from '@jackdaw/testing';
import { startSecured } from '../security/secured-brokers.ts';

test('two voters form a cluster, and their topic defaults apply to a broker that sets none', async (context) => {
  const ports = await freePorts(6);
  const voters = [1, 2].map((id) => `${id}@127.0.0.1:${ports[id + 2]}`).join(',');
  await Promise.all(
    [1, 2, 3].map((id) =>
      startSecured(context, {
        'node.id': String(id),
        'controller.quorum.voters': voters,
        listeners: `PLAINTEXT://127.0.0.1:${ports[id - 1]},CONTROLLER://127.0.0.1:${ports[id + 2]}`,
        ...(id === 3 ? { 'process.roles': 'broker' } : { 'num.partitions': '4', 'default.replication.factor': '2' }),
      }),
    ),
  );
  const cluster = await Cluster.connect({ bootstrapServers: [`127.0.0.1:${ports[2]}`] });
  context.after(() => cluster.close());
  assert.equal((await describeQuorum(cluster)).voters.length, 2);
  await cluster.fetchMetadata(['orders'], { autoCreate: true, from: 3 });
  const { partitions } = await cluster.retrying(() => cluster.topic('orders', { isFresh: true }), { what: 'the topic' });
  assert.deepEqual(
    partitions.map(({ replicas }) => replicas.length),
    [2, 2, 2, 2],
  );
});
