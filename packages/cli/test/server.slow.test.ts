/**
 * Tests the `jackdaw server` commands: formatting data directories and reporting startup errors.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { startCluster } from '@jackdaw/testing';
import { jackdaw } from './warm-jackdaw.ts';

function temporaryDirectory(context: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-server-'));
  context.after(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** Returns a port that is in use until the test ends. */
async function takenPort(context: TestContext): Promise<number> {
  const server = createServer();
  context.after(() => server.close());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : 0;
}

test('format derives one cluster id from a voter list, and detects formatted directories', async (context) => {
  const directory = temporaryDirectory(context);
  const voters = 'controller.quorum.voters=1@127.0.0.1:9191,2@127.0.0.1:9192,3@127.0.0.1:9193';
  const format = (node: number, ...more: string[]) =>
    jackdaw([
      'server',
      'format',
      '--node-id',
      String(node),
      '--data-dir',
      join(directory, String(node)),
      '--set',
      voters,
      ...more,
    ]);
  const formatted = await Promise.all([1, 2, 3].map((node) => format(node)));
  const ids = formatted.map(({ stdout }) => /for cluster (\S+)\n$/.exec(stdout)?.[1]);
  assert.ok(ids[0] !== undefined && ids[0].length === 22, formatted[0]?.stderr);
  assert.equal(new Set(ids).size, 1);
  assert.match((await format(1)).stderr, /ALREADY_FORMATTED: .*\nhint: use --ignore-formatted/);
  assert.match((await format(1, '--ignore-formatted')).stdout, /is already formatted\n$/);
  assert.match((await format(1, '-g', '-t', 'another')).stderr, /OTHER_CLUSTER: .* not to cluster another, node 1/);
  assert.match((await format(2, '-t', 'a b')).stderr, /cluster\.id=a b .*printable ASCII characters without spaces/);
  const other = await format(2, '-t', 'a', '--set', 'cluster.id=b');
  assert.match(other.stderr, /OTHER_CLUSTER: --cluster-id a conflicts with cluster\.id=b/);
});

test('nodes formatted with an id from random-uuid form a cluster with that id', async (context) => {
  const directory = temporaryDirectory(context);
  const clusterId = (await jackdaw(['server', 'random-uuid'])).stdout.trim();
  assert.match(clusterId, /^[\w][\w-]{21}$/);
  for (const node of ['1', '2', '3']) {
    const file = join(directory, `${node}.properties`);
    writeFileSync(file, `node.id=${node}\nlog.dirs=${join(directory, node)}\n`);
    const { code, stderr } = await jackdaw(['server', 'format', '--standalone', '-t', clusterId, '-c', file]);
    assert.equal(code, 0, stderr);
  }
  const cluster = await startCluster({ brokers: 3, directory });
  context.after(() => cluster.stop());
  for (const id of [1, 2, 3]) assert.equal(cluster.broker(id).broker?.clusterId, clusterId);
});

test('format does not need the certificates and SASL logins that startup requires', async (context) => {
  const file = join(temporaryDirectory(context), 'server.properties');
  const config = [`log.dirs=${file}.data`, 'listeners=SASL_SSL://127.0.0.1:9092', 'security.inter.broker.protocol=SASL_SSL'];
  writeFileSync(file, config.join('\n'));
  const formatted = await jackdaw(['server', 'format', '--standalone', '-t', 'a', '-c', file]);
  assert.equal(formatted.code, 0, formatted.stderr);
  const started = await jackdaw(['server', 'start', '-c', file]);
  assert.match(started.stderr, /CONFIG: .*a listener with TLS needs a certificate/);
  assert.match(started.stderr, /CONFIG: sasl\.enabled\.mechanisms=GSSAPI/);
});

