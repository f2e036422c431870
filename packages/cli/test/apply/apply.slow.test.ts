/** Tests the plans of `jackdaw apply`: what they change, what they keep, what they reject, and what needs a confirmation. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster } from '@jackdaw/client';
import { adopt, jackdawBin, until } from '@jackdaw/harness';
import { startCluster } from '@jackdaw/testing';
import { makePlan } from '../../src/apply/make-plan.ts';
import { parseFiles } from '../../src/apply/read-files.ts';
import { jackdaw } from '../warm-jackdaw.ts';
import { avroRecord, startApplyCluster } from './apply-cluster.ts';

const topic = (name: string, fields = ''): string => `topics:\n  - {name: ${name}, ${fields}}\n`;

test('topics', async (t) => {
  const { admin, cluster, write } = await startApplyCluster(t);

  await t.test('a plan reads like a diff, and only a run without --dry-run changes anything', async () => {
    const file = topic('a', 'partitions: 2, configs: {retention.ms: 1d}');
    const plan = '+ topic a\n+     partitions: 2\n+     retention.ms: 1d\nPlan: 1 to create, 0 to update, 0 to delete.\n';
    assert.equal(await admin.apply(file, '--dry-run -q'), plan);
    assert.equal(await admin.apply(file, '--exit-code -q', 5), plan);
    assert.equal(await admin.apply(file), `${plan}Applied 1 step(s).\n`);
    assert.equal(await admin.apply(file, '--exit-code'), 'No changes.\n');
    assert.deepEqual(JSON.parse(await admin.apply(file.replace('1d', '2d'), '-o json')), {
      steps: [
        {
          action: 'update',
          kind: 'topic',
          name: 'a',
          changes: [{ key: 'retention.ms', before: '1d', after: '2d' }],
          consequences: [],
          file: join(cluster.directory, 'file.yaml'),
          line: 2,
          status: 'done',
        },
      ],
      warnings: [],
      errors: [],
    });
  });

  await t.test('a step that can lose data is marked, and nothing changes without a confirmation', async () => {
    await admin.run('topic create used', 'produce used -k a --value 1', 'topic create table -c cleanup.policy=compact');
    await admin.run('topic create safe -c jackdaw.protected=true');
    const before = await admin.run('export');
    for (const [file, consequence] of [
      [topic('a', 'configs: {retention.ms: 1h}'), /! +records will be permanently deleted: those older than 60 min/],
      [topic('used', 'configs: {cleanup.policy: compact}'), /! .*all but the latest record of each key/],
      [topic('used', 'partitions: 2'), /! +if its records have keys/],
      [topic('table', 'partitions: 2'), /! +keys will move/],
      [topic('safe', 'configs: {jackdaw.protected: false}'), /! .*no longer be protected/],
      ['topics:\n  - name: b\nacls: [{principal: anna, deny: read, topic: a}]', /! +User:anna will lose/],
    ] as const) {
      assert.match(await admin.apply(file, '', 2), consequence);
    }
    assert.equal(await admin.run('export'), before);
    assert.doesNotMatch(await admin.apply(topic('a', 'partitions: 3')), /!/);
    assert.match(await admin.apply(topic('used', 'partitions: 2'), '--yes'), /Applied 1/);
  });

  await t.test('every impossible change is reported with its line before anything changes', async () => {
    const output = await admin.apply(
      `topics:
  - name: fine
  - name: a
    partitions: 1
  - name: used
    replication-factor: 3
  - name: wide
    replication-factor: 3
  - name: odd
    configs:
      retention.ms: 1d
      cleanup.policy: never
  - name: safe
    configs:
      retention.ms: 1h
  - name: __consumer_offsets`,
      '--yes',
      1,
    );
    const errors = output.match(/(?<=file\.yaml:).*/g) ?? [];
    const expected = [
      /^4: .*reduced from 3 to 1/,
      /^6: .*reassignment/,
      /^8: /,
      /^12: .*never/,
      /^1[35]: .*protected/,
      /^16: .*internal/,
    ];
    assert.equal(errors.length, expected.length, output);
    for (const [i, pattern] of expected.entries()) assert.match(errors[i] ?? '', pattern);
    assert.doesNotMatch(await admin.run('topic list'), /fine/);
  });

  await t.test('a config that the files leave out stays, unless it is pruned', async () => {
    await admin.run('topic create keep.a -c retention.ms=30d');
    assert.match(await admin.apply(topic('keep.a'), '--exit-code'), /keeps configs that the files leave out: retention\.ms=30d/);
    assert.match(await admin.apply(topic('keep.a'), '--prune keep.', 2), /- +retention\.ms: 30d\n! .*older than 7 d/);
    await admin.apply(topic('keep.a'), '--prune keep. --yes');
    assert.equal(await admin.apply(topic('keep.a')), 'No changes.\n');
  });

  await t.test(
    'a plan that has gone stale at the prompt is not carried out',
    { skip: process.platform !== 'linux' },
    async () => {
      const login = join(cluster.directory, `${cluster.login?.username}.properties`);
      const args = ['apply', '-f', write('stale.yaml', 'topics: []'), '--prune', 'stale', '--command-config', login];
      const command = [process.execPath, jackdawBin, ...args, '-b', cluster.bootstrapServers].map((arg) => `'${arg}'`).join(' ');
      const confirmAfter = async (...lines: string[]): Promise<string> => {
        const child = adopt(spawn('script', ['-qec', command, '/dev/null'], { stdio: ['pipe', 'pipe', 'ignore'] }));
        let screen = '';
        child.stdout.on('data', (text: Buffer) => (screen += text.toString()));
        await until('the prompt', () => screen.includes('to confirm'), { timeoutMs: 60_000 });
        await admin.run(...lines);
        child.stdin.write('yes\n');
        await once(child, 'close');
        return screen;
      };
      await admin.run('topic create stale');
      assert.match(await confirmAfter('topic delete stale', 'topic create stale'), /changed since the plan was made/);
      assert.match(await confirmAfter('topic create unrelated'), /Applied 1 step/);
    },
  );

  await t.test('topic alter accepts the current partitions, and topic create says how a topic differs', async () => {
    assert.match(await admin.run('topic alter a -p 3'), /a +unchanged/);
    assert.match(await admin.run('topic alter a -p 3 -c segment.ms=1d'), /a +altered/);
    assert.equal((await admin.tryRun('topic alter a -p 2')).code, 1);
    const differing = await admin.tryRun('topic create a -p 5 -r 1 -c retention.ms=1h -c segment.ms=24h --if-not-exists');
    assert.deepEqual(differing, {
      code: 0,
      stdout: 'NAME  STATUS\na     differs\n',
      stderr: 'warning: topic "a" already exists, and keeps its settings: partitions is 3, not 5; retention.ms is 2d, not 1h\n',
    });
    assert.match(await admin.run('topic create a -p 3 --if-not-exists'), /a +exists/);
    assert.deepEqual(JSON.parse(await admin.run('topic create a -p 4 --if-not-exists -o json')), [
      { name: 'a', ok: true, exists: true, differences: [{ key: 'partitions', actual: '3', requested: '4' }] },
    ]);
  });
});

