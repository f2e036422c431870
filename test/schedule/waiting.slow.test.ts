/**
 * Tests listing, delivering and dropping pending records, including during leader failures.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { alterScheduledRecords, createAcls, listScheduledRecords, type Cluster, type ScheduledRecord } from '@jackdaw/client';
import { apis, ErrorCode } from '@jackdaw/protocol';
import { startCluster } from '@jackdaw/testing';

const headers = (after: string, more: Record<string, string> = {}) =>
  Object.entries({ 'deliver-after': after, 'deliver-to': 'orders', ...more }).map(([key, value]) => ({ key, value }));

async function cluster(context: TestContext, brokers: 1 | 3 = 1, config: Record<string, string> = {}) {
  const jackdaw = await startCluster({ brokers, config: { 'default.replication.factor': brokers, ...config } });
  context.after(() => jackdaw.stop());
  await jackdaw.createTopic('orders');
  await jackdaw.createTopic('later', { configs: { 'jackdaw.schedule.enable': 'true' } });
  return jackdaw;
}

async function listPending(client: Cluster, topic = 'later'): Promise<ScheduledRecord[]> {
  return listScheduledRecords(client, { topic, limit: 100 });
}

/** Delivers or drops records. Returns each one's error message, or undefined if it succeeded. */
async function alter(client: Cluster, action: 'deliver' | 'drop', ...offsets: number[]): Promise<(string | undefined)[]> {
  const records = offsets.map((offset) => ({ partition: 0, offset }));
  const outcomes = await alterScheduledRecords(client, { action, topic: 'later', records });
  return outcomes.map(({ error }) => error?.message);
}

/** Runs the `jackdaw` CLI as a child process. */
function jackdaw(bootstrapServers: string, commandLine: string): Promise<{ code: number; stdout: string; stderr: string }> {
  const bin = fileURLToPath(new URL('../../../packages/cli/bin/jackdaw.js', import.meta.url));
  return new Promise((resolve) => {
    const args = [bin, ...commandLine.split(' '), '-b', bootstrapServers];
    execFile(process.execPath, args, { env: { ...process.env, NO_COLOR: '1' } }, (error, stdout, stderr) => {
      resolve({ code: error === null ? 0 : Number(error.code), stdout, stderr });
    });
  });
}

test('pending records are listed by due time across partitions and topics, up to the limit', async (context) => {
  const started = await cluster(context);
  const retries = { 'jackdaw.retry.to': 'orders', 'jackdaw.retry.delays': '1h,3h' };
  await started.createTopic('retries', { partitions: 2, configs: retries });
  await started.produce('later', [
    { value: 'four', headers: headers('4h') },
    { value: 'two', headers: headers('2h', { 'deliver-id': 'a' }) },
    { value: 'replaced', headers: headers('1s', { 'deliver-id': 'b' }) },
    { value: null, headers: [{ key: 'deliver-id', value: 'b' }] },
  ]);
  await started.produce('retries', [
    { partition: 1, value: 'three', headers: [{ key: 'retry-attempt', value: '1' }] },
    { partition: 0, key: 'k', value: 'one' },
  ]);
  const client = await started.client();
  const listed = await listScheduledRecords(client, { limit: 100 });
  assert.deepEqual(
    listed.map(({ topic, partition, target, deliverId, attempt, sizeInBytes }) => {
      return [topic, partition, target, deliverId, attempt, sizeInBytes];
    }),
    [
      ['retries', 0, 'orders', null, 1, 4],
      ['later', 0, 'orders', 'a', 0, 3 + 'deliver-after2hdeliver-toordersdeliver-ida'.length],
      ['retries', 1, 'orders', null, 2, 5 + 'retry-attempt1'.length],
      ['later', 0, 'orders', null, 0, 4 + 'deliver-after4hdeliver-toorders'.length],
    ],
  );
  assert.deepEqual(await listScheduledRecords(client, { limit: 2 }), listed.slice(0, 2));
  assert.deepEqual(await listScheduledRecords(client, { topic: 'retries', limit: 1 }), listed.slice(0, 1));
  await assert.rejects(listPending(client, 'orders'), /orders is not a schedule topic: it has neither/);
});

