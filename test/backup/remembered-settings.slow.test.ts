/** Takes each remembered setting out of one broker's config file, out of all files, and out of a restored cluster's files. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import {
  checkUpgrade,
  initialFeaturesFile,
  initialFeaturesText,
  nodeCodecs,
  openPoint,
  prepareRestore,
  systemPlatform,
  type OpenPoint,
} from '@jackdaw/broker';
import { Cluster, createAcls, describeBackup, describeConfigs, updateFeatures } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { rememberedKeys } from '@jackdaw/metadata';
import { apis } from '@jackdaw/protocol';
import { key as encryptionKey } from './backed-up-cluster.ts';
import { OperatedNodes, timeoutMs, voterIds } from './operated-nodes.ts';
import { runCli } from './warm-cli.ts';

interface Row {
  readonly lines: readonly string[];
  /** The lines that give the protection up. */
  readonly weaker: readonly string[];
  /** The values that every broker must describe with `lines`, and with `weaker`. Without them, a silent broker is refused. */
  readonly values?: readonly [kept: string, weaker: string];
}

const sasl = { mechanism: 'PLAIN', username: 'admin', password: 'secret' } as const;
const loginModule = 'org.apache.kafka.common.security.plain.PlainLoginModule';
const logins = [
  'listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
  'sasl.enabled.mechanisms=PLAIN',
  `listener.name.plaintext.plain.sasl.jaas.config=${loginModule} required user_admin="secret";`,
];
const authorizer = ['authorizer.class.name=StandardAuthorizer', 'super.users=User:admin'];

function plain(name: string, kept: string, weaker: string): [string, Row] {
  return [name, { lines: [`${name}=${kept}`], weaker: [`${name}=${weaker}`], values: [kept, weaker] }];
}

const rows = new Map<string, Row>([
  ['log.retention.ms', { lines: ['log.retention.hours=-1'], weaker: ['log.retention.ms=60000'], values: ['-1', '60000'] }],
  // Without the line, offsets do not expire.
  [
    'offsets.retention.minutes',
    { lines: ['offsets.retention.minutes=5256000'], weaker: ['offsets.retention.minutes=60'], values: ['unlimited', '60'] },
  ],
  plain('jackdaw.audit.retention.ms', '-1', '60000'),
  plain('log.cleanup.policy', 'compact', 'delete'),
  plain('jackdaw.protected.default', 'true', 'false'),
  ['logins', { lines: logins, weaker: ['jackdaw.anonymous.clients.allowed=true'] }],
  ['authorizer.class.name', { lines: authorizer, weaker: ['authorizer.class.name='] }],
  ['jackdaw.backup.enable', { lines: [], weaker: ['jackdaw.backup.enable=false'], values: ['failing', 'off'] }],
  plain('jackdaw.backup.retention.ms', '2592000000', '60000'),
]);

function backupLines({ directory }: OperatedNodes): string[] {
  const store = `jackdaw.store.url=${join(directory, 'store')}`;
  return [
    'jackdaw.backup.enable=true',
    `jackdaw.backup.encryption.key=${encryptionKey}`,
    'jackdaw.backup.interval.ms=100',
    store,
  ];
}

function configure(nodes: OperatedNodes, lines: readonly string[]): OperatedNodes {
  nodes.settings.splice(0, Infinity, ...lines);
  return nodes;
}

async function restart(nodes: OperatedNodes, ids: readonly number[], lines: readonly string[]): Promise<void> {
  await configure(nodes, lines).stop(...ids);
  for (const id of ids) await nodes.start(id);
}

async function withClient<T>(nodes: OperatedNodes, work: (client: Cluster) => Promise<T>): Promise<T> {
  const { port, protocol } = nodes.configOf(1).listeners[0] ?? assert.fail('there is no listener');
  const login = protocol === 'PLAINTEXT' ? {} : { sasl };
  const client = Cluster.create({ bootstrapServers: `127.0.0.1:${port}`, codecs: nodeCodecs, deadlineMs: 3_000, ...login });
  try {
    return await work(client);
  } finally {
    await client.close();
  }
}

async function eventually(nodes: OperatedNodes, what: string, check: (client: Cluster) => Promise<void>): Promise<void> {
  await nodes.whenReady(...voterIds);
  await retryUntil(what, () => withClient(nodes, check).then(() => true), { timeoutMs });
}