test("--prune deletes only under its prefix, and never a protected topic or a feature's own", async (t) => {
  const { admin, write } = await startApplyCluster(t);
  const address = write('address.avsc', avroRecord('Address', { city: 'string' }));
  const order = write('order.avsc', avroRecord('Order', { to: 'Address' }));
  await admin.run(
    'topic create k.old k.target k.app-store-changelog green.old',
    'topic create k.safe -c jackdaw.protected=true',
    'topic create k.later -c jackdaw.schedule.enable=true',
    'topic create k.dead -c errors.deadletterqueue.group.enable=true',
    'topic create green.retry -c jackdaw.retry.to=k.target -c jackdaw.retry.delays=1s',
    'queue create k.jobs',
    'queue create k.half',
    'topic delete k.half -y',
    'queue create k.vital',
    'topic config set dlq.k.vital jackdaw.protected=true',
    'acl allow anna describe --topic k.* --topic green.* --topic * --cluster',
    'quota set produce=1MB --user k.app',
    'quota set produce=1MB --user green --client-id k.app',
    ...['k.address', 'k.shared'].map((subject) => `schema register ${subject} ${address}`),
    `schema register k.order ${order} --reference Address=k.address:1`,
    `schema register green.order ${order} --reference Address=k.shared:1`,
  );
  const stepsOf = async (file: string, options: string) =>
    (await admin.apply(file, `${options} -q`)).split('\n').filter((line) => /^[-+~] \w/.test(line));
  const nothing = 'topics: []\nqueues: []\nacls: []\nquotas: []\nsubjects: []\n';
  assert.deepEqual(await stepsOf(nothing, '--yes'), []);
  assert.match(await admin.apply('', '--prune k --yes', 2), /the file is empty/);
  assert.match(await admin.apply(nothing, '--prune= --yes', 2), /prune/);
  assert.match(await admin.apply(nothing, '--prune k', 2), /requires confirmation/);
  assert.deepEqual(await stepsOf('topics: []', '--prune k --prune _ --prune dlq. --dry-run'), ['- topic k.old']);
  assert.deepEqual(await stepsOf(nothing, '--prune k --yes'), [
    '- quota user k.app',
    '- queue k.jobs',
    '- queue k.half',
    '- topic k.old',
    '- subject k.order',
    '- subject k.address',
    '- acl allow User:anna describe topic k.*',
  ]);
  assert.deepEqual(await stepsOf(nothing, '--prune k --exit-code'), []);
  assert.doesNotMatch(await admin.run('topic list'), /k\.jobs|k\.half|k\.old/);
});

