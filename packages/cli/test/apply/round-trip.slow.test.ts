/** Tests that an export changes nothing when it is applied, and gives the same export when it is applied to an empty cluster. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { createAcls } from '@jackdaw/client';
import { avroRecord, startApplyCluster } from './apply-cluster.ts';

test('an export has only what was set, changes nothing, and recreates itself on an empty cluster', async (t) => {
  const { cluster, admin, write } = await startApplyCluster(t);
  const empty = await admin.run('export');
  assert.equal(empty, 'topics: []\nqueues: []\nacls: []\nquotas: []\nsubjects: []\n');
  assert.match(await admin.apply(empty), /^No changes/);

  const register = (subject: string, file: string, text: string, options = '') =>
    admin.run(`schema register ${subject} ${write(file, text)} ${options}`.trim());
  await admin.run(
    'topic create orders -p 3 -c retention.ms=7d -c max.compaction.lag.ms=9223372036854775807 -c min.cleanable.dirty.ratio=0.25',
    'topic create 007 no 1e3 null -r 1 -c cleanup.policy=compact,delete -c max.message.bytes=2000000000 -c jackdaw.protected=true',
    'topic create orders.retry -c jackdaw.retry.to=orders -c jackdaw.retry.delays=10s,1m',
    'queue create mail -p 2 --attempts 3 --backoff 1500 --rate-limit 100/1m --retention 2d --ordered',
    'queue create plain',
    'acl allow alice consume --topic orders* --group billing',
    'acl deny * write --topic * --host 10.0.0.7 --for-later',
    'acl allow bob describe --cluster',
    'quota set produce=10MB request=12.5% --user alice --client-id 007',
    'quota set consume=1000001 --user-defaults',
    'quota set connections=5000 --ip 10.0.0.8',
    'schema compat address none',
  );
  // Only the Kafka API creates these ACLs, because the CLI rejects them as mistakes.
  const acl = { principal: 'User:a*', host: '*', permission: 'ALLOW', patternType: 'LITERAL' } as const;
  await createAcls(await cluster.client(), [
    { ...acl, resourceType: 'TOPIC', resourceName: 'blue-*', operation: 'READ' },
    { ...acl, resourceType: 'GROUP', resourceName: 'g', operation: 'WRITE' },
  ]);
  // The history of this subject has a gap, and breaks the level that it ends up with.
  for (const field of ['street', 'city', 'zip'])
    await register('address', 'a.avsc', avroRecord('Address', { [field]: 'string' }));
  await admin.run('schema delete address 1 -y', 'schema compat address full');
  await register('a-order', 'o.avsc', avroRecord('Order', { to: 'Address' }), '--reference Address=address:3');
  await register('money', 'm.proto', 'syntax = "proto3";\n\n// Größe\nmessage Money {\n\tint64 cents = 1;  \n}\n');
  await register(
    'bill',
    'b.proto',
    'syntax = "proto3";\r\nimport "m.proto";\r\nmessage Bill { Money m = 1; }',
    '--reference m.proto=money:1',
  );
  await register(':.sales:lead', 'l.json', '{"type": "object"}');

  const { stdout: exported, stderr } = await admin.tryRun('export');
  assert.equal(stderr, '');
  assert.match(exported, /- name: orders\n {4}partitions: 3\n {4}configs:\n(.*\n){2} {6}retention\.ms: 7d\n {2}- /);
  assert.match(exported, /max\.compaction\.lag\.ms: 9223372036854775807\n/);
  assert.match(exported, /- name: "no"\n {4}partitions: 1\n {4}replication-factor: 1\n/);
  assert.match(exported, /max\.message\.bytes: 2GB\n/);
  assert.match(exported, /- name: plain\n {4}partitions: 1\nacls:/);
  assert.match(exported, /- name: ":\.sales:lead"|- name: :\.sales:lead/);
  assert.doesNotMatch(exported, /dlq\.|_schemas|__consumer|secret|password/);
  assert.equal(await admin.apply(exported, '--exit-code --prune o --prune m --prune b'), 'No changes.\n');
  assert.equal(await admin.apply(await admin.run('export -o json'), '--exit-code'), 'No changes.\n');

  const target = (await startApplyCluster(t)).admin;
  await target.apply(exported, '--exit-code', 5);
  assert.equal(await target.run('export'), empty);
  await target.apply(exported, '--yes');
  assert.equal(await target.run('export'), exported);
  assert.equal(await target.apply(exported), 'No changes.\n');
});

test('the example file applies, and an export says what it cannot express', async (t) => {
  const { admin } = await startApplyCluster(t);
  await admin.apply(readFileSync(new URL('../../../../../examples/cluster.yaml', import.meta.url), 'utf8'));
  await admin.run('topic config set example.mail compression.type=zstd');
  const { stdout, stderr } = await admin.tryRun('export');
  assert.match(stderr, /left out .* queue example\.mail: compression\.type=zstd of topic example\.mail\n$/);
  assert.match(stdout, /^# Left out .*compression\.type=zstd/);
  assert.equal(await admin.apply(stdout), 'No changes.\n');
});
