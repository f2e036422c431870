/** Tests repeating records on a real broker: the limits, and a test cluster's clock. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { nodeCodecs } from '@jackdaw/broker';
import { apis, listOffsets, listScheduledRecords } from '@jackdaw/client';
import { codecGzip, encodeBatch, ErrorCode } from '@jackdaw/protocol';
import { startCluster } from '@jackdaw/testing';

function repeating(id: string | Buffer, timing: Record<string, string>, value: Buffer | null = Buffer.from('v')) {
  const headers = Object.entries({ 'deliver-to': 'orders', 'deliver-id': id, ...timing });
  return { key: null, value, timestamp: Date.now(), headers: headers.map(([key, text]) => ({ key, value: Buffer.from(text) })) };
}

async function setUp(context: TestContext) {
  const cluster = await startCluster({ topics: { orders: {}, later: { configs: { 'jackdaw.schedule.enable': 'true' } } } });
  context.after(() => cluster.stop());
  const client = await cluster.client();
  /** Sends one compressed batch, and returns its error code and message. */
  const produce = async (records: ReturnType<typeof repeating>[]): Promise<string> => {
    const partitionData = [{ index: 0, records: encodeBatch({ records, codec: codecGzip }, nodeCodecs) }];
    const request = { acks: -1, timeoutMs: 30_000, topicData: [{ name: 'later', partitionData }] };
    const { responses } = await client.callNode(1, apis.produce, request, { maxVersion: 12 });
    const response = responses[0]?.partitionResponses[0];
    return response?.errorCode === ErrorCode.NONE ? 'accepted' : `${response?.errorCode} ${response?.errorMessage}`;
  };
  const untilDelivered = (count: number): Promise<void> =>
    cluster.waitFor(`${count} occurrences`, async () => {
      const [end] = await listOffsets(client, [{ topic: 'orders', partition: 0, at: 'latest' }]);
      return end?.offset === count;
    });
  return { cluster, client, produce, untilDelivered };
}

test('advancing the time delivers every occurrence in between, and a binary id cancels its own record', async (context) => {
  const { cluster, client, produce, untilDelivered } = await setUp(context);
  const [first, second] = [Buffer.of(0x80), Buffer.of(0x81)];
  assert.equal(await produce([first, second].map((id) => repeating(id, { 'deliver-every': '1h' }))), 'accepted');
  cluster.advanceTime('120h');
  await untilDelivered(240);
  assert.equal(await produce([repeating(first, {}, null)]), 'accepted');
  const listed = await listScheduledRecords(client, { topic: 'later', limit: 10, onlyRepeating: true });
  assert.deepEqual(
    listed.map(({ deliverIdHex, repeat }) => [deliverIdHex, repeat]),
    [['81', { everyMs: 3_600_000 }]],
  );
});

test('a batch can have 500 different cron expressions, and any number of records that share them', async (context) => {
  const { produce } = await setUp(context);
  const records = (count: number, different: number) =>
    Array.from({ length: count }, (_, index) => {
      const minute = index % different;
      return repeating(`user-${index}`, { 'deliver-cron': `${minute % 60} ${Math.floor(minute / 60)} 29 2 *` });
    });
  assert.equal(await produce(records(5_000, 500)), 'accepted');
  assert.match(await produce(records(501, 501)), new RegExp(`^${ErrorCode.MESSAGE_TOO_LARGE} .*more than 500.*smaller batches`));
});

test('a repeating record can have almost 4 MiB, even if it fits its topics only compressed', async (context) => {
  const { cluster, produce, untilDelivered } = await setUp(context);
  const record = (bytes: number) => repeating('large', { 'deliver-every': '1h' }, Buffer.alloc(bytes));
  assert.match(await produce([record(4 << 20)]), new RegExp(`^${ErrorCode.INVALID_RECORD} .*at most 4194304`));
  assert.equal(await produce([record((4 << 20) - 100)]), 'accepted');
  cluster.advanceTime('2h');
  await untilDelivered(2);
});