test('a record is delivered early exactly once, and one that is not pending is rejected', async (context) => {
  const started = await cluster(context);
  await started.produce('later', [
    { value: 'year', headers: headers('300d') },
    { value: 'hour', headers: headers('1h') },
    { value: 'day', headers: headers('1d') },
  ]);
  const client = await started.client();
  const [hour, day, year] = (await listPending(client)).map(({ offset }) => offset) as [number, number, number];
  assert.deepEqual(await alter(client, 'deliver', year), [undefined]);
  assert.deepEqual(await started.values('orders', { count: 1 }), ['year']);
  await started.waitFor('the end of the delivery', async () =>
    /may have been delivered/.test((await alter(client, 'drop', year))[0] ?? ''),
  );
  const [delivered, unknown, done] = await alter(client, 'deliver', year, 99_999, hour);
  assert.match(delivered ?? '', /^there is no pending record at offset \d+ of later-0; it may have been delivered/);
  assert.match(unknown ?? '', /^later-0 has no offset 99999; its log end offset is \d+$/);
  assert.equal(done, undefined);
  assert.deepEqual(await started.values('orders', { count: 2 }), ['year', 'hour']);
  assert.deepEqual(await alter(client, 'drop', day), [undefined]);
  assert.deepEqual(await listPending(client), []);
  assert.match((await alter(client, 'deliver', day))[0] ?? '', /no pending record at offset/);
});

test('a confirmed deliver or drop survives an immediate leader kill', async (context) => {
  const started = await cluster(context, 3);
  const values = Array.from({ length: 40 }, (_, index) => String(index));
  await started.produce(
    'later',
    values.map((value) => ({ value, headers: headers(Number(value) < 20 ? '1h' : '6s') })),
  );
  const client = await started.client();
  const records = (await listPending(client)).toSorted((one, other) => one.offset - other.offset);
  const offsets = records.map(({ offset }) => offset);
  assert.equal(offsets.length, values.length);
  for (const [action, chosen] of [
    ['drop', offsets.slice(20, 30)],
    ['deliver', offsets.slice(0, 10)],
  ] as const) {
    const leader = await client.leaderOf('later', 0);
    assert.deepEqual(new Set(await alter(client, action, ...chosen)), new Set([undefined]));
    await started.broker(leader).kill();
    await started.waitForLeader('later', 0, { not: leader });
    await started.broker(leader).start();
    await started.waitForIsr('later', 3);
  }
  const expected = new Set([...values.slice(0, 10), ...values.slice(30)]);
  const delivered = await started.values('orders', { count: expected.size });
  assert.deepEqual(new Set(delivered), expected);
  assert.equal(delivered.length, expected.size, 'nothing twice');
  assert.deepEqual(new Set((await listPending(client)).map(({ offset }) => offset)), new Set(offsets.slice(10, 20)));
  const leader = await started.waitForLeader('later', 0);
  const request = { topics: [{ name: 'later', partitions: [0] }], limit: 1, timeoutMs: 1_000 };
  const response = await client.callNode((leader % 3) + 1, apis.listScheduledRecords, request);
  assert.equal(response.topics[0]?.partitions[0]?.errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER);
});

