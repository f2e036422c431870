/**
 * Tests the parts of the development cluster that need no broker: state, process identity, ports and settings.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { brokerSettings, voterCount } from '../../src/dev/broker-process.ts';
import { choosePorts, expectPortsFree } from '../../src/dev/ports.ts';
import { identityOf, parseProcStat, signalProcess, stateOf } from '../../src/dev/process-identity.ts';
import type { DevState } from '../../src/dev/state-format.ts';
import { expectBroker, readState, updateBroker, writeState } from '../../src/dev/state.ts';

function stateOfTwo(directory: string): DevState {
  const brokers = [1, 2].map((id) => ({
    id,
    port: 9091 + id,
    grpcPort: 9191 + id,
    adminPort: 9643 + id,
    dataDir: join(directory, `broker-${id}`),
    logFile: join(directory, `broker-${id}.log`),
    process: null,
  }));
  return { version: 1, clusterId: 'dev-x', sets: ['broker.rack=rack-{id}'], brokers };
}

test('the state survives writing and reading, and updating one broker leaves the others unchanged', () => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-dev-'));
  assert.equal(readState(directory), undefined);
  writeState(directory, stateOfTwo(directory));
  updateBroker(directory, 2, { process: { pid: 5, startedAt: '7' } });
  const state = readState(directory) as DevState;
  assert.deepEqual(
    state.brokers.map((broker) => broker.process?.pid),
    [undefined, 5],
  );
  assert.throws(() => expectBroker(state, 3), /broker 3 does not exist/);
  rmSync(directory, { recursive: true });
});

test('a process is identified by pid and start time, and its paused and stopped states are detected', async () => {
  const child = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)'], { stdio: 'ignore' });
  const identity = identityOf(child.pid as number);
  assert.ok(identity !== undefined);
  assert.equal(stateOf(identity), 'running');
  assert.equal(stateOf({ ...identity, startedAt: 'other' }), 'stopped', 'the pid was used again');
  assert.equal(signalProcess({ ...identity, startedAt: 'other' }, 'SIGKILL'), false, 'a stranger is not hit');
  signalProcess(identity, 'SIGSTOP');
  await until('the process is paused', () => stateOf(identity) === 'paused', { timeoutMs: 5_000, intervalMs: 0 });
  const exited = once(child, 'exit');
  signalProcess(identity, 'SIGKILL');
  await exited;
  assert.equal(stateOf(identity), 'stopped');
});

test('/proc stat parsing handles a process name with spaces and parentheses', () => {
  const fields = ['S', ...Array.from({ length: 18 }, (_unused, i) => String(i)), '4711', '0'];
  assert.deepEqual(parseProcStat(`12 (a) b (c) ${fields.join(' ')}`), { letter: 'S', startedAt: '4711' });
});

test('a Kafka port in use is an error; a gRPC port in use is replaced unless it was specified', async () => {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  const taken = typeof address === 'object' && address !== null ? address.port : 0;
  const plan = { count: 1, grpcPort: undefined, adminPort: undefined };
  await assert.rejects(choosePorts({ ...plan, kafkaPort: taken }), new RegExp(`port ${taken} \\(Kafka\\) is already in use`));
  const [ports] = await choosePorts({ ...plan, kafkaPort: taken - 100 });
  assert.notEqual(ports?.grpcPort, taken);
  await assert.rejects(
    choosePorts({ ...plan, kafkaPort: taken - 100, grpcPort: taken }),
    new RegExp(`port ${taken} \\(gRPC\\) is already in use`),
  );
  await new Promise((resolve) => server.close(resolve));
});

test('a port on which another program listens on all interfaces is not considered free', async (context) => {
  const [taken = 0, free = 0] = await freePorts(2);
  const server = createServer((socket) => socket.destroy());
  await once(server.listen(taken, '0.0.0.0'), 'listening');
  context.after(() => server.close());
  const plan = { count: 1, kafkaPort: taken, grpcPort: undefined, adminPort: undefined };
  await assert.rejects(choosePorts(plan), /\(Kafka\) is already in use/);

  // A broker that restarts has its ports already.
  const broker = { id: 1, port: free, grpcPort: free, adminPort: free };
  await assert.rejects(expectPortsFree({ ...broker, grpcPort: taken }, [], ''), /\(gRPC\) is already in use/);
  await assert.rejects(expectPortsFree({ ...broker, adminPort: taken }, [], ''), /\(admin\) is already in use/);
  await assert.rejects(expectPortsFree(broker, [`schema.registry.port=${taken}`], ''), /\(schema registry\) is already in use/);
  await expectPortsFree({ ...broker, adminPort: taken }, ['admin.port=-1'], '');
});

test('a port in use only on ::1 is not considered free', async (context) => {
  const server = createServer();
  const hasAddress = await once(server.listen(0, '::1'), 'listening').then(
    () => true,
    () => false,
  );
  if (!hasAddress) return context.skip('this machine has no ::1');
  const address = server.address();
  const taken = typeof address === 'object' && address !== null ? address.port : 0;
  const plan = { count: 1, kafkaPort: taken, grpcPort: undefined, adminPort: undefined };
  await assert.rejects(choosePorts(plan), new RegExp(`port ${taken} \\(Kafka\\) is already in use`));
  await once(server.close(), 'close');
});

test('broker settings list the voters and expand {id}', () => {
  const state = stateOfTwo('/data');
  const surroundings = { host: 'localhost', call: { program: 'npx jackdaw', dataDirOption: ' --data-dir ./data' } };
  const settings = brokerSettings(state, expectBroker(state, 2), surroundings);
  assert.ok(settings.includes('process.roles=broker'));
  assert.ok(settings.includes('controller.quorum.voters=1@127.0.0.1:9192'));
  assert.equal(settings.at(-1), 'broker.rack=rack-2');
  assert.ok(settings.includes('jackdaw.console.command=npx jackdaw'));
  assert.ok(settings.includes('jackdaw.console.dev.options=--data-dir ./data'));
  assert.ok(settings.includes('jackdaw.health.accepted.risks=machine'));
  assert.deepEqual([1, 2, 3, 4, 5, 9].map(voterCount), [1, 1, 3, 3, 5, 5]);
});