async function valueOn(client: Cluster, brokerId: number, name: string): Promise<string | null | undefined> {
  if (name === 'jackdaw.backup.enable') return (await describeBackup(client)).problems.length > 0 ? 'failing' : 'off';
  const resource = { type: 'broker', name: String(brokerId) } as const;
  const entries = (await describeConfigs(client, [resource]))[0]?.entries ?? [];
  const entry = entries.find((one) => one.name === name);
  if (name === 'offsets.retention.minutes' && entry?.source === 'default') return 'unlimited';
  return entry?.value ?? entries.find((one) => name === 'log.retention.ms' && one.name === 'log.retention.hours')?.value;
}

function expectValue(nodes: OperatedNodes, name: string, expected: string): Promise<void> {
  return eventually(nodes, `${name}=${expected}`, async (client) => {
    for (const id of voterIds) assert.equal(await valueOn(client, id, name), expected, `broker ${id}`);
  });
}

function expectMismatches(nodes: OperatedNodes, expected: readonly string[]): Promise<void> {
  return eventually(nodes, 'the mismatches', async (client) => {
    const { configMismatches } = await client.callAny(apis.describeHealth, { wantsAddressCheck: false });
    assert.deepEqual(
      configMismatches.map(({ name }) => name),
      expected,
    );
  });
}

/** Waits for a restore point that has everything so far. */
async function nextPoint(t: TestContext, nodes: OperatedNodes): Promise<OpenPoint> {
  await nodes.whenReady(...voterIds);
  const afterMs = Date.now();
  let sequence = 0;
  await eventually(nodes, 'a restore point', async (client) => {
    const { newestPoint } = await describeBackup(client);
    assert.ok(newestPoint !== null && newestPoint.timeMs > afterMs);
    sequence = newestPoint.point;
  });
  const store = systemPlatform.openStore(nodes.configOf(1).store ?? assert.fail('there is no store'));
  t.after(() => store.close());
  return await openPoint(store, systemPlatform, { backupId: null, point: { sequence }, encryptionKey }, assert.ifError);
}

async function restore(t: TestContext, point: OpenPoint, lines: readonly string[]): Promise<OperatedNodes> {
  const nodes = configure(await OperatedNodes.create(t), lines);
  const options = { brokerIds: voterIds, keepsTier: true };
  for (const id of voterIds)
    await nodes.command(id, async (config) => prepareRestore(config, systemPlatform, point, options).run());
  return nodes;
}

for (const { name } of rememberedKeys) {
  test(`removing ${name} from the config files weakens nothing, and writing the weaker value does`, async (t) => {
    const { lines, weaker, values } = rows.get(name) ?? assert.fail('add a row for this setting');
    const nodes = await OperatedNodes.create(t);
    const others = name === 'authorizer.class.name' ? logins : [];
    const complete = [...others, ...backupLines(nodes), ...lines];
    await restart(nodes, voterIds, complete);
    const point = await nextPoint(t, nodes);
    await expectMismatches(nodes, []);
    const without = name === 'jackdaw.backup.enable' ? [] : [...others, ...backupLines(nodes)];

    const check = await checkUpgrade(configure(nodes, without).configOf(3));
    assert.equal(check.kind, values === undefined ? 'dropsSettings' : 'canJoin');
    await restart(nodes, [3], without);
    if (values === undefined) await nodes.whenRejected('3 DroppedSettingsError');
    else {
      await expectValue(nodes, name, values[0]);
      await expectMismatches(nodes, name === 'jackdaw.backup.enable' ? [name, 'jackdaw.store.url'] : [name]);
    }

    await restart(nodes, voterIds, without);
    // The last voter is left without a quorum, so it never hears from a controller.
    if (values === undefined)
      await retryUntil('two refusals', () => Promise.resolve(nodes.runningIds.length <= 1), { timeoutMs });
    else await expectValue(nodes, name, values[0]);

    await restart(nodes, voterIds, [...without, ...weaker]);
    await expectMismatches(nodes, []);
    if (values !== undefined) await expectValue(nodes, name, values[1]);
    await nodes.stop(...voterIds);

    let restored = await restore(t, point, others);
    if (values === undefined) {
      assert.deepEqual(
        restored.rejections,
        ['1', '2', '3'].map((id) => `${id} RESTORE_UNPROTECTED`),
      );
      restored = await restore(t, point, [...others, ...weaker]);
    }
    for (const id of voterIds) await restored.start(id);
    await restored.whenReady(...voterIds);
    if (values !== undefined) await expectValue(restored, name, values[0]);
  });
}

