/** Tests that a scheduled batch and its control batches are appended together or not at all. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apis, listOffsets, listScheduledRecords } from '@jackdaw/client';
import { encodeBatch, ErrorCode } from '@jackdaw/protocol';
import { startCluster } from '@jackdaw/testing';

test('a batch and its control batches are appended together or not at all', async (context) => {
  const jackdaw = await startCluster();
  context.after(() => jackdaw.stop());
  await jackdaw.createTopic('orders');
  await jackdaw.createTopic('later', { configs: { 'jackdaw.schedule.enable': 'true', 'segment.bytes': '1048576' } });
  const client = await jackdaw.client();
  const timestamp = Date.now();
  const produce = async (baseSequence: number, ids: readonly string[]) => {
    const records = ids.map((id) => {
      const headers = Object.entries({ 'deliver-after': '1h', 'deliver-to': 'orders', 'deliver-id': id });
      return {
        key: null,
        value: Buffer.from('v'),
        timestamp,
        headers: headers.map(([key, text]) => ({ key, value: Buffer.from(text) })),
      };
    });
    const batch = encodeBatch({ records, producerId: 7, producerEpoch: 0, baseSequence });
    const request = {
      acks: -1,
      timeoutMs: 30_000,
      topicData: [{ name: 'later', partitionData: [{ index: 0, records: batch }] }],
    };
    const { responses } = await client.callNode(1, apis.produce, request, { maxVersion: 12 });
    return responses[0]?.partitionResponses[0]?.errorCode;
  };
  assert.equal(await produce(0, ['a']), ErrorCode.NONE);
  assert.equal(await produce(0, ['a']), ErrorCode.NONE);
  assert.equal(await produce(5, ['b']), ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
  // Quotation marks are escaped in a control batch, which makes it twice as large as these records.
  const quoted = Array.from({ length: 3_500 }, (_, index) => String(index).padEnd(200, '"'));
  assert.equal(await produce(1, quoted), ErrorCode.RECORD_LIST_TOO_LARGE);

  assert.equal((await listOffsets(client, [{ topic: 'later', partition: 0, at: 'latest' }]))[0]?.offset, 2);
  assert.equal((await listScheduledRecords(client, { topic: 'later', limit: 10 })).length, 1);
});
