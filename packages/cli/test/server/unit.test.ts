/** Tests the parts of `server start --brokers` that need no processes: supervision, sizing, shrinking and merged metrics. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { platformForOneOf, machineMemoryBytes } from '@jackdaw/broker';
import type { CommandError, Failure } from '../../src/failure.ts';
import { saturationRemedy } from '../../src/loop-saturation.ts';
import type { ChildEvents } from '../../src/server/broker-child.ts';
import { automaticCount, brokersOption, checkMachineSize } from '../../src/server/broker-count.ts';
import { mergeMetrics } from '../../src/server/merge-metrics.ts';
import { Supervisor } from '../../src/server/supervisor.ts';
import type { BrokerMessage } from '../../src/server/unit-channel.ts';
import { expectDrained, readUnitState, saveUnitState } from '../../src/server/unit-state.ts';

const gibibyte = 2 ** 30;
const badConfig: Failure = { code: 'CONFIG', message: 'bad key', hint: 'correct it', exitCode: 2 };

/** Runs a supervisor on virtual time. `take` returns what it has done to its brokers since the last call. */
function supervise(nodeIds: readonly (number | null)[], { isNew = false } = {}) {
  let nowMs = 0;
  const timers = new Set<{ dueMs: number; callback: () => void }>();
  const events = new Map<number, ChildEvents>();
  const actions: string[] = [];
  const ignore = (): void => undefined;
  const unused = (): Promise<never> => Promise.reject(new Error('not used'));
  const supervisor = new Supervisor({
    brokers: nodeIds.map((nodeId, index) => ({ instance: index + 1, nodeId, isNew, wasVoter: false, directories: '' })),
    spawn: (instance, childEvents) => {
      events.set(instance, childEvents);
      actions.push(`spawn ${instance}`);
      return {
        pid: instance,
        endpoints: { metrics: unused, health: unused },
        send: ({ type }) => void actions.push(`${type} ${instance}`),
        canAccept: unused,
        passConnection: ignore,
        kill: () => void actions.push(`kill ${instance}`),
      };
    },
    timers: {
      setTimer: (delayMs, callback) => {
        const timer = { dueMs: nowMs + delayMs, callback };
        timers.add(timer);
        return { cancel: () => void timers.delete(timer) };
      },
    },
    nowMs: () => nowMs,
    log: { info: ignore, warn: ignore, error: ignore },
    onErrorLine: ignore,
    onVoters: ignore,
    onReady: ignore,
  });
  const send = (message: BrokerMessage, ...instances: number[]): void => {
    for (const instance of instances) events.get(instance)?.onMessage(message);
  };
  const all = nodeIds.map((_id, index) => index + 1);
  return {
    supervisor,
    ended: supervisor.run(9644),
    send,
    take: () => actions.splice(0).join(', '),
    startAll: () => {
      for (const message of [{ type: 'loaded' }, { type: 'joined' }, { type: 'ready', port: 1 }] as const) send(message, ...all);
      actions.length = 0;
    },
    exit: (instance: number, isClean = true, failure: Failure | null = null) =>
      events.get(instance)?.onExit({ description: 'ended', isClean, failure }),
    advance: (ms: number) => {
      nowMs += ms;
      for (const timer of timers) if (timer.dueMs <= nowMs && timers.delete(timer)) timer.callback();
    },
  };
}

test('new brokers get their ids in order, and none serves until all have joined', () => {
  const { send, take } = supervise([1, null, null], { isNew: true });
  send({ type: 'loaded' }, 3, 2, 1);
  assert.equal(take(), 'spawn 1, spawn 2, spawn 3, start 1');
  send({ type: 'identified', nodeId: 1, clusterId: 'a' }, 1);
  assert.equal(take(), 'start 2');
  send({ type: 'identified', nodeId: 2, clusterId: 'a' }, 2);
  send({ type: 'joined' }, 1, 2);
  assert.equal(take(), 'start 3');
  send({ type: 'joined' }, 3);
  assert.equal(take(), 'serve 1, serve 2, serve 3');
});

test('a unit whose brokers belong to different clusters stops', async () => {
  const { send, exit, ended } = supervise([1, 2]);
  send({ type: 'identified', nodeId: 1, clusterId: 'a' }, 1);
  send({ type: 'identified', nodeId: 2, clusterId: 'b' }, 2);
  for (const instance of [2, 1]) exit(instance);
  await assert.rejects(ended, /it belongs to cluster b, but another broker of the unit belongs to a/);
});

test('brokers wait 30 s at most for a new sibling, and not at all for one with data', () => {
  const fresh = supervise([1, 2], { isNew: true });
  fresh.send({ type: 'joined' }, 1);
  fresh.advance(30_000);
  assert.match(fresh.take(), /serve 1/);
  const restarted = supervise([1, 2]);
  restarted.send({ type: 'loaded' }, 1);
  assert.match(restarted.take(), /start 1, serve 1$/);
});

test('a broker is restarted with a growing backoff, which a stable run resets, and its errors stop no other broker', () => {
  const { startAll, exit, advance, take } = supervise([1, 2]);
  startAll();
  const expectRestartAfter = (backoffMs: number): void => {
    exit(2, false, badConfig);
    advance(backoffMs - 1);
    assert.equal(take(), '');
    advance(1);
    assert.equal(take(), 'spawn 2');
  };
  for (const seconds of [1, 2, 4, 8, 16, 30, 30]) expectRestartAfter(seconds * 1_000);
  advance(60_000);
  expectRestartAfter(1_000);
});

test("an error during startup stops the other brokers, and fails the unit with the broker's message and exit code", async () => {
  const { exit, take, ended } = supervise([1, 1001]);
  exit(2, false, badConfig);
  assert.match(take(), /stop 1$/);
  exit(1);
  await assert.rejects(ended, { ...badConfig, message: 'broker 1001 (instance 2): bad key' });
});

