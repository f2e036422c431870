/** Tests the limit on the scheduling headers of one batch. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { nodeCodecs } from '@jackdaw/broker';
import { alterConfigs, apis } from '@jackdaw/client';
import { codecGzip, encodeBatch, ErrorCode } from '@jackdaw/protocol';
import { startCluster, type TestCluster } from '@jackdaw/testing';

let cluster: TestCluster;

before(async () => {
  cluster = await startCluster({ topics: { orders: {}, later: { configs: { 'jackdaw.schedule.enable': 'true' } } } });
});
after(() => cluster.stop());

/** Sends one batch, and returns its error code and message. */
async function produce(count: number, key: string, valueOf: (index: number) => string): Promise<string> {
  const timestamp = Date.now();
  const target = { key: 'deliver-to', value: Buffer.from('orders') };
  const records = Array.from({ length: count }, (_, index) => {
    return { key: null, value: null, timestamp, headers: [target, { key, value: Buffer.from(valueOf(index)) }] };
  });
  const partitionData = [{ index: 0, records: encodeBatch({ records, codec: codecGzip }, nodeCodecs) }];
  const request = { acks: -1, timeoutMs: 30_000, topicData: [{ name: 'later', partitionData }] };
  const { responses } = await (await cluster.client()).callNode(1, apis.produce, request, { maxVersion: 12 });
  const response = responses[0]?.partitionResponses[0];
  return response?.errorCode === ErrorCode.NONE ? 'accepted' : `${response?.errorCode} ${response?.errorMessage}`;
}

test('a batch can have more than 50,000 different formatted times', async () => {
  const time = (index: number): string => new Date(Date.now() + 3_600_000 + index * 1_000).toISOString();
  assert.equal(await produce(60_000, 'deliver-at', time), 'accepted');
});

test('the total size of the interpreted header values is limited, and its key raises the limit without a restart', async () => {
  const send = (): Promise<string> => produce(17_000, 'deliver-after', () => '1h'.padEnd(1_024));
  const key = 'jackdaw.schedule.max.batch.header.bytes';
  assert.match(await send(), new RegExp(`^${ErrorCode.MESSAGE_TOO_LARGE} .*the limit is 16777216 bytes. Raise ${key}`));
  await alterConfigs(await cluster.client(), { type: 'broker', name: '' }, [{ key, value: '20000000', operation: 'set' }]);
  await cluster.waitFor('the new limit', async () => (await send()) === 'accepted');
});