test('an authorizer does not replace logins, because its rules for all users include anonymous clients', async (t) => {
  const nodes = await OperatedNodes.create(t);
  await restart(nodes, voterIds, [...logins, ...authorizer]);
  await expectMismatches(nodes, []);
  assert.equal((await checkUpgrade(configure(nodes, authorizer).configOf(3))).kind, 'dropsSettings');
  await restart(nodes, [3], authorizer);
  await nodes.whenRejected('3 DroppedSettingsError');
  await restart(nodes, [3], [...authorizer, 'jackdaw.anonymous.clients.allowed=true']);
  await nodes.whenReady(3);
});

test('a synonym that a removed line used to override does not shorten retention, also after a restore', async (t) => {
  const nodes = await OperatedNodes.create(t);
  const leftover = 'log.retention.minutes=1';
  await restart(nodes, voterIds, [...backupLines(nodes), 'log.retention.ms=-1', leftover]);
  const point = await nextPoint(t, nodes);
  const expectKept = async (running: OperatedNodes): Promise<void> => {
    await running.whenReady(...voterIds);
    const address = `127.0.0.1:${running.configOf(1).listeners[0]?.port}`;
    await eventually(running, 'health to name the line', async () => {
      const { stdout } = await runCli(['cluster', 'health', '-b', address, '-o', 'json'], running.directory);
      assert.match(stdout, /keeps log\.retention\.ms=-1, .* formerly overridden log\.retention\.minutes=1 on brokers 1, 2, 3/);
      assert.match(stdout, /put log\.retention\.ms=-1 \(or log\.retention\.ms=60000 /);
    });
    await expectValue(running, 'log.retention.ms', '-1');
  };
  await restart(nodes, voterIds, [...backupLines(nodes), leftover]);
  await expectKept(nodes);
  await nodes.stop(...voterIds);
  const restored = await restore(t, point, [leftover]);
  for (const id of voterIds) await restored.start(id);
  await expectKept(restored);
});

test('a cluster remembers from level 8, and an earlier point with ACLs needs the authorizer’s line', async (t) => {
  const nodes = await OperatedNodes.create(t);
  for (const id of voterIds) {
    mkdirSync(join(nodes.directory, String(id)));
    writeFileSync(join(nodes.directory, String(id), initialFeaturesFile), initialFeaturesText(new Map([['jackdaw.version', 7]])));
  }
  await restart(nodes, [1], [...backupLines(nodes), 'log.retention.hours=-1', 'delete.topic.enable=false']);
  await restart(nodes, [2, 3], backupLines(nodes));
  const withoutAcls = await nextPoint(t, nodes);
  const acl = { resourceType: 'TOPIC', resourceName: 'a', patternType: 'LITERAL', principal: 'User:a', host: '*' } as const;
  await withClient(nodes, (client) =>
    createAcls(client, [{ ...acl, operation: 'READ', permission: 'ALLOW' }], { withoutAuthorizer: true }),
  );
  const withAcls = await nextPoint(t, nodes);
  assert.deepEqual((await restore(t, withoutAcls, [])).rejections, []);
  assert.match((await restore(t, withAcls, [])).rejections.join(), /1 RESTORE_UNPROTECTED/);
  assert.deepEqual((await restore(t, withAcls, ['authorizer.class.name='])).rejections, []);

  await expectMismatches(nodes, []);
  await withClient(nodes, (client) => updateFeatures(client, [{ name: 'jackdaw.version', level: 8 }]));
  await expectValue(nodes, 'log.retention.ms', '-1');
  const address = `127.0.0.1:${nodes.configOf(1).listeners[0]?.port}`;
  const { code, stdout } = await runCli(['cluster', 'health', '--exit-code', '-b', address], nodes.directory);
  assert.equal(code, 0, stdout);
  assert.match(stdout, /keeps log\.retention\.ms=-1, but in the config files, it is -1 on broker 1, and not set on brokers 2, 3/);
  assert.match(stdout, /delete\.topic\.enable is set on broker 1, and not set on brokers 2, 3/);
});
