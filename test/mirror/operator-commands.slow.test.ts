/** Tests `jackdaw mirror create`, `status`, `alter`, `promote` and `delete`. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  alterMirrorTopics,
  apis,
  commitOffsets,
  createAcls,
  describeConfigs,
  describeMirrorSource,
  setPassword,
  type Cluster,
} from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { maxSourceSessions, mirrorStatus } from '@jackdaw/mirror';
import { errorName } from '@jackdaw/protocol';
import { startCluster } from '@jackdaw/testing';
import { allow } from '../security/tenants.ts';
import { migration, setConfigs, untilCaughtUp } from './commands.ts';
import { mirror } from './two-clusters.ts';

async function statesOf(to: Cluster): Promise<string[]> {
  return (await mirrorStatus(to, 'old')).topics.map(({ state }) => state);
}

test('promote cancels itself while the source is being written, and succeeds once it is idle', async (context) => {
  const { source, target, to, expect } = await migration(context);
  await source.createTopic('orders', { partitions: 1 });
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, 'promotion.idle.ms': '3000' });
  await untilCaughtUp(to, 1);
  const stop = new AbortController();
  const writing = (async () => {
    for (; !stop.signal.aborted; await sleep(100)) await source.produce('orders', ['late']);
  })();
  try {
    await expect('verify old', 1, /^difference: topic orders is still being written at the source/m);
    await expect('promote old --now', 2, /still being written/);
    await expect('promote old --timeout 3s', 1, /made no progress for 3s, and was cancelled: orders: /);
    assert.deepEqual(await statesOf(to), ['mirroring']);

    await alterMirrorTopics(to, 'old', 'promote', ['orders']);
    await expect('status old -o json', 0, /"state": "finishing"/);
    await expect('promote old --cancel', 0, /orders +mirroring/);
    assert.deepEqual(await statesOf(to), ['mirroring']);
  } finally {
    stop.abort();
    await writing;
  }
  await expect('promote old', 0, /orders +open to clients/);
  await target.produce('orders', ['here']);
  await expect('verify old', 0);
  await expect('delete old', 0);
});

test('status, promote and delete name a selected topic that has no copy', async (context) => {
  const { source, target, to, expect } = await migration(context);
  for (const topic of ['orders', 'payments']) await source.createTopic(topic);
  await source.produce('payments', ['one']);
  await target.createTopic('payments');
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilCaughtUp(to, 1);
  await retryUntil('the problem', async () => (await mirrorStatus(to, 'old')).problems.length > 0);
  await expect('status old', 0, /^MIRROR .* LAG +CONTACT +PROBLEM$/m, /^old +topic +topic payments is not copied/m);
  await expect('status old --problems -o json', 0, /"resource": "payments"/);
  await expect('status nosuch', 1, /mirror nosuch does not exist/);
  const taken = /topic payments \(1 record\(s\)\) is selected, but has no copy: this cluster has another topic named payments/;
  await expect('promote old', 1, taken, /nothing was promoted/);
  assert.deepEqual(await statesOf(to), ['mirroring']);
  await expect('promote old orders', 0);
  await expect('delete old', 1, taken);
  await expect('delete old --force', 0);
});

test('a topic that was promoted with a loss does not block the promotion of the others', async (context) => {
  const { source, to, expect, untilComplete } = await migration(context);
  for (const topic of ['orders', 'payments']) await source.createTopic(topic, { partitions: 1 });
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilComplete();
  await expect('promote old orders', 0);
  await source.produce('orders', ['forgotten']);
  await expect('promote old', 4, /payments +open to clients/, /^difference: topic orders lacks 1 record/m, /promoted earlier/);
});

test('with a dead source, promote --now asks and delete fails', async (context) => {
  const { source, to, expect, untilComplete } = await migration(context);
  await source.createTopic('orders');
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilComplete();
  await source.stop();
  await expect('promote old --timeout 2s', 1, /cannot read the topics of the source cluster/, /nothing was promoted/);
  await expect('promote old --now', 2, /cannot read the topics of the source cluster/, /requires confirmation/);
  await expect('promote old --now --yes', 0, /orders +open to clients/);
  await expect('delete old --timeout 2s', 1, /^source-unreadable: cannot read the topics of the source cluster/m);
  await expect('delete old --timeout 2s --accept source-unreadable', 0);
});

test('a broker limits the duration and the number of reads from a source that does not respond', async (context) => {
  const { to } = await migration(context);
  let connections = 0;
  const silent = createServer((socket) => {
    connections++;
    socket.on('error', () => undefined).resume();
  });
  await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
  context.after(() => void silent.close());
  await mirror(to, { 'bootstrap.servers': `127.0.0.1:${(silent.address() as AddressInfo).port}`, 'mirror.state': 'paused' });
  const draft = { mirror: 'old', section: 0, topics: null, cursor: null, timeoutMs: 4_000 };
  const call = (lane: number) => to.callNode(1, apis.describeMirrorSource, draft, { lane: String(lane) });
  const running = Array.from({ length: maxSourceSessions }, (_, lane) => call(lane));
  await retryUntil('the connections', () => Promise.resolve(connections >= maxSourceSessions));
  assert.equal(errorName((await call(maxSourceSessions)).errorCode), 'THROTTLING_QUOTA_EXCEEDED');
  for (const { sourceError } of await Promise.all(running)) assert.match(sourceError ?? '', /did not respond within 4000 ms/);
  await assert.rejects(describeMirrorSource(to, 'topics', { mirror: 'nosuch', timeoutMs: 1_000 }), /does not exist/);
});

test('the dry run shows sizes, groups and unreadable topics, and alter replaces a password', async (context) => {
  const config = { 'authorizer.class.name': 'StandardAuthorizer' };
  const { source, target, from, to, expect, untilComplete } = await migration(context, { secure: true, config });
  for (const topic of ['orders', 'unreadable']) await source.createTopic(topic, { partitions: 1 });
  await source.produce('orders', ['x'.repeat(2_000)]);
  for (const group of ['billing', 'test'])
    await commitOffsets(from, group, { offsets: [{ topic: 'orders', partition: 0, offset: 1 }] });
  const changePassword = (password: string) =>
    setPassword(from, 'mirror', { password, mechanisms: ['SCRAM-SHA-512'], iterations: 4_096 });
  await changePassword('first');
  await createAcls(from, [
    allow('mirror', 'READ', 'TOPIC:orders'),
    ...['orders', 'unreadable'].map((topic) => allow('mirror', 'DESCRIBE_CONFIGS', `TOPIC:${topic}`)),
    allow('mirror', 'DESCRIBE', 'TOPIC:unreadable'),
    ...['billing', 'test'].map((group) => allow('mirror', 'DESCRIBE', `GROUP:${group}`)),
  ]);
  const [file, ca] = [join(target.directory, 'source.properties'), join(target.directory, 'ca.pem')];
  writeFileSync(ca, source.login?.ca ?? '');
  const write = (password: string, trust = `ssl.ca.location=${ca}`): void => {
    const login = ['sasl.mechanism=SCRAM-SHA-512', 'sasl.username=mirror', `sasl.password=${password}`];
    writeFileSync(
      file,
      [`bootstrap.servers=${source.bootstrapServers}`, 'security.protocol=SASL_SSL', trust, ...login].join('\n'),
    );
  };
  write('wrong');
  await expect(
    `create old --source ${file}`,
    1,
    /^hint: check the sasl\.\* settings in .*source\.properties, the file given with --source/m,
  );
  write('first', '');
  await expect(`create old --source ${file}`, 3, /^hint: check .* the ssl\.\* settings in .*source\.properties/m);
  write('first');
  await expect(
    `create old --source ${file} --dry-run --exclude-group test --accept open-target`,
    0,
    /^orders +orders +1 +unknown /m,
    /^unreadable .* it cannot be read/m,
    /^to copy: unknown; disk space needed with replication: unknown; free: \d/m,
    /^groups to copy: billing$/m,
  );
  await createAcls(from, [
    allow('mirror', 'DESCRIBE', 'CLUSTER:kafka-cluster'),
    allow('mirror', 'DESCRIBE_CONFIGS', 'CLUSTER:kafka-cluster'),
    allow('mirror', 'DESCRIBE', 'TOPIC:__consumer_offsets'),
  ]);
  await expect(
    `create old --source ${file} --exclude unreadable --accept open-target`,
    0,
    /^to copy: 2\.0 KiB; disk space needed with replication: 2\.0 KiB/m,
  );
  await setConfigs(to, 'mirror', 'old', { 'promotion.idle.ms': '0', 'refresh.interval.ms': '200' });
  await untilComplete();

  await changePassword('second');
  await expect(`alter old --source ${file}`, 1, /the file given with --source/);
  write('second');
  await expect(`alter old --source ${file} --rate 1MB`, 0, /^changed mirror old/);
  await source.produce('orders', ['more']);
  await untilComplete();
  const [configs] = await describeConfigs(to, [{ type: 'mirror', name: 'old' }], { keys: ['bytes.per.second'] });
  assert.notEqual(configs?.entries[0]?.value, '-1');

  const other = await startCluster();
  context.after(() => other.stop());
  await expect(`alter old --source ${other.bootstrapServers}`, 1, /DIFFERENT_CLUSTER/);
  await source.stop();
  await expect(`alter old --source ${other.bootstrapServers}`, 1, /DIFFERENT_CLUSTER/);
  await expect('alter old', 2, /nothing to change/);
});
