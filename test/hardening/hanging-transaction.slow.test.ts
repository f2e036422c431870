/**
 * Tests a transactional batch that its coordinator does not know about. It would block `read_committed` consumers forever.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  abortHangingTransaction,
  alterConfigs,
  apis,
  findHangingTransactions,
  KafkaError,
  listOffsets,
  type Cluster,
} from '@jackdaw/client';
import { encodeBatch, ErrorCode, errorName } from '@jackdaw/protocol';
import { startCluster } from '@jackdaw/testing';

/** Returns the partition's last stable offset. */
async function stableEnd(client: Cluster): Promise<number | undefined> {
  const query = { topic: 'orders', partition: 0, at: 'latest' } as const;
  return (await listOffsets(client, [query], { isolationLevel: 'read_committed' }))[0]?.offset;
}

test('C5, C7: a batch unknown to the coordinator is rejected, and without verification it hangs until aborted', async (t) => {
  const cluster = await startCluster({ topics: ['orders'], config: { 'transaction.state.log.num.partitions': '1' } });
  t.after(() => cluster.stop());
  const client = await cluster.client();
  const identity = await identityOf(client, 'sloppy');
  const produce = async (): Promise<number> => {
    const records = [{ key: null, value: new TextEncoder().encode('hangs') }];
    const batch = encodeBatch({ records, ...identity, baseSequence: 0, isTransactional: true });
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records: batch }] }];
    const draft = { transactionalId: 'sloppy', acks: -1, timeoutMs: 5_000, topicData };
    const body = await client.callNode(1, apis.produce, draft, { maxVersion: 11 });
    return body.responses[0]?.partitionResponses[0]?.errorCode ?? -1;
  };
  assert.equal(errorName(await produce()), 'TRANSACTION_ABORTABLE');

  const key = 'transaction.partition.verification.enable';
  const { error } = await alterConfigs(client, { type: 'broker', name: '' }, [{ key, operation: 'set', value: 'false' }]);
  assert.equal(error, undefined);
  await cluster.waitFor('an unvalidated batch', async () => (await produce()) === ErrorCode.NONE);
  await cluster.produce('orders', ['behind it']);
  assert.equal(await stableEnd(client), 0);
  const [hanging, ...others] = await findHangingTransactions(client, { topics: ['orders'], olderThanMs: 0 });
  assert.ok(hanging !== undefined && others.length === 0);
  assert.deepEqual([hanging.producerId, hanging.transactionStart], [identity.producerId, 0]);
  await abortHangingTransaction(client, hanging);
  await abortHangingTransaction(client, hanging);
  // The log has the batch, one later record and two abort markers, the second of which has no effect.
  assert.equal(await stableEnd(client), 4);
  assert.deepEqual(await findHangingTransactions(client, { topics: ['orders'], olderThanMs: 0 }), []);
});

async function identityOf(client: Cluster, transactionalId: string): Promise<{ producerId: number; producerEpoch: number }> {
  const draft = { transactionalId, transactionTimeoutMs: 60_000, producerId: -1, producerEpoch: -1 };
  return await client.retrying(
    async () => {
      const nodeId = await client.coordinatorOf('transaction', transactionalId);
      const { errorCode, producerId, producerEpoch } = await client.callNode(nodeId, apis.initProducerId, draft);
      if (errorCode !== ErrorCode.NONE) throw new KafkaError(errorCode);
      return { producerId, producerEpoch };
    },
    { what: 'take an id' },
  );
}