test('queues and schemas', async (t) => {
  const { admin, write } = await startApplyCluster(t);

  await t.test('a queue is updated, grown and completed, and a shorter retention needs a confirmation', async () => {
    const queue = (fields: string): string => `queues:\n  - {name: mail, ${fields}}\n`;
    await admin.apply(queue('attempts: 3'));
    assert.match(await admin.apply(queue('attempts: 4')), /~ queue mail\n- +attempts: 3\n\+ +attempts: 4\n/);
    assert.match(await admin.apply(queue('attempts: 100000'), '', 1), /file\.yaml:2: queue mail: /);
    assert.match(
      await admin.apply(queue('retention: 1d'), '', 2),
      /! +records of mail older than 1d will be permanently deleted/,
    );
    await admin.run('topic delete mail.schedule -y');
    await admin.apply(queue('partitions: 3, retention: 1d, attempts: 4'), '--yes');
    assert.equal(await admin.apply(queue('partitions: 3, retention: 1d, attempts: 4')), 'No changes.\n');
    assert.match(await admin.run('topic list'), /^mail\.schedule +3 /m);
    assert.match(await admin.apply(queue('partitions: 2'), '', 2), /cannot be reduced/);
    assert.match(await admin.apply(topic('dlq.mail'), '', 2), /belongs to queue mail/);
  });

  const subject = (name: string, ...files: string[]): string =>
    `  - name: ${name}\n    versions:\n${files.map((file) => `      - file: ${file}\n`).join('')}`;
  write('v1.avsc', avroRecord('Address', { city: 'string', zip: 'string' }));
  write('v2.avsc', avroRecord('Address', { city: 'string' }));
  write('bad.avsc', avroRecord('Address', { city: 'int' }));
  write('order.avsc', avroRecord('Order', { to: 'Address' }));
  const order = '  - {name: order, file: order.avsc, references: [{name: Address, subject: address}]}\n';

  await t.test('a schema is checked against versions and references that do not exist yet', async () => {
    const incompatible = `subjects:\n${subject('address', 'v1.avsc', 'bad.avsc')}`;
    assert.match(await admin.apply(incompatible + topic('x'), '', 1), /INCOMPATIBLE_SCHEMA: .*file\.yaml:5: subject address/);
    assert.match(await admin.apply(`subjects:\n${order}`, '', 2), /address, which is neither in the files nor registered/);
    assert.match(await admin.apply(`subjects:\n${subject('order', 'order.avsc')}`, '', 1), /INVALID_SCHEMA: .*file\.yaml:4/);
    assert.match(await admin.apply(`subjects:\n${order.replace('subject: address', 'subject: order')}`, '', 2), /cycle/);
    assert.doesNotMatch(await admin.run('topic list -o name'), /^x$/m);
    assert.equal(await admin.run('schema list -o name'), '');
  });

  await t.test('references are registered first, and follow the newest version in the files', async () => {
    await admin.apply(`subjects:\n${order}${subject('address', 'v1.avsc')}`);
    const file = `subjects:\n${order}${subject('address', 'v1.avsc', 'v2.avsc')}`;
    assert.match(await admin.apply(file), /^~ subject address\n\+ +version 2: v2\.avsc\n~ subject order\n\+ +version 2: /);
    assert.match(await admin.run('schema versions order -o wide'), /address:1\n.*address:2\n/);
    assert.equal(await admin.apply(file), 'No changes.\n');
  });

  await t.test('the level in the file applies to its schemas, and the history cannot be reordered', async () => {
    assert.match(await admin.apply(`subjects:\n${subject('address', 'bad.avsc')}`, '', 1), /INCOMPATIBLE_SCHEMA/);
    assert.match(await admin.apply(`subjects:\n${subject('address', 'v1.avsc')}`), /keeps version 2, which is newer/);
    const lenient = (...files: string[]) => `subjects:\n${subject('address', ...files)}    compatibility: none\n`;
    assert.match(await admin.apply(lenient('bad.avsc', 'v2.avsc'), '', 2), /already version 2/);
    assert.match(await admin.apply(lenient('bad.avsc')), /Applied 2 step/);
  });
});

