/** Tests the limits on the work of planning one scheduled batch. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { nodeCodecs } from '@jackdaw/broker';
import { apis } from '@jackdaw/client';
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

test('a batch can have 50,000 different formatted times or durations', async () => {
  const time = (index: number): string => new Date(Date.now() + 3_600_000 + index * 1_000).toISOString();
  const tooMany = new RegExp(`^${ErrorCode.MESSAGE_TOO_LARGE} .*more than 50000 formatted times`);
  assert.equal(await produce(50_000, 'deliver-at', time), 'accepted');
  assert.match(await produce(50_001, 'deliver-at', time), tooMany);
  assert.match(await produce(50_001, 'deliver-after', (index) => `PT1H${index}S`), tooMany);
});

test('plain numbers and repeated values do not count toward that limit', async () => {
  assert.equal(await produce(60_000, 'deliver-after', (index) => `${3_600 + index}s`), 'accepted');
  assert.equal(await produce(60_000, 'deliver-after', (index) => `PT1H${index % 10}M`), 'accepted');
});

test('the total size of the interpreted header values is limited', async () => {
  assert.match(await produce(17_000, 'deliver-after', () => '1h'.padEnd(1_024)), /more than 16777216 bytes; send smaller/);
});
