/** Tests resending records through the console API. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { alterConfigs, alterQuotas, createAcls, Producer, setPassword, type Acl } from '@jackdaw/client';
import type { ResendRequest, ResendResult } from '@jackdaw/console';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from './api-client.ts';

let cluster: TestCluster;
let api: ApiClient;

before(async () => {
  cluster = await startCluster({
    topics: { orders: { partitions: 2 }, copy: { partitions: 2 }, single: {}, secret: {} },
    config: {
      'admin.port': 0,
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS;User:boss;User:slow',
    },
  });
  for (const name of ['anna', 'boss', 'slow']) {
    await setPassword(await cluster.client(), name, { password: 'secret', mechanisms: ['SCRAM-SHA-256'], iterations: 4_096 });
  }
  api = await loggedIn('boss');
  const headers = [
    { key: 'h\ufffd', value: Uint8Array.of(0x80) },
    { key: 'h\ufffd', value: null },
    { key: '', value: '' },
  ];
  await cluster.produce('orders', [
    { partition: 1, key: Uint8Array.of(0xff, 0), value: null, headers, timestamp: Date.now() - 60_000 },
    { partition: 1, key: '', value: '{"amount":200}' },
    { partition: 0, value: Buffer.alloc(200_000, 0xfe) },
    { partition: 0, value: '{"amount":5}' },
  ]);
});
after(() => cluster.stop());

async function loggedIn(user: string): Promise<ApiClient> {
  const client = ApiClient.of(cluster);
  await cluster.waitFor(`a login of ${user}`, async () => (await client.logIn(user, 'secret')) === 200);
  return client;
}

function resend(topic: string, request: ResendRequest, query = ''): Promise<ResendResult> {
  return api.send('POST', `/topics/${topic}/resend?${query}`, request);
}

async function contentOf(topic: string) {
  const records = await cluster.messages(topic);
  const content = records.map(({ partition, timestamp, key, value, headers }) => ({ partition, timestamp, key, value, headers }));
  return content.toSorted((a, b) => a.partition - b.partition);
}

test('records are resent byte for byte, with their partitions and timestamps on request', async () => {
  const { sent, problems, remaining } = await resend('orders', { to: 'copy', keepPartitions: true, keepTimestamps: true });
  assert.deepEqual([sent, problems, remaining], [4, [], []]);
  assert.deepEqual(await contentOf('copy'), await contentOf('orders'));
});

test('one record is resent with the current time', async () => {
  const beganMs = Date.now();
  await resend('orders', { to: 'single', ranges: [{ partition: 1, from: 0, to: 1 }] });
  const [copy, ...others] = await contentOf('single');
  assert.deepEqual([copy?.key, copy?.value, others], [Buffer.of(0xff, 0), null, []]);
  assert.ok((copy?.timestamp ?? 0) >= beganMs);
});

test('a preview writes nothing, and its ranges exclude records that arrive later', async () => {
  await cluster.createTopic('growing');
  await cluster.produce('growing', ['{"n":1}', '{"n":2}', 'text', '{"n":3}']);
  const query = `match=${encodeURIComponent('json.n > 1')}`;
  const preview = await resend('growing', { to: 'growing' }, `${query}&dryRun=1`);
  assert.deepEqual([preview.sent, preview.unevaluated?.count], [2, 1]);
  await cluster.produce('growing', ['{"n":4}']);
  assert.equal((await resend('growing', { to: 'growing', ranges: preview.ranges }, query)).sent, 2);
  assert.deepEqual((await cluster.values('growing')).slice(4), ['{"n":4}', '{"n":2}', '{"n":3}']);
});

test('a resend to the same topic ends, in requests of at most 10,000 records, and keeps the order', async () => {
  await cluster.createTopic('loop');
  const values = Array.from({ length: 10_500 }, (_, i) => String(i));
  await cluster.produce('loop', values);
  let ranges: ResendResult['remaining'] = [{ partition: 0, from: 0, to: Number.MAX_SAFE_INTEGER }];
  for (let total = 0; ranges.length > 0;) {
    const { sent, remaining } = await resend('loop', { to: 'loop', ranges });
    total += sent;
    assert.ok(sent <= 10_000 && total <= values.length, `${sent} of ${total}`);
    ranges = remaining;
  }
  assert.deepEqual(await cluster.values('loop'), [...values, ...values]);
});

test('after a failure, each record is either sent, listed or remaining', async () => {
  await cluster.createTopic('mixed');
  await cluster.createTopic('compacted', { configs: { 'cleanup.policy': 'compact' } });
  // A compacted topic rejects the batch that has the record without a key.
  await cluster.produce(
    'mixed',
    Array.from({ length: 1_000 }, (_, i) => ({ key: i === 450 ? null : `k${i}`, value: String(i) })),
  );
  const { sent, problems, remaining } = await resend('mixed', { to: 'compacted' });
  assert.equal(problems.find(({ offset }) => offset === 450)?.mayBeWritten, false);
  assert.deepEqual([sent + problems.length, remaining], [600, [{ partition: 0, from: 600, to: 1_000 }]]);
  await resend('mixed', { to: 'compacted', ranges: remaining });
  const accounted = [...(await cluster.values('compacted')).map(Number), ...problems.map(({ offset }) => offset)];
  assert.deepEqual(
    accounted.toSorted((a, b) => a - b),
    Array.from({ length: 1_000 }, (_, i) => i),
  );
});

test('a preview lists a record that is too large to send', async () => {
  const client = await cluster.client();
  await cluster.createTopic('huge');
  await alterConfigs(client, { type: 'topic', name: 'huge' }, [{ key: 'max.message.bytes', value: '3000000', operation: 'set' }]);
  const producer = new Producer(client, { maxRequestSizeBytes: 3_000_000 });
  await producer.send({ topic: 'huge', value: 'x'.repeat(1_100_000) });
  await producer.close();
  const { sent, problems } = await resend('huge', { to: 'single' }, 'dryRun=1');
  assert.equal(sent, 0);
  assert.match(problems[0]?.reason ?? '', /exceeds 1048576 bytes/);
});

test('invalid requests are rejected, and write nothing', async () => {
  const range = { partition: 0, from: 0, to: 1 };
  const before = await contentOf('single');
  const cases: readonly (readonly [query: string, body: object, error: RegExp])[] = [
    ['', {}, /to is/],
    ['', { to: 'none' }, /does not exist/],
    ['', { to: 'single', keepPartitions: true }, /single has no partition 1/],
    ['', { to: 'single', keepTimestamps: 'yes' }, /true or false/],
    ['', { to: 'single', dryRun: true }, /unknown field/],
    ['', { to: 'single', ranges: [range, range] }, /two ranges/],
    ['', { to: 'single', ranges: [{ ...range, partition: 2 }] }, /from 0 to 1/],
    ['from=1', { to: 'single', ranges: [range] }, /cannot be combined/],
    ['mach=false', { to: 'single' }, /unknown query parameter .*mach/],
    ['match=', { to: 'single' }, /match is empty/],
    ['match=key', { to: 'single' }, /invalid expression/],
  ];
  for (const [query, body, error] of cases) {
    assert.match((await api.request(`/api/v1/topics/orders/resend?${query}`, { method: 'POST', body })).text, error);
  }
  assert.deepEqual(await contentOf('single'), before);
});

test('a resend needs READ on the source and WRITE on the destination, even for a preview', async () => {
  const grants = [
    ['orders', 'READ'],
    ['secret', 'DESCRIBE'],
    ['copy', 'WRITE'],
  ] as const;
  const acls = grants.map(([resourceName, operation]): Acl => {
    const allow = { host: '*', permission: 'ALLOW', patternType: 'LITERAL', resourceType: 'TOPIC' } as const;
    return { ...allow, principal: 'User:anna', resourceName, operation };
  });
  await createAcls(await cluster.client(), acls);
  const anna = await loggedIn('anna');
  assert.equal((await anna.send<ResendResult>('POST', '/topics/orders/resend', { to: 'copy' })).sent, 4);
  for (const query of ['', '?dryRun=1']) {
    assert.equal(await anna.errorOf('POST', `/topics/orders/resend${query}`, { to: 'secret' }), '403 TOPIC_AUTHORIZATION_FAILED');
    assert.equal(await anna.errorOf('POST', `/topics/secret/resend${query}`, { to: 'copy' }), '403 TOPIC_AUTHORIZATION_FAILED');
  }
});

test("a resend is throttled by the user's produce quota, and still sends every record once", async () => {
  const [recordCount, recordBytes, bytesPerSecond] = [8, 100_000, 50_000];
  await cluster.createTopic('bulk');
  await cluster.createTopic('throttled');
  const values = Array.from({ length: recordCount }, (_, i) => String(i).repeat(recordBytes));
  for (const value of values) await cluster.produce('bulk', [value]);
  const { error } = await alterQuotas(await cluster.client(), { user: 'slow' }, { producer_byte_rate: bytesPerSecond });
  assert.equal(error, undefined);
  const longestThrottleMs = async (): Promise<number> => {
    const { text } = await api.request('/metrics');
    const samples = text.matchAll(/^kafka_network_requestmetrics_throttletimems\{request="Produce".*\} (\S+)$/gm);
    return Math.max(...Array.from(samples, ([, value]) => Number(value)));
  };
  assert.equal((await resend('bulk', { to: 'bulk' })).sent, recordCount);
  assert.equal(await longestThrottleMs(), 0, 'the quota applied to another user');

  const slow = await loggedIn('slow');
  const beganMs = performance.now();
  let ranges: ResendResult['remaining'] = [{ partition: 0, from: 0, to: recordCount }];
  while (ranges.length > 0) {
    const { problems, remaining } = await slow.send<ResendResult>('POST', '/topics/bulk/resend', { to: 'throttled', ranges });
    assert.deepEqual(problems, []);
    ranges = remaining;
  }
  // The quota's window allows a burst of ten seconds. The last record waits until the seven before it are within the quota.
  const leastMs = (((recordCount - 1) * recordBytes) / bytesPerSecond - 11) * 1_000;
  const elapsedMs = performance.now() - beganMs;
  assert.ok(elapsedMs >= leastMs, `the resend took only ${elapsedMs} ms`);
  assert.ok((await longestThrottleMs()) > 0);
  assert.deepEqual(await cluster.values('throttled'), values);
});

test("a preview warns of kept timestamps in the wrong unit, but not of those beyond the destination's retention", async () => {
  await cluster.createTopic('brief', { configs: { 'retention.ms': '30000' } });
  await cluster.createTopic('seconds');
  await cluster.produce('seconds', [{ value: 'x', timestamp: 1_700_000_000 }]);
  const warningOf = async (from: string, keepTimestamps: boolean): Promise<string | undefined> =>
    (await resend(from, { to: 'brief', keepTimestamps }, 'dryRun=1')).warning;
  assert.match((await warningOf('seconds', true)) ?? '', /if it is in seconds/);
  assert.deepEqual([await warningOf('seconds', false), await warningOf('orders', true)], [undefined, undefined]);
});