test('a team with rights to only its prefix', async (t) => {
  const { admin, anna, write } = await startApplyCluster(t);
  write('id.avsc', '"string"');
  await admin.run('topic create green.secret green.listed blue.old', 'acl allow anna describe --topic green.listed');
  await admin.run('acl allow anna all --topic blue.* --topic dlq.blue.* --group blue.*', 'acl allow anna read --topic shared');
  await admin.apply('subjects: [{name: green.secret-value, file: id.avsc}]');

  await t.test('applies, prunes and exports its own resources', async () => {
    const file = `${topic('blue.a')}queues: [{name: blue.jobs}]\nsubjects: [{name: blue.a-value, file: id.avsc}]\n`;
    assert.match(await anna.apply(file, '--prune blue. --yes'), /Applied 4 step/);
    const exported = await anna.run('export');
    assert.match(exported, /^# Left out the ACLs, which this user may not read$/m);
    assert.match(exported, /^# Left out these topics, .*green\.listed/m);
    assert.doesNotMatch(exported, /^acls|^quotas|secret/m);
    assert.equal(await anna.apply(exported, '--prune blue. -q'), 'No changes.\n');
  });

  await t.test('never takes what it may not see for absent or empty', async () => {
    for (const [file, expected] of [
      [topic('green.secret'), /cannot tell whether topic green\.secret exists/],
      [topic('green.listed'), /green\.listed cannot be compared/],
      ['subjects: [{name: green.secret-value, file: id.avsc}]', /green\.secret-value cannot be compared/],
      ['queues: [{name: green.jobs}]', /AUTHORIZATION_FAILED/],
      ['acls: [{principal: anna, allow: read, topic: blue.a}]', /cannot list the ACLs/],
      ['quotas: [{user: anna, produce: 1GB}]', /cannot list the quotas/],
    ] as const) {
      assert.match(await anna.apply(file, '--dry-run', 1), expected);
    }
    assert.match(await anna.apply('topics: []', '--prune green. --yes'), /No changes[^]*green\.listed is not pruned/);
  });

  await t.test('learns what was done after a failure halfway, and a second run finishes', async () => {
    const file = `${topic('blue.b')}subjects: [{name: blue.b-value, file: id.avsc}, {name: shared-value, file: id.avsc}]\n`;
    const report =
      /done +create subject blue\.b-value\nfailed +create subject shared-value\nskipped create topic blue\.b\nApplied 1 of 3/;
    assert.match(await anna.apply(file, '', 4), report);
    await admin.run('acl allow anna write --topic shared');
    assert.match(await anna.apply(file), /Applied 2 step/);
  });
});

test('a plan for 5,000 topics takes a few requests, and a file can come from standard input', async (t) => {
  const cluster = await startCluster({ brokers: 1, topics: Array.from({ length: 50 }, (_, i) => `t${i}`) });
  t.after(() => cluster.stop());
  const items = Array.from({ length: 5_000 }, (_, i) => `  - {name: t${i}, partitions: 2, configs: {retention.ms: 1h}}\n`);
  const { declared } = parseFiles([{ name: 'many.yaml', text: `topics:\n${items.join('')}` }], false);
  const client = await cluster.client();
  const calls = (['callAny', 'callNode'] as const).map((method) => t.mock.method(Cluster.prototype, method).mock);
  const plan = await makePlan(client, declared, { openRegistry: () => assert.fail(), prefixes: [], isForLater: false });
  const count = calls.reduce((sum, one) => sum + one.callCount(), 0);
  assert.deepEqual([plan.problems, plan.steps.length], [[], 5_050]);
  assert.ok(count > 0 && count < 40, `${count} requests`);

  const piped = await jackdaw(['apply', '-f', '-', '-b', cluster.bootstrapServers], { input: topic('piped') });
  assert.match(piped.stdout, /Applied 1 step/, piped.stderr);
});

test('a step with an effect beyond its own resource says so, or is left out', async (t) => {
  const { admin } = await startApplyCluster(t, { 'allow.everyone.if.no.acl.found': 'true' });
  await admin.run(
    'queue create k.mail',
    'topic create pay ledger',
    'topic create pay.retry -c jackdaw.retry.to=pay -c jackdaw.retry.delays=1s -c jackdaw.retry.dead.letter.topic=dlq.k.mail',
    'group config set k.mail share.auto.offset.reset=latest',
    'acl allow anna read --topic k.last --topic k.shared',
  );
  assert.match(
    await admin.apply('queues: []', '--prune k. --yes'),
    /k\.mail is not pruned, because it is needed by topic pay\.retry/,
  );
  assert.match(
    await admin.apply('queues: [{name: ledger}]', '', 2),
    /! +the existing topic ledger will become a part of the queue/,
  );
  assert.match(await admin.apply('queues: [{name: k.mail, attempts: 4}]', '', 2), /! +share\.auto\.offset\.reset .* set by hand/);
  const plan = await admin.apply('acls: [{principal: bob, allow: read, topic: k.shared}]', '--prune k. --dry-run');
  assert.match(plan, /! +every user will gain access to topic k\.last /);
  assert.match(plan, /! +User:anna will lose the permission read on topic k\.shared/);
});
