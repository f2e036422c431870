/** Tests `jackdaw server start --brokers` with real processes, and the advice of `doctor` that leads to it. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, rmSync, readFileSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, createTopics, describeQuorum, listTopics } from '@jackdaw/client';
import { jackdawBin } from '@jackdaw/harness';
import { startCluster } from '@jackdaw/testing';
import { freePorts } from '@jackdaw/testing';
import { jackdaw as jackdawProcess } from '../jackdaw-process.ts';
import { jackdaw } from '../warm-jackdaw.ts';
import { isFree, newMachine, until } from './unit-process.ts';

const needsSignals = { skip: process.platform === 'win32' && 'Windows has no signals' };

async function run(bootstrap: string, args: string, input = ''): Promise<string> {
  const { code, stdout, stderr } = await jackdawProcess([...args.split(' '), '-b', bootstrap], { input });
  assert.equal(code, 0, stderr);
  return stdout;
}

async function fetchText(port: number, path: string): Promise<string> {
  const response = await fetch(`http://127.0.0.1:${port}${path}`, { headers: { accept: 'text/html', connection: 'close' } });
  return `${response.status} ${await response.text()}`;
}

test('a single broker grows to three, and shrinks again only after a drain', needsSignals, async (context) => {
  const { start, bootstrap, adminPort } = await newMachine(context);
  const single = start('--brokers', '1');
  await single.whenServing();
  assert.ok(single.lines().every((line) => line.nodeId === 1 && line.instance === undefined));
  assert.doesNotMatch(await fetchText(adminPort, '/metrics'), /broker="/);
  await run(bootstrap, 'topic create old --replication-factor 1');
  await run(bootstrap, 'produce old', 'kept\n');
  assert.equal(await single.stop(), 0);

  const unit = start('--brokers', '3');
  await unit.whenServing();
  assert.match(unit.output.stderr, /brokers 1, 2, 3 are serving/);
  await run(bootstrap, 'topic create new --partitions 6 --replication-factor 1');
  assert.match(await run(bootstrap, 'cluster restart-safe 1'), /no controller during any restart of a voter/);
  assert.doesNotMatch(await run(bootstrap, 'cluster restart-safe 2'), /no controller/);
  assert.equal(await unit.stop('SIGHUP'), 0);
  assert.ok(unit.lines().every((line) => line.process === 'supervisor' || line.instance !== undefined));
  assert.equal(unit.lines().findLast(({ msg }) => msg === 'broker stopped')?.instance, 1);
  assert.doesNotMatch(unit.output.stdout, /controlled shutdown timed out/);

  for (const args of [['--brokers', '2'], []]) {
    const smaller = start(...args);
    assert.equal(await smaller.ended, 2);
    assert.match(
      smaller.output.stderr,
      /NOT_DRAINED: .*broker 3 still has \d replica.*\nhint: start with --brokers 3, .*broker drain/,
    );
  }
  const draining = start('--brokers', '3');
  await draining.whenServing();
  await run(bootstrap, 'broker drain 2 3 --watch');
  assert.equal(await draining.stop(), 0);
  const shrunk = start();
  await shrunk.whenServing();
  assert.match(shrunk.output.stderr, /broker 3 no longer runs on this machine; .*broker remove 3/);
  await run(bootstrap, 'broker remove 3 -y');
  assert.equal(await run(bootstrap, 'consume old --from-beginning -n 1'), 'kept\n');
});

test(
  'the first topic uses all brokers, a killed broker is reported and restarted, and none outlives the supervisor',
  needsSignals,
  async (context) => {
    const { start, bootstrap, port, adminPort } = await newMachine(context);
    const unit = start('--brokers', '3');
    const options = { bootstrapServers: bootstrap };
    await until('a client is accepted', () =>
      Cluster.connect(options).then(
        (one) => one.close().then(() => true),
        () => false,
      ),
    );
    const cluster = await Cluster.connect(options);
    context.after(() => cluster.close());
    await createTopics(cluster, [{ name: 'first', partitions: 3, replicationFactor: 1 }]);
    await until('the topic is listed', async () => (await listTopics(cluster)).length > 0);
    const replicas = (await listTopics(cluster)).flatMap(({ partitions }) => partitions.flatMap((one) => one.replicas));
    assert.deepEqual(new Set(replicas), new Set([1, 2, 3]));
    assert.equal((await describeQuorum(cluster)).voters.length, 1);
    await unit.whenServing();
    const page = await fetchText(adminPort, '/metrics');
    const types = page.match(/^# TYPE \S+/gm) ?? [];
    assert.equal(new Set(types).size, types.length);
    assert.equal(page.match(/^kafka_server_brokerstate\{broker="[123]"\} 3$/gm)?.length, 3);

    process.kill(unit.pidOf(1), 'SIGKILL');
    await until('the exit is noticed', () => unit.output.stdout.includes('will restart'));
    const [ready, metrics, started, console] = await Promise.all(
      ['/health/ready', '/metrics', '/health/started', '/'].map((path) => fetchText(adminPort, path)),
    );
    assert.match(ready ?? '', /^503 .*broker 1 \(instance 1\): .*killed by SIGKILL/);
    assert.match(metrics ?? '', /^jackdaw_broker_up\{broker="1",broker_instance="1"\} 0$/m);
    assert.doesNotMatch(metrics ?? '', /^kafka_.*broker="1"/m);
    assert.match(started ?? '', /^200/);
    assert.match(console ?? '', /^200 <!doctype html>/);
    await until('the unit is ready', async () => /^200 .*restarted 1 time/.test(await fetchText(adminPort, '/health/ready')));

    await unit.stop('SIGKILL');
    for (const one of [port, port + 10, port + 20, adminPort]) await until(`port ${one} is free`, () => isFree(one));
  },
);

test('a restarted broker never comes back as another, and a second signal ends a hung one', needsSignals, async (context) => {
  const { start, directory, port } = await newMachine(context);
  const file = join(directory, 'server.properties');
  writeFileSync(file, 'num.partitions=1\n');
  const unit = start('--brokers', '2', '-c', file);
  await unit.whenServing();
  const killed = unit.pidOf(2);
  process.kill(killed, 'SIGSTOP');
  rmSync(join(directory, 'data-2'), { recursive: true });
  process.kill(killed, 'SIGKILL');
  await until('the restart is refused', () => unit.output.stdout.includes('its data has disappeared'));
  writeFileSync(file, `metadata.log.dir=${join(directory, 'other')}\n`);
  await until('the restart is refused again', () => unit.output.stdout.includes('its directories have changed'));

  const hung = unit.pidOf(1);
  process.kill(hung, 'SIGSTOP');
  void unit.stop();
  await until('the unit is stopping', () => unit.output.stdout.includes('stopping all brokers'));
  void unit.stop();
  try {
    await until('the port of the hung broker is free', () => isFree(port));
  } catch (error) {
    process.kill(hung, 'SIGKILL');
    throw error;
  }
});

test("a port in use fails the whole unit with that broker's message", needsSignals, async (context) => {
  const { start, port } = await newMachine(context);
  const other = createServer().listen(port + 10, '127.0.0.1');
  context.after(() => other.close());
  await once(other, 'listening');
  const unit = start('--brokers', '2', '--node-id', '1');
  assert.equal(await unit.ended, 1);
  assert.match(
    unit.output.stderr,
    /error: PORT_IN_USE: broker 1001 \(instance 2\): port \d+ \(listener PLAINTEXT\).*\nhint: stop/,
  );
  for (const [args, message] of [
    [['--instance', '2'], /cannot be combined with --instance/],
    [['--set', 'log.dirs=/tmp/a,/tmp/a-2'], /instances 1 and 2 would both use/],
    [['--set', 'listeners=PLAINTEXT://localhost:0'], /CONTROLLER has port 0/],
    [['--set', 'listeners=PLAINTEXT://localhost:65430'], /needs port 65540/],
  ] as const) {
    const wrong = start('--brokers', '2', ...args);
    assert.equal(await wrong.ended, 2);
    assert.match(wrong.output.stderr, message);
  }
});

test('the admin port requires the client certificate, also while every broker hangs', needsSignals, async (context) => {
  const { start, directory, port, adminPort } = await newMachine(context);
  const pki = join(directory, 'pki');
  assert.equal((await jackdaw(['security', 'init', '--host', 'localhost', '--dir', pki])).code, 0);
  assert.equal((await jackdaw(['security', 'issue', 'scraper', '--dir', pki])).code, 0);
  const sets = [
    `listeners=SASL_SSL://:${port},CONTROLLER://:${port + 1}`,
    `advertised.listeners=SASL_SSL://localhost:${port}`,
    `controller.quorum.voters=1@localhost:${port + 1}`,
    'admin.security.protocol=SSL',
    'listener.name.admin.ssl.client.auth=required',
  ];
  const unit = start('--brokers', '2', '-c', join(pki, 'broker-1.properties'), ...sets.flatMap((set) => ['--set', set]));
  await unit.whenServing();
  const pem = readFileSync(join(pki, 'scraper.pem'));
  const scrape = (identity: { key?: Buffer; cert?: Buffer }): Promise<string> =>
    new Promise((resolve, reject) => {
      const options = { host: '127.0.0.1', servername: 'localhost', port: adminPort, path: '/metrics', agent: false };
      get({ ...options, ca: readFileSync(join(pki, 'ca.pem')), ...identity }, (response) => {
        response.toArray().then((chunks) => resolve(chunks.join('')), reject);
      }).on('error', reject);
    });
  const expectProtected = async (up: number): Promise<void> => {
    await assert.rejects(scrape({}));
    await assert.rejects(fetchText(adminPort, '/metrics'));
    assert.match(await scrape({ key: pem, cert: pem }), new RegExp(`^jackdaw_broker_up\\{broker="1001".* ${up}$`, 'm'));
  };
  await expectProtected(1);
  const pids = [1, 2].map(unit.pidOf);
  for (const pid of pids) process.kill(pid, 'SIGSTOP');
  try {
    await expectProtected(0);
  } finally {
    for (const pid of pids) process.kill(pid, 'SIGCONT');
  }
  assert.equal(await unit.stop(), 0);
});

test('a unit does not leave out the voters that --instance started', async (context) => {
  const { directory } = await newMachine(context);
  for (const [index, name] of ['data', 'data-2', 'data-3'].entries()) {
    mkdirSync(join(directory, name));
    writeFileSync(join(directory, name, 'meta.properties'), `cluster.id=c\nnode.id=${index + 1}\n`);
  }
  const check = (brokers: string) =>
    jackdaw(['server', 'check-config', '--data-dir', join(directory, 'data'), '--brokers', brokers]);
  assert.match((await check('2')).stderr, /NOT_DRAINED: .*broker 3 is still a voter/);
  assert.match((await check('auto')).stdout, /^instance 3: node\.id 3, ports 9112, 9212, /m);
  assert.equal((await check('1')).code, 0);
});

test('check-config rejects the directory of another node or cluster', async (context) => {
  const { directory } = await newMachine(context);
  const run = (...args: string[]) => jackdaw(['server', ...args, '--data-dir', join(directory, 'data')]);
  assert.equal((await run('format', '--standalone', '-t', 'abc', '--node-id', '2')).code, 0);
  const { code, stderr } = await run('check-config', '--node-id', '3');
  assert.match(stderr, /belongs to node 2, not to node 3/);
  assert.equal(code, 2);
  assert.match((await run('check-config', '--set', 'cluster.id=xyz')).stderr, /belongs to cluster abc, not to cluster xyz/);
  assert.equal((await run('check-config', '--node-id', '2')).code, 0);
  assert.equal((await run('check-config')).code, 0);
});

test('a unit warns about an instance whose data has disappeared', async (context) => {
  const { directory } = await newMachine(context);
  for (const [index, name] of ['data', 'data-3'].entries()) {
    mkdirSync(join(directory, name));
    writeFileSync(join(directory, name, 'meta.properties'), `cluster.id=c\nnode.id=${2 * index + 1}\n`);
  }
  const { stdout } = await jackdaw(['server', 'check-config', '--data-dir', join(directory, 'data'), '--brokers', '4']);
  assert.deepEqual(stdout.match(/instance \d ran before/g), ['instance 2 ran before']);
  rmSync(join(directory, 'data'), { recursive: true });
  const withoutVoter = await jackdaw(['server', 'check-config', '--data-dir', join(directory, 'data'), '--brokers', '4']);
  assert.match(withoutVoter.stderr, /data has no metadata, but instance 3 has data/);
  assert.equal(withoutVoter.code, 2);
});

test("an instance may not have a directory inside the first one's log directory", async (context) => {
  const { directory } = await newMachine(context);
  const nested = ['--data-dir', directory, '--set', `metadata.log.dir=${join(directory, 'meta')}`];
  for (const flag of ['--brokers', '--instance']) {
    const { stderr } = await jackdaw(['server', 'check-config', ...nested, flag, '2']);
    assert.match(stderr, /meta-2, which is inside a log directory of instance 1/);
  }
});

test("an instance may not take another voter's id", async (context) => {
  const { directory } = await newMachine(context);
  const voters = 'controller.quorum.voters=1@a:9192,2@b:9192,1001@c:9192';
  const args = ['--data-dir', join(directory, 'data'), '--node-id', '1', '--set', voters, '--brokers', '2'];
  assert.match((await jackdaw(['server', 'check-config', ...args])).stderr, /node id 1001, which belongs to the voter at c:9192/);
});

test('--instance 1 without data does not form a second cluster beside instances with replicas', async (context) => {
  const { directory } = await newMachine(context);
  const check = (...args: string[]) =>
    jackdaw(['server', 'check-config', '--data-dir', join(directory, 'data'), '--instance', '1', ...args]);
  mkdirSync(join(directory, 'data-2', 'raft'), { recursive: true });
  assert.equal((await check()).code, 0);
  mkdirSync(join(directory, 'data-2', 'orders-0'));
  assert.match((await check()).stderr, /instance 2 has data: instance 1 would form a second cluster\nhint: add --join/);
  assert.equal((await check('--join', 'localhost:9202')).code, 0);
  const asUnit = await jackdaw(['server', 'check-config', '--data-dir', join(directory, 'data'), '--brokers', '1']);
  assert.match(asUnit.stderr, /instance 1 would form a second cluster/);
});

test('a unit refuses instances that were formatted for different clusters or quorums', async (context) => {
  const { directory } = await newMachine(context);
  const run = (...args: string[]) => jackdaw(['server', ...args, '--data-dir', join(directory, 'data'), '--node-id', '1']);
  const checkAfter = async (...flags: string[]) => {
    rmSync(join(directory, 'data-2'), { recursive: true, force: true });
    const formatted = await run('format', '--instance', '2', ...flags);
    return formatted.stderr + (await run('check-config', '--brokers', '2')).stderr;
  };
  await run('format', '--standalone', '-t', 'abc');
  assert.match(
    await checkAfter('--standalone', '-t', 'abc'),
    /cannot run under --brokers[^]*2 was formatted with its own quorum/,
  );
  assert.match(await checkAfter('-t', 'xyz'), /instance 1 belongs to cluster abc, but instance 2 belongs to xyz/);
  assert.doesNotMatch(await checkAfter('-t', 'abc'), /error|set twice/);
  writeFileSync(join(directory, 'data-2', 'meta.properties'), 'cluster.id=abc\nnode.id=2\n');
  assert.match((await run('check-config', '--brokers', '2')).stderr, /is broker 2, but node.id=1 would make it broker 1001/);
});

test('with --join, a node does not form a cluster even if it is configured as the only voter', async (context) => {
  const { start, adminPort } = await newMachine(context);
  const [port, controllerPort, absentPort] = await freePorts(3);
  const own = ['--set', `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`];
  own.push('--node-id', '1', '--set', `controller.quorum.voters=1@127.0.0.1:${controllerPort}`);
  const node = start(...own, '--join', `127.0.0.1:${absentPort}`);
  await until('it waits', () => node.output.stdout.includes('waits for a quorum leader'));
  assert.match(await fetchText(adminPort, '/health/ready'), /^503.*started with --join/s);
  assert.ok(!node.output.stdout.includes('became the active controller'));
  await node.stop('SIGTERM');
  const again = start(...own);
  assert.equal(await again.ended, 1);
  assert.match(again.output.stderr, /was started to join a cluster/);
});

test('with --join and an address that is not a configured voter, a voter takes no part in forming a cluster', async (context) => {
  const { start, adminPort } = await newMachine(context);
  const [port, controllerPort, otherPort, absentPort] = await freePorts(4);
  const own = ['--set', `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`];
  own.push('--node-id', '1', '--set', `controller.quorum.voters=1@127.0.0.1:${controllerPort},2@127.0.0.1:${otherPort}`);
  const node = start(...own, '--join', `127.0.0.1:${absentPort}`);
  await until('it waits', () => node.output.stdout.includes('waits for a quorum leader'));
  assert.match(await fetchText(adminPort, '/health/ready'), /^503.*started with --join/s);
});

test('new voters form a cluster if --join names one of them, however its host is spelled', async (context) => {
  const [first, second, ...ports] = await freePorts(4);
  const voters = `controller.quorum.voters=1@127.0.0.1:${first},2@127.0.0.1:${second}`;
  const nodes = [];
  for (const [at, [own, other]] of [
    [first, `127.0.0.1:${second}`],
    [second, `localhost:${first}`],
  ].entries()) {
    const { start } = await newMachine(context);
    const listeners = `listeners=PLAINTEXT://127.0.0.1:${ports[at]},CONTROLLER://127.0.0.1:${own}`;
    nodes.push(start('--set', listeners, '--node-id', String(at + 1), '--set', voters, '--join', String(other)));
  }
  for (const node of nodes) await until('it serves', () => node.output.stdout.includes('unfenced: clients are served'));
  const cluster = await Cluster.connect({ bootstrapServers: `127.0.0.1:${ports[0]}` });
  context.after(() => cluster.close());
  assert.equal((await describeQuorum(cluster)).voters.length, 2);
});

test('a sole voter that has lost its data is not restarted into a new cluster', needsSignals, async (context) => {
  const { start, directory, adminPort } = await newMachine(context);
  const unit = start('--brokers', '2', '--node-id', '1');
  await unit.whenServing();
  process.kill(unit.pidOf(1), 'SIGKILL');
  const data = join(directory, 'data');
  for (const name of readdirSync(data)) if (name !== 'meta.properties') rmSync(join(data, name), { recursive: true });
  await until('it refuses', () => (unit.output.stdout + unit.output.stderr).includes('it would form a new, empty cluster'));
  assert.match(await fetchText(adminPort, '/health/ready'), /^503/);
  assert.ok(!existsSync(join(data, 'raft')));
  await unit.stop('SIGKILL');
  const again = start('--brokers', '2', '--node-id', '1');
  assert.equal(await again.ended, 2);
  assert.match(again.output.stderr, /has no metadata, but instance 2 has data/);
});

test('a config from a pipe is rejected if it would be read twice', { skip: process.platform === 'win32' }, async (context) => {
  const machine = await newMachine(context);
  const file = join(machine.directory, 'server.properties');
  writeFileSync(file, 'min.insync.replicas=2\n');
  for (const line of ['cat "$0" | "$@" --brokers 2', '"$@" --brokers 2 < "$0"', 'cat "$0" | "$@" --instance 2']) {
    const command = [process.execPath, jackdawBin, 'server', 'check-config', '--data-dir', machine.directory, '-c', '/dev/stdin'];
    const { status, stderr } = spawnSync('sh', ['-c', line, file, ...command], { encoding: 'utf8' });
    assert.match(stderr, /--config \/dev\/stdin: .* cannot come from a pipe or standard input/, line);
    assert.equal(status, 2);
  }
});

test('doctor recommends --brokers only while an event loop is saturated', async (context) => {
  const cluster = await startCluster({ brokers: 1 });
  context.after(() => cluster.stop());
  assert.doesNotMatch(await run(cluster.bootstrapServers, 'doctor'), /event loop/);
  // The embedded broker shares this process's event loop.
  const load = setInterval(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20));
  try {
    assert.match(await run(cluster.bootstrapServers, 'doctor'), /\[warn\] broker 1: its event loop is \d+ % busy\n.*--brokers/);
  } finally {
    clearInterval(load);
  }
});