test('altering pending records requires WRITE, and listing them requires DESCRIBE', async (context) => {
  const started = await cluster(context, 1, {
    'authorizer.class.name': 'StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  });
  await started.produce('later', [{ value: 'v', headers: headers('1h') }]);
  const client = await started.client();
  const [record] = await listPending(client);
  assert.ok(record !== undefined);
  const addEntry = async (resourceName: string, operation: 'READ' | 'DESCRIBE', permission: 'ALLOW' | 'DENY') => {
    const entry = { resourceType: 'TOPIC', patternType: 'LITERAL', principal: 'User:ANONYMOUS', host: '*' } as const;
    const [outcome] = await createAcls(client, [{ ...entry, resourceName, operation, permission }]);
    assert.equal(outcome?.error, undefined);
  };
  // Once the topic has any ACL, all other operations on it are denied.
  await addEntry('orders', 'READ', 'ALLOW');
  assert.deepEqual(await alter(client, 'deliver', record.offset), [undefined]);
  const isDue = async (): Promise<boolean> => ((await listPending(client))[0]?.dueMs ?? Infinity) <= Date.now();
  await started.waitFor('the record to be due', isDue);
  await addEntry('later', 'DESCRIBE', 'ALLOW');
  assert.deepEqual(await alter(client, 'drop', record.offset), ['Topic authorization failed.']);
  assert.deepEqual(await started.values('orders'), []);
  assert.equal((await listPending(client)).length, 1);
  await addEntry('later', 'DESCRIBE', 'DENY');
  assert.deepEqual(await listScheduledRecords(client, { limit: 9 }), []);
  const request = { topics: [{ name: 'later', partitions: [0] }], limit: 1, timeoutMs: 1_000 };
  const response = await client.callNode(1, apis.listScheduledRecords, request);
  assert.equal(response.topics[0]?.partitions[0]?.errorCode, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  assert.deepEqual(response.topics[0].partitions[0].records, []);
});

test('the CLI lists, delivers and drops records, and requires confirmation to drop', async (context) => {
  const started = await cluster(context);
  await started.produce('later', [
    { value: 'one', headers: headers('1h') },
    { value: 'two', headers: headers('2h', { 'deliver-id': 'a' }) },
  ]);
  const run = (commandLine: string) => jackdaw(started.bootstrapServers, commandLine);
  const listed = JSON.parse((await run('schedule list -o json')).stdout) as {
    partition: number;
    offset: number;
    dueMs: number;
  }[];
  const names = listed.map(({ partition, offset }) => `${partition}:${offset}`);
  assert.deepEqual([names.length, typeof listed[0]?.dueMs], [2, 'number']);
  assert.match((await run('schedule list later')).stdout, new RegExp(`^later +${names[1]} +\\S+Z +orders +a +- +\\d+$`, 'm'));
  assert.match((await run('schedule deliver later 0-1')).stderr, /"0-1" is not a valid record position.*PARTITION:OFFSET/s);
  for (const command of ['deliver', 'drop --yes']) {
    const { stderr } = await run(`schedule ${command} later ${names[0]} 99:0`);
    assert.match(stderr, /later has no partition 99.*its partitions are 0 to \d/s);
  }
  assert.match((await run(`schedule deliver later ${names[0]}`)).stdout, /due now/);
  assert.deepEqual(await started.values('orders', { count: 1 }), ['one']);
  const rejected = await run(`schedule drop later ${names[1]}`);
  assert.match(rejected.stderr, /will never be delivered; this requires confirmation.*--yes/s);
  assert.notEqual(rejected.code, 0);
  assert.equal((await run(`schedule drop later ${names[1]} --yes`)).code, 0);
  assert.match((await run('schedule list')).stderr, /no pending records/);
  const again = await run(`schedule drop later ${names[1]} --yes`);
  assert.match(again.stderr, /no pending record at offset/);
  assert.equal(again.code, 1);
});

test('the CLI lists and drops repeating records', async (context) => {
  const started = await cluster(context);
  const repeating = (id: string, timing: Record<string, string>) => {
    const all = { 'deliver-to': 'orders', 'deliver-id': id, ...timing };
    return { value: id, headers: Object.entries(all).map(([key, value]) => ({ key, value })) };
  };
  await started.produce('later', [
    { value: 'once', headers: headers('1h') },
    repeating('report', { 'deliver-cron': '0 9 29 2 *', 'deliver-timezone': 'Europe/Paris' }),
    repeating('sync', { 'deliver-every': '90m' }),
  ]);
  const run = async (commandLine: string): Promise<string> => {
    const { code, stdout, stderr } = await jackdaw(started.bootstrapServers, commandLine);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const table = await run('schedule list later');
  assert.match(table, /report .* 0 9 29 2 \* \(Europe\/Paris\)/);
  assert.match(table, /sync .* every 1h30m/);
  // The limit applies after the filter, although the record that does not repeat is due first.
  const listed = JSON.parse(await run('schedule list --repeating --limit 2 -o json')) as ScheduledRecord[];
  const sync = listed.find(({ deliverId }) => deliverId === 'sync');
  assert.deepEqual([listed.length, sync?.repeat], [2, { everyMs: 5_400_000 }]);
  await run(`schedule drop later 0:${sync?.offset} --yes`);
  const left = await listPending(await started.client());
  assert.deepEqual(new Set(left.map(({ deliverId }) => deliverId)), new Set([null, 'report']));
});