test('voters stop last, and a pending restart is cancelled', async () => {
  const { supervisor, startAll, send, exit, advance, take, ended } = supervise([1, 2, 3, 4]);
  startAll();
  send({ type: 'voter', isVoter: true }, 1, 2);
  exit(4, false);
  supervisor.stop();
  advance(2_000);
  assert.equal(take(), 'stop 3');
  exit(3);
  assert.equal(take(), 'stop 1, stop 2');
  exit(1);
  exit(2);
  await ended;
});

test('a hung broker delays the voter for 15 s, and is killed after 60 s', async () => {
  const { supervisor, startAll, exit, advance, take, ended } = supervise([1, 2]);
  startAll();
  supervisor.stop();
  advance(15_000);
  assert.match(take(), /^stop 2, stop 1/);
  exit(1);
  advance(45_000);
  assert.equal(take(), 'kill 2');
  exit(2, false);
  await assert.rejects(ended, { code: 'STOP_TIMEOUT' });
});

test('the supervisor does not wait for a killed broker that the kernel keeps', async () => {
  const { supervisor, startAll, exit, advance, ended } = supervise([1, 2]);
  startAll();
  supervisor.stop();
  exit(1);
  advance(60_000);
  advance(5_000);
  await assert.rejects(ended, { code: 'STOP_TIMEOUT' });
});

test('--brokers accepts auto and 1 to 64', () => {
  assert.deepEqual(['auto', '1', '64'].map(brokersOption.coerce), ['auto', 1, 64]);
  for (const value of ['0', '-1', '65', '2.5', '1e1', 'many', '']) {
    assert.throws(() => brokersOption.coerce(value), /must be auto or a whole number from 1 to 64/);
  }
});

test('the number of brokers follows the cores and the memory, which they divide', () => {
  const countFor = (cores: number, gibibytes: number): number => automaticCount({ cores, memoryBytes: gibibytes * gibibyte });
  assert.deepEqual([countFor(1, 8), countFor(17, 64), countFor(16, 3), countFor(16, 0.5), countFor(256, 512)], [1, 8, 3, 1, 64]);
  const size = { cores: 8, memoryBytes: 2 * gibibyte };
  assert.deepEqual(checkMachineSize(2, size), []);
  assert.match(checkMachineSize(4, size).join(), /512 MiB of memory each/);
  assert.throws(() => checkMachineSize(9, size), { hint: 'add memory, or run at most 8' });
  assert.ok((platformForOneOf(64).memoryLimitBytes ?? Infinity) <= machineMemoryBytes() / 64);
  assert.match(saturationRemedy({ cores: 16, brokersOnMachine: 1 }), /--brokers 8/);
  assert.match(saturationRemedy({ cores: 16, brokersOnMachine: 8 }), /add machines/);
});

test('a unit may shrink only by brokers without replicas and votes', (context) => {
  const root = mkdtempSync(join(tmpdir(), 'jackdaw-unit-'));
  context.after(() => rmSync(root, { recursive: true }));
  const first = { logDirs: [join(root, 'data')], metadataLogDir: join(root, 'data') };
  for (const [index, name] of ['data', 'data-2', 'data-3'].entries()) {
    mkdirSync(join(root, name, 'raft'), { recursive: true });
    writeFileSync(join(root, name, 'meta.properties'), `cluster.id=c\nnode.id=${1 + 1_000 * index}\n`);
  }
  mkdirSync(join(root, 'data-3', 'orders-0'));
  const state = () => readUnitState(first) ?? assert.fail('no state');
  saveUnitState(first, { brokers: 3, voters: [1, 2] });
  assert.throws(
    () => expectDrained(first, 1, state()),
    ({ message, hint = '' }: CommandError) =>
      message.endsWith('broker 1001 is still a voter; broker 2001 still has 1 replica(s)') &&
      /--brokers 3.*broker drain 1001 2001 --watch.*quorum remove 1001/.test(hint),
  );
  renameSync(join(root, 'data-3', 'orders-0'), join(root, 'data-3', 'orders-0.abc-delete'));
  assert.deepEqual(expectDrained(first, 2, state()), [2001]);
  writeFileSync(join(root, 'data', 'brokers.json'), '{"bro');
  assert.equal(state().brokers, 3);
});

test('merged metrics list each family once, label every sample, and have no series for a broker that is down', () => {
  const text = '# HELP a A\n# TYPE a gauge\na 1\n\n# HELP h H\n# TYPE h histogram\nh_bucket{le="+Inf",x="{ }"} 2\nh_count{} 2\n';
  const merged = mergeMetrics([
    { instance: 1, nodeId: 1, restarts: 0, text },
    { instance: 2, nodeId: 7, restarts: 3, text: null },
    { instance: 3, nodeId: 9, restarts: 0, text },
  ]).split('\n');
  assert.deepEqual(
    merged.filter((line) => line.includes('"7"')),
    ['jackdaw_broker_up{broker="7",broker_instance="2"} 0', 'jackdaw_broker_restarts_total{broker="7",broker_instance="2"} 3'],
  );
  const histogramOf = (id: number) => [`h_bucket{broker="${id}",le="+Inf",x="{ }"} 2`, `h_count{broker="${id}"} 2`];
  assert.deepEqual(merged.slice(merged.indexOf('# HELP a A')), [
    '# HELP a A',
    '# TYPE a gauge',
    'a{broker="1"} 1',
    'a{broker="9"} 1',
    '# HELP h H',
    '# TYPE h histogram',
    ...histogramOf(1),
    ...histogramOf(9),
    '',
  ]);
});
