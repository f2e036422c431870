/**
 * Tests the stop of a leader whose followers are seconds behind its `acks=1` writes (A32). They fetch through a throttling proxy.
 *
 * run.sh sets JACKDAW_FOLLOWER_PROGRAM to an earlier release, which then runs the followers and the controller.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { Cluster, createTopics, Producer } from '@jackdaw/client';
import { brokerCommand, jackdawBin, makeDirectory, retryUntil, TestProcess, until, type Ended } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { TcpProxy } from '../faults/network/tcp-proxy.ts';

const host = '127.0.0.1';
const topic = 'orders';
const recordBytes = 10_000;
const recordsPerSecond = 10;
const options = { timeout: 300_000 };
const waiting = { timeoutMs: 90_000, intervalMs: 200 };

interface Scene {
  readonly leader: TestProcess;
  /** Checks the leader. */
  restartSafe(): Promise<Ended>;
  /** Writes through the successor, and returns the offset, which is the number of records that it has received. */
  recordsKept(): Promise<number>;
}

/** Broker 3 leads, and has acknowledged `records` that its followers copy at `recordsPerSecond`. */
async function withBacklog(t: TestContext, records: number, leaderSettings: readonly string[]): Promise<Scene> {
  const directory = makeDirectory('handover');
  const ports = await freePorts(6);
  const portOf = (nodeId: number): number => ports[nodeId - 1] ?? assert.fail();
  const rpcPortOf = (nodeId: number): number => portOf(nodeId + 3);
  const proxy = await TcpProxy.listen({ host, port: 0 }, { target: { host, port: rpcPortOf(3) } });
  t.after(() => proxy.close());
  const start = (nodeId: number, program: string, more: readonly string[]): TestProcess => {
    const settings = [
      `node.id=${nodeId}`,
      `listeners=PLAINTEXT://${host}:${portOf(nodeId)},CONTROLLER://${host}:${rpcPortOf(nodeId)}`,
      `controller.quorum.voters=1@${host}:${rpcPortOf(1)}`,
      `log.dirs=${join(directory, String(nodeId))}`,
      'admin.port=-1',
      'jackdaw.sideline.enable=false',
      'replica.lag.time.max.ms=600000',
      ...more,
    ];
    const broker = new TestProcess(brokerCommand({ program, settings }), { name: `broker ${nodeId}` });
    t.after(() => broker.stop('SIGKILL'));
    return broker;
  };
  const followerProgram = process.env['JACKDAW_FOLLOWER_PROGRAM'] ?? jackdawBin;
  start(1, followerProgram, []);
  start(2, followerProgram, ['process.roles=broker']);
  const leader = start(3, jackdawBin, [
    'process.roles=broker',
    `advertised.listeners=PLAINTEXT://${host}:${portOf(3)},CONTROLLER://${host}:${proxy.port}`,
    'jackdaw.acks1.mode=leader',
    `replica.fetch.max.bytes=${recordBytes}`,
    `replica.fetch.response.max.bytes=${recordBytes}`,
    ...leaderSettings,
  ]);

  const bootstrapServers = `${host}:${portOf(1)}`;
  const client = await retryUntil('broker 1 serves', () => Cluster.connect({ bootstrapServers }), waiting);
  t.after(() => client.close());
  await until('all brokers serve', async () => (await client.fetchMetadata([])).brokers.length === 3, waiting);
  const [created] = await createTopics(client, [{ name: topic, assignments: [[3, 1, 2]] }]);
  assert.equal(created?.error, undefined);
  const write = async (acks: 1 | -1, count: number): Promise<number> => {
    const producer = new Producer(client, { acks, idempotent: false, lingerMs: 0 });
    let offset = -1;
    for (let i = 0; i < count; i++) ({ offset } = await producer.send({ topic, partition: 0, value: Buffer.alloc(recordBytes) }));
    await producer.close();
    return offset;
  };
  await write(-1, 1);
  proxy.setFault(host, { bytesPerSecond: recordsPerSecond * recordBytes, sliceBytes: recordBytes });
  await write(1, records - 1);
  const args = [jackdawBin, 'cluster', 'restart-safe', '3', '-b', bootstrapServers];
  return {
    leader,
    restartSafe: () => new TestProcess({ file: process.execPath, args, env: process.env }).whenEnded(waiting.timeoutMs),
    recordsKept: () => write(-1, 1),
  };
}

test('A32: a stopping leader hands over a backlog that takes longer than a successor waits', options, async (t) => {
  const records = 15 * recordsPerSecond;
  const scene = await withBacklog(t, records, ['jackdaw.handover.timeout.ms=60000']);
  const verdict = await scene.restartSafe();
  assert.equal(verdict.code, 0, verdict.output);
  const { code, output } = await scene.leader.stop('SIGTERM', waiting.timeoutMs);
  assert.equal(code, 0, output);
  assert.doesNotMatch(output, /may be lost/);
  assert.equal(await scene.recordsKept(), records);
});

test('A32: restart-safe fails if the handover would time out, and such a stop logs what it abandons', options, async (t) => {
  const records = 90 * recordsPerSecond;
  const scene = await withBacklog(t, records, ['jackdaw.handover.timeout.ms=5000']);
  const verdict = await retryUntil('restart-safe fails', async () => {
    const ended = await scene.restartSafe();
    assert.equal(ended.code, 1);
    return ended;
  });
  assert.match(verdict.output, /Broker 3 would need about \d+ s .* raise jackdaw\.handover\.timeout\.ms/s);
  const { output } = await scene.leader.stop('SIGTERM', waiting.timeoutMs);
  const reported = Number(/have not confirmed (\d+) records in orders-0/.exec(output)?.[1]);
  const lost = records - (await scene.recordsKept());
  assert.ok(reported > 0 && reported >= lost, `${reported} records were reported, and ${lost} are lost: ${output}`);
});
