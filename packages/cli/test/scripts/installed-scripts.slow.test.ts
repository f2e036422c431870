/** Tests `jackdaw scripts install`, and the scripts that format, start and stop a node. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { loadConfig } from '@jackdaw/broker';
import { makeDirectory, until } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { configFiles, editedConfigWarnings, sampleNode } from '../../src/scripts/installed-files.ts';
import { jackdaw } from '../jackdaw-process.ts';

const skip = process.platform === 'win32' && 'the launchers are shell scripts';

async function install() {
  const home = join(makeDirectory('scripts'), "Kafka's home");
  assert.equal((await jackdaw(['scripts', 'install', home])).code, 0);
  const run = (script: string, ...args: string[]) => spawnSync(`bin/${script}`, args, { cwd: home, encoding: 'utf8' });
  return { home, run };
}

test('a node is formatted, started and stopped with the installed config', { skip }, async (context) => {
  const [{ home, run }, other] = await Promise.all([install(), install()]);
  const [port, controllerPort] = (await freePorts(2)).map(String) as [string, string];
  const config = join(home, 'config/server.properties');
  const stock = readFileSync(config, 'utf8').replaceAll('9092', port).replaceAll('9093', controllerPort);
  writeFileSync(config, `${stock}log.dirs=data\nadmin.port=-1\n`);
  const id = run('kafka-storage.sh', 'random-uuid').stdout.trim();
  const format = ['format', '--standalone', '-g', '-t', id, '-c', config, '-S', 'SCRAM-SHA-256=[name=alice,password=secret]'];
  assert.match(run('kafka-storage', ...format).stdout, /^Formatting dynamic metadata voter directory .*data with /m);

  context.after(() => run('kafka-server-stop.sh'));
  assert.equal(run('kafka-server-start.sh', '-daemon', 'config/server.properties', '--override', 'num.partitions=2').status, 0);
  const log = (): string => readFileSync(join(home, 'logs/kafkaServer.out'), 'utf8');
  await until('the broker is ready', () => log().includes('Kafka Server started'), { timeoutMs: 60_000, lastSeen: log });
  assert.equal(run('kafka-storage', ...format).stdout, 'All of the log directories are already formatted.\n');

  const elsewhere = other.run('kafka-server-stop');
  assert.deepEqual([elsewhere.status, elsewhere.stdout], [1, 'No kafka server to stop\n']);
  assert.match(run('kafka-server-stop', '--node-id=2').stderr, /no running node has node.id=2/);
  const quorum = run('kafka-metadata-quorum', '--bootstrap-server', `localhost:${port}`, 'describe', '--status');
  assert.ok(quorum.stdout.includes(id), quorum.stdout + quorum.stderr);
  const connection = ['--bootstrap-server', `:${port}`, '--topic', 'words', '--command-config'];
  assert.equal(run('kafka-console-producer.sh', ...connection, 'config/producer.properties').stderr, '');
  const consumed = run('kafka-console-consumer.sh', ...connection, 'config/consumer.properties', '--max-messages', '0');
  assert.equal(consumed.status, 0, consumed.stderr);
  assert.equal(run('kafka-server-stop', '--process-role=broker,controller').status, 0);
  await until('the broker has shut down', () => existsSync(join(home, 'data/.kafka_cleanshutdown')), { timeoutMs: 60_000 });
  assert.match(run('zookeeper-server-start.sh', 'config/zookeeper.properties').stdout, /ZooKeeper is not needed/);
});

for (const hasSetsid of [true, false]) {
  test(
    `a daemon outlives the hangup of its terminal ${hasSetsid ? 'with the usual PATH' : 'without a setsid command'}`,
    { skip },
    async (context) => {
      const { home, run } = await install();
      const [port, controllerPort] = await freePorts(2);
      const listeners = `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`;
      writeFileSync(
        join(home, 'node.properties'),
        `${listeners}\ncontroller.listener.names=CONTROLLER\nlog.dirs=data\nadmin.port=-1\n`,
      );
      const tools = makeDirectory('tools');
      symlinkSync('/bin/mkdir', join(tools, 'mkdir'));
      const env = hasSetsid ? process.env : { ...process.env, PATH: tools };
      context.after(() => run('kafka-server-stop.sh'));
      // A terminal that closes sends SIGHUP to its foreground process group, which this shell leads.
      const session = spawn('/bin/sh', ['-c', 'bin/kafka-server-start.sh -daemon node.properties && echo started; read line'], {
        cwd: home,
        env,
        detached: true,
      });
      context.after(() => session.kill());
      await once(session.stdout, 'data');
      const log = (): string => readFileSync(join(home, 'logs/kafkaServer.out'), 'utf8');
      await until('the broker is ready', () => log().includes('Kafka Server started'), { timeoutMs: 60_000, lastSeen: log });
      process.kill(-Number(session.pid), 'SIGHUP');
      await once(session, 'exit');

      assert.equal(run('kafka-topics', '--bootstrap-server', `127.0.0.1:${port}`, '--list').status, 0, log());
      assert.equal(run('kafka-server-stop').status, 0);
      await until('the broker has shut down', () => existsSync(join(home, 'data/.kafka_cleanshutdown')), { timeoutMs: 60_000 });
    },
  );
}

test("an installation keeps edited configs, and never replaces Kafka's own scripts", { skip }, async () => {
  const { home } = await install();
  writeFileSync(join(home, 'config/server.properties'), 'node.id=5');
  writeFileSync(join(home, 'bin/kafka-dump-log.sh'), 'a wrapper');
  assert.equal((await jackdaw(['scripts', 'install', home])).code, 0);
  assert.equal(readFileSync(join(home, 'bin/kafka-dump-log.sh'), 'utf8'), 'a wrapper');
  assert.equal(readFileSync(join(home, 'config/server.properties'), 'utf8'), 'node.id=5');

  const kafka = makeDirectory('kafka');
  mkdirSync(join(kafka, 'bin'));
  writeFileSync(join(kafka, 'bin/kafka-storage.sh'), '#!/bin/bash\n');
  const { code, stderr } = await jackdaw(['scripts', 'install', kafka]);
  assert.equal(code, 1);
  assert.match(stderr, /kafka-storage.sh belongs to another program/);
  assert.deepEqual(readdirSync(kafka, { recursive: true }), ['bin', join('bin', 'kafka-storage.sh')]);
});

test('kafka-run-class and the runner of the batch files reach the scripts', { skip }, async () => {
  const { home, run } = await install();
  assert.match(run('kafka-run-class.sh', 'kafka.tools.StorageTool', 'random-uuid').stdout, /^[\w-]{22}\n$/);
  assert.match(run('kafka-run-class.sh', 'kafka.Kafka').stdout, /^USAGE: .*kafka-server-start/);
  const args = [join(home, 'bin/windows/run-script.cjs'), 'kafka-server-start', 'missing.properties'];
  assert.match(spawnSync(process.execPath, args, { encoding: 'utf8' }).stderr, /^error: CONFIG: .*missing.properties/);
});

test("replacing the installed config's listeners causes a warning, whose remedy ends it", () => {
  const warningsWith = (listeners: string): string => {
    const sets = [`listeners=${listeners}`, 'advertised.listeners=PLAINTEXT://localhost:9092'];
    const readFile = (): string => configFiles(sampleNode('/opt/kafka', {})).get('config/server.properties') ?? '';
    const loaded = loadConfig({ file: 'server.properties', readFile, env: {}, sets });
    assert.ok(loaded.ok);
    return editedConfigWarnings(loaded.config).join();
  };
  assert.match(warningsWith('PLAINTEXT://:9092'), /append ,CONTROLLER:..localhost:9093 to listeners/);
  assert.equal(warningsWith('PLAINTEXT://:9092,CONTROLLER://localhost:9093'), '');
});
