/** Tests what a topic restore refuses, and how it treats the applications that are still running. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import {
  aclText,
  alterShareOffsets,
  commitOffsets,
  createAcls,
  fetchOffsets,
  findTopic,
  GroupConsumer,
  listAcls,
  listScheduledRecords,
  Producer,
  type Acl,
} from '@jackdaw/client';
import { Worker } from '@jackdaw/queue';
import { startCluster } from '@jackdaw/testing';
import { untilCaughtUp } from '../mirror/commands.ts';
import { mirror } from '../mirror/two-clusters.ts';
import { callRegistry, everyPartConfig, setConfigs } from '../moves/every-part.ts';
import { BackedUpCluster } from './backed-up-cluster.ts';

const restore = 'restore --from store --key-file key';
const withoutSuperUsers = { 'super.users': '', 'allow.everyone.if.no.acl.found': 'true' };
const orders = { topic: 'orders', partition: 0 };

function rule(permission: Acl['permission'], user: string, name: string): Acl {
  const isPrefix = name.endsWith('…');
  const resource = { resourceName: isPrefix ? name.slice(0, -1) : name, patternType: isPrefix ? 'PREFIXED' : 'LITERAL' } as const;
  return { resourceType: 'TOPIC', ...resource, principal: `User:${user}`, host: '*', operation: 'READ', permission };
}

test('without a chosen point, a restore fails if the topic was deleted since an earlier one, and names that point', async (t) => {
  const cluster = await BackedUpCluster.start(t, { topics: ['orders'] });
  await cluster.jackdaw.produce('orders', ['old']);
  await cluster.nextPoint();
  await cluster.expect('topic delete orders --yes', 0);
  await cluster.nextPoint();
  await cluster.expect(`${restore} --topic orders`, 1, /NOT_IN_BACKUP: .* was last in point (\d+) [^]*--point \1\n/);
  await cluster.jackdaw.createTopic('orders');
  await cluster.jackdaw.produce('orders', ['new', 'newer']);
  await cluster.nextPoint();
  const output = await cluster.expect(`${restore} --topic orders --as copy`, 1, /EARLIER_POINT: topic orders was deleted after/);
  const [, earlier, newest] = /--point (\d+) .* --point (\d+)/.exec(output) ?? assert.fail(output);
  await cluster.expect(`${restore} --topic orders --as copy --point ${earlier}`, 0);
  assert.deepEqual(await cluster.jackdaw.values('copy'), ['old']);
  await cluster.expect(`${restore} --topic orders --as second --point ${newest}`, 0, /2 record\(s\)/);
  await cluster.expect(`${restore} --topic orders --as third --at 14:05`, 2, /14:05 has no time zone/);
});

test('a restore of the newest point fails if all records were deleted before it, but not if some were', async (t) => {
  const cluster = await BackedUpCluster.start(t, { topics: ['orders', 'unused'] });
  await cluster.jackdaw.produce('orders', ['old', 'new']);
  await cluster.nextPoint();
  await cluster.expect('topic trim orders --before-offset 1 --yes', 0);
  await cluster.nextPoint();
  await cluster.expect(`${restore} --topic orders --as trimmed`, 0, /1 record\(s\)/);
  await cluster.expect('topic trim orders --all --yes', 0);
  await cluster.nextPoint();
  const output = await cluster.expect(
    `${restore} --topic orders --as copy`,
    1,
    /EARLIER_POINT: topic orders is empty in the newest/,
  );
  const [, earlier] = /--point (\d+)/.exec(output) ?? assert.fail(output);
  await cluster.expect(`${restore} --topic orders --as copy --point ${earlier}`, 0);
  assert.deepEqual(await cluster.jackdaw.values('copy'), ['new']);
  await cluster.expect(`${restore} --topic unused --as other`, 0, /0 record\(s\)/);
});

test("a copy gets its original's DENY rules, and is refused if another rule opens it further", async (t) => {
  const cluster = await BackedUpCluster.start(t, { topics: ['salaries'], config: everyPartConfig });
  const { client } = cluster;
  await createAcls(client, [
    rule('ALLOW', 'analyst', '*'),
    rule('DENY', 'analyst', 'salaries'),
    rule('ALLOW', 'payroll', 'sal…'),
    rule('ALLOW', 'intern', 'scratch…'),
  ]);
  await cluster.nextPoint();
  await cluster.expect(`${restore} --topic salaries --as salaries-old`, 0);
  assert.deepEqual((await listAcls(client, { resourceName: 'salaries-old' })).map(aclText), [
    'User:analyst is denied READ on topic salaries-old from *',
  ]);
  const opened = `${restore} --topic salaries --as scratch-1`;
  await cluster.expect(
    opened,
    1,
    /acls-weaker: .* cannot read salaries: User:intern is allowed READ on topic scratch… from \*\n/,
  );
  assert.equal(await findTopic(client, 'scratch-1'), null);
  assert.deepEqual(await listAcls(client, { resourceName: 'scratch-1' }), []);
  await cluster.expect(`${opened} --accept acls`, 2, /acls is not the code of an obstacle/);
  await cluster.expect(`${opened} --accept acls-weaker`, 0, /accepted acls-weaker/);
});

test('a copy is refused if it would have no ACL in a cluster that opens such topics to everyone', async (t) => {
  const config = { ...everyPartConfig, 'allow.everyone.if.no.acl.found': true };
  const cluster = await BackedUpCluster.start(t, { topics: ['salaries', 'menu'], config });
  await createAcls(cluster.client, [rule('ALLOW', 'payroll', 'salaries')]);
  await cluster.nextPoint();
  await cluster.expect(`${restore} --topic salaries --as old`, 1, /acls-weaker: topic old would have no ACL/);
  await cluster.expect(`${restore} --topic menu --as old`, 0);
});

test('one run lists all obstacles and changes nothing, and --accept goes ahead despite them', async (t) => {
  const cluster = await BackedUpCluster.start(t, { topics: ['orders'], config: everyPartConfig });
  const { jackdaw, client } = cluster;
  await cluster.expect('topic create orders.retry -c jackdaw.retry.to=orders -c jackdaw.retry.delays=1h', 0);
  await alterShareOffsets(client, 'orders', [{ ...orders, offset: 0 }]);
  await callRegistry(jackdaw, 'POST', '/subjects/orders-value/versions', { schema: '"int"' });
  const command = `${restore} --point ${await cluster.nextPoint()} --topic orders`;

  const worker = new Worker('orders', () => undefined, { brokers: jackdaw.bootstrapServers, onError: () => undefined });
  t.after(() => worker.close());
  await jackdaw.waitFor('a member', async () => /Stable/.test(await cluster.expect('group list', 0)));
  await cluster.expect('topic delete orders.retry orders --yes', 0);
  await jackdaw.createTopic('orders.retry');
  for (const query of ['', '?permanent=true']) await callRegistry(jackdaw, 'DELETE', `/subjects/orders-value${query}`);
  const codes = 'companion-replaced,group-offsets,schemas-missing';
  await cluster.expect(command, 1, new RegExp(`RESTORE_REFUSED: nothing was restored\n.* --accept ${codes}\n`));
  assert.equal(await findTopic(client, 'orders'), null);
  await cluster.expect(`${command} --accept ${codes}`, 0, /topic orders is restored/);
  await worker.close();
});

test('a restore that may not read the schemas lists that as an obstacle', async (t) => {
  const cluster = await BackedUpCluster.start(t, { topics: ['orders'], config: { ...everyPartConfig, ...withoutSuperUsers } });
  await callRegistry(cluster.jackdaw, 'POST', '/subjects/orders-value/versions', { schema: '"int"' });
  const command = `${restore} --point ${await cluster.nextPoint()} --topic orders --as copy`;
  await createAcls(cluster.client, [rule('DENY', 'ANONYMOUS', '_schemas')]);
  await cluster.expect(command, 1, /^schemas-unchecked: [^]*nothing was restored/m);
  await cluster.expect(`${command} --accept schemas-unchecked`, 0, /topic copy is restored/);
});

test("a mirror's copy of a schedule topic is not restored under its name, because the source delivers its records", async (t) => {
  const source = await startCluster({ topics: ['orders'] });
  t.after(() => source.stop());
  await source.createTopic('later', { partitions: 1, configs: { 'jackdaw.schedule.enable': 'true' } });
  const cluster = await BackedUpCluster.start(t);
  await mirror(cluster.client, { 'bootstrap.servers': source.bootstrapServers });
  await untilCaughtUp(cluster.client, 2);
  const command = `${restore} --point ${await cluster.nextPoint()} --topic later`;
  await cluster.expect('mirror pause old', 0);
  await cluster.expect('topic delete later --yes', 0);
  await cluster.expect(command, 1, /^was-mirrored: [^]*nothing was restored/m);
  await cluster.expect(`${command} --as copy`, 0);
});

test("a copy is decoded with its original's schemas", async (t) => {
  const cluster = await BackedUpCluster.start(t, { topics: ['orders'], config: { 'schema.registry.port': 0 } });
  await cluster.expect('produce orders --value-schema "int" --value 4711', 0);
  await cluster.expect(`${restore} --point ${await cluster.nextPoint()} --topic orders --as copy`, 0);
  await cluster.expect('consume copy --from-beginning --exit', 0, /^4711$/m);
});

test('a group that is running during a restore continues where it was at the restore point', async (t) => {
  const cluster = await BackedUpCluster.start(t, { topics: ['orders'] });
  const { jackdaw, client } = cluster;
  await jackdaw.produce('orders', ['deleted', 'read', 'unread']);
  await cluster.expect('topic trim orders --before-offset 1 --yes', 0);
  await commitOffsets(client, 'billing', { offsets: [{ ...orders, offset: 2 }] });
  const point = await cluster.nextPoint();
  await cluster.expect(`${restore} --topic orders --as copy`, 0);
  assert.deepEqual(
    (await fetchOffsets(client, 'billing')).map(({ topic }) => topic),
    ['orders'],
  );
  await cluster.expect('topic delete orders --yes', 0);

  const consumer = new GroupConsumer(client, { groupId: 'billing', topics: ['orders'], autoOffsetReset: 'earliest' });
  t.after(() => consumer.close());
  const values: string[] = [];
  const polling = jackdaw.waitFor('a record', async () => {
    for (const { value } of await consumer.poll(100)) values.push(Buffer.from(value ?? []).toString());
    return values.length > 0;
  });
  await jackdaw.waitFor('a member', async () => /Stable/.test(await cluster.expect('group list', 0)));
  await cluster.expect(`${restore} --point ${point} --topic orders`, 0);
  await polling;
  assert.deepEqual(values, ['unread']);
  await consumer.close();
});

test('an incomplete topic delivers nothing, and a write to it is retried until the restore has finished', async (t) => {
  const later = { configs: { 'jackdaw.schedule.enable': 'true' } };
  const cluster = await BackedUpCluster.start(t, { topics: { orders: {}, later, other: later } });
  const { jackdaw, client } = cluster;
  const headers = [
    { key: 'deliver-to', value: 'orders' },
    { key: 'deliver-after', value: '1h' },
  ];
  for (const topic of ['later', 'other']) await jackdaw.produce(topic, [{ value: topic, headers }]);
  await setConfigs(client, { type: 'topic', name: 'later' }, { 'jackdaw.restore.incomplete': 'true' });
  const impatient = new Producer(client, { deliveryTimeoutMs: 500 });
  await assert.rejects(impatient.send({ topic: 'later', value: 'early', headers }), /accepts no writes until its restore has/);
  impatient.abandon();
  jackdaw.advanceTime('61m');
  assert.deepEqual(await jackdaw.values('orders', { count: 1 }), ['other']);
  assert.equal((await listScheduledRecords(client, { topic: 'later', limit: 10 })).length, 1);

  const patient = jackdaw.produce('later', [{ value: 'patient', headers }]);
  await setConfigs(client, { type: 'topic', name: 'later' }, { 'jackdaw.restore.incomplete': null });
  await patient;
  assert.deepEqual(await jackdaw.values('orders', { count: 2 }), ['other', 'later']);
});

test("a restore shows a delayed topic's due records at once, and keeps records that share a deduplication id", async (t) => {
  const configs = { 'jackdaw.delivery.delay.ms': '3600000', 'message.timestamp.type': 'LogAppendTime' };
  const cluster = await BackedUpCluster.start(t, {
    topics: { quotes: { configs: { ...configs, 'jackdaw.dedup.window.ms': '60000' } } },
  });
  const { jackdaw } = cluster;
  const headers = [{ key: 'jackdaw-dedup-id', value: 'same' }];
  await jackdaw.produce('quotes', [{ value: 'due', headers }]);
  jackdaw.advanceTime('61m');
  await jackdaw.produce('quotes', [{ value: 'hidden', headers }]);
  const point = await cluster.nextPoint();
  await cluster.expect('topic delete quotes --yes', 0);
  await cluster.expect(`${restore} --point ${point} --topic quotes`, 0, /2 record\(s\)/);
  await jackdaw.values('quotes', { count: 1 });
  assert.deepEqual(await jackdaw.values('quotes'), ['due']);
  jackdaw.advanceTime('61m');
  assert.deepEqual(await jackdaw.values('quotes', { count: 2 }), ['due', 'hidden']);
});

test("a copy of a queue's topic delivers nothing, and an interrupted restore of the queue can be repeated", async (t) => {
  const cluster = await BackedUpCluster.start(t);
  const { jackdaw, client } = cluster;
  await cluster.expect('queue create mail', 0);
  await cluster.expect('queue add mail 1 --id first', 0);
  await cluster.expect('queue add mail 2 --id delayed --delay 1h', 0);
  const command = `${restore} --point ${await cluster.nextPoint()} --topic`;
  await cluster.expect('queue delete mail -y', 0);
  await cluster.expect(`${command} mail.schedule --as schedule-copy`, 0, /does not get these configs: .*jackdaw.schedule.enable/);
  await cluster.expect(
    `${command} mail.schedule --as x --topic-config jackdaw.schedule.enable=true`,
    2,
    /cannot turn scheduling/,
  );
  await cluster.expect(`${command} mail --as copy`, 0);
  assert.deepEqual(await listScheduledRecords(client, { limit: 10 }), []);
  assert.doesNotMatch(await cluster.expect('queue list', 0), /copy/);

  const bundles = cluster.objects('bundles').map((path) => ({ path, bytes: readFileSync(path) }));
  for (const { path, bytes } of bundles) {
    const position = bytes.indexOf('first');
    if (position >= 0) writeFileSync(path, Buffer.from(bytes).fill(0, position, position + 1));
  }
  const failure = await cluster.expect(`${command} mail`, 1, /are incomplete[^]*BACKUP_DAMAGED/);
  const [, names] = / topic delete ([\w. ]+?)(?: -b|`)/.exec(failure) ?? assert.fail(failure);
  await cluster.expect(`topic delete ${names} --yes`, 0);
  for (const { path, bytes } of bundles) writeFileSync(path, bytes);
  await cluster.expect(`${command} mail`, 0);
  await cluster.expect('queue job mail first', 0, /waiting/);
  jackdaw.advanceTime('61m');
  assert.deepEqual(await jackdaw.values('mail', { count: 2 }), ['1', '2']);
});