test('--add-scram users exist from the first start and are not recreated on restart', async (context) => {
  const directory = temporaryDirectory(context);
  const passwordFile = join(directory, 'password');
  writeFileSync(passwordFile, 'secret\n');
  const format = (...more: string[]) =>
    jackdaw(['server', 'format', '--node-id', '1', '--data-dir', join(directory, '1'), '-g', ...more]);
  const user = (name: string, password: string) => ['-S', `SCRAM-SHA-256=[name=${name},${password}]`];
  assert.match((await format(...user('root', 'pass=1'))).stderr, /error: USAGE: --add-scram: unknown field in the brackets/);
  const formatted = await format(...user('root', `password-file=${passwordFile}`), ...user('bob', 'password=seen'));
  assert.equal(formatted.code, 0, formatted.stderr);
  assert.match(formatted.stderr, /warning: a password in --add-scram is visible/);
  if (process.platform !== 'win32') assert.equal(statSync(join(directory, '1', 'first-users.records')).mode & 0o777, 0o600);
  const cluster = await startCluster({ brokers: 1, directory });
  context.after(() => cluster.stop());
  const list = async () => (await jackdaw(['user', 'list', '-o', 'name', '-b', cluster.bootstrapServers])).stdout;
  assert.equal(await list(), 'bob\nroot\n');
  await jackdaw(['user', 'delete', 'bob', '-y', '-b', cluster.bootstrapServers]);
  await cluster.broker(1).stop();
  await cluster.broker(1).start();
  assert.equal(await list(), 'root\n');
  assert.match((await format(...user('late', 'password=x'))).stderr, /already belongs to one\nhint: use `.*user create/);
});

test('--release-version and --feature choose the levels of a new cluster, and only of a new one', async (context) => {
  const directory = temporaryDirectory(context);
  const format = (...more: string[]) =>
    jackdaw(['server', 'format', '--node-id', '1', '--data-dir', join(directory, '1'), ...more]);
  const mistakes: [args: string[], error: RegExp][] = [
    [['-r', '2.8'], /"2\.8" is not a supported release of Kafka\nhint: use one from 3\.3-IV3 to 4\.4-IV2/],
    [['-f', 'group.version'], /"group\.version" has no level/],
    [['-f', 'group.version=2'], /group\.version has no level 2\nhint: use one from 0 to 1/],
    [['-r', '3.7', '-f', 'eligible.leader.replicas.version=1'], /not supported by release 3\.7.*\nhint: choose release 4\.0-IV1/],
    [['-f', 'jackdaw.version=1'], /cannot set "jackdaw\.version"/],
    [['-f', 'kraft.version=0', '--standalone'], /needs controller\.quorum\.voters/],
    [['-r', '4.0', '-f', 'metadata.version=25'], /conflicts with --feature metadata\.version/],
  ];
  for (const [args, error] of mistakes) assert.match((await format(...args)).stderr, error);
  const formatted = await format('--release-version', '4.0.1', '--feature', 'transaction.version=1', '-f', 'share.version=1');
  assert.equal(formatted.code, 0, formatted.stderr);
  const cluster = await startCluster({ brokers: 1, directory });
  context.after(() => cluster.stop());
  const levels = async () => {
    const { stdout } = await jackdaw(['cluster', 'features', '-o', 'json', '-b', cluster.bootstrapServers]);
    return Object.fromEntries((JSON.parse(stdout) as { name: string; level: number }[]).map(({ name, level }) => [name, level]));
  };
  const expected = {
    'eligible.leader.replicas.version': 0,
    'group.version': 1,
    'jackdaw.version': 8,
    'kraft.version': 1,
    'metadata.version': 25,
    'share.version': 1,
    'streams.version': 0,
    'transaction.version': 1,
  };
  assert.deepEqual(await levels(), expected);
  await cluster.broker(1).stop();
  assert.match((await format('-g', '-r', '4.4')).stderr, /warning: this node already belongs to a cluster/);
  await cluster.broker(1).start();
  assert.deepEqual(await levels(), expected);
});

test('a port in use is reported with the config key that sets it', async (context) => {
  const port = await takenPort(context);
  const directory = temporaryDirectory(context);
  const cases: [settings: string[], expected: RegExp][] = [
    [
      [`admin.port=${port}`, 'listeners=A://127.0.0.1:0'],
      /metrics and health checks\) is already in use\nhint: .* with admin\.port/,
    ],
    [['admin.port=-1', `listeners=A://127.0.0.1:${port}`], /listener A\) is already in use\nhint: .* with listeners/],
    [
      ['admin.port=-1', `listeners=A://127.0.0.1:${port - 100}`],
      /inter-broker listener CONTROLLER\) is already in use\nhint: .* with listeners, as CONTROLLER:\/\/host:port/,
    ],
  ];
  for (const [settings, expected] of cases) {
    const sets = [...settings, `log.dirs=${directory}`].flatMap((setting) => ['--set', setting]);
    const { code, stderr } = await jackdaw(['server', 'start', ...sets]);
    assert.equal(code, 1, stderr);
    assert.match(stderr, new RegExp(`error: PORT_IN_USE: port ${port} \\(${expected.source}`));
  }
});

test('an unreadable meta.properties is reported with a remedy that keeps the data', async (context) => {
  const directory = temporaryDirectory(context);
  writeFileSync(join(directory, 'meta.properties'), Buffer.alloc(100));
  const sets = ['admin.port=-1', 'listeners=A://127.0.0.1:0', `log.dirs=${directory}`].flatMap((setting) => ['--set', setting]);
  const { code, stderr } = await jackdaw(['server', 'start', ...sets]);
  assert.equal(code, 1, stderr);
  assert.match(stderr, /meta\.properties is invalid.*\nhint: .*delete only that file/);
});
