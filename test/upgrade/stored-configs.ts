/**
 * Lets release 0.8.0 store configs that no broker can apply, and then starts this tree on its data. The broker must serve
 * every record, name the configs in its health report, and accept the commands that remove them.
 *
 *     node dist/test/upgrade/stored-configs.js PROGRAM-OF-THE-RELEASE
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { alterConfigs, Cluster, createTopics, Producer, type ConfigResource } from '@jackdaw/client';
import { brokerCommand, jackdawBin, makeDirectory, retryUntil, TestProcess } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';

const [releaseProgram] = process.argv.slice(2);
assert.ok(releaseProgram !== undefined, 'usage: stored-configs.js PROGRAM-OF-THE-RELEASE');

const waiting = { timeoutMs: 60_000 };
const directory = makeDirectory('stored-configs');
const ports = await freePorts(4);
const bootstrapServers = `127.0.0.1:${ports[0]}`;

/** Node 1 is the only voter. */
async function start(program: string, id: number): Promise<TestProcess> {
  const settings = [
    `node.id=${id}`,
    `process.roles=${id === 1 ? 'broker,controller' : 'broker'}`,
    `listeners=PLAINTEXT://127.0.0.1:${ports[id - 1]},CONTROLLER://127.0.0.1:${ports[id + 1]}`,
    `controller.quorum.voters=1@127.0.0.1:${ports[2]}`,
    `log.dirs=${join(directory, String(id))}`,
    'admin.port=-1',
    // A broker that fell back to this retention would delete the record at once.
    'log.retention.ms=60000',
    'log.retention.check.interval.ms=50',
  ];
  const broker = new TestProcess(brokerCommand({ program, settings }));
  await broker.whenReady(() => broker.output.includes('clients are served'), waiting);
  return broker;
}

async function jackdaw(command: string): Promise<string> {
  const args = [jackdawBin, ...command.split(' '), '-b', bootstrapServers];
  const run = new TestProcess({ file: process.execPath, args, env: process.env });
  const { code } = await run.whenEnded(waiting.timeoutMs);
  // The cluster is unhealthy, because broker 2 is down.
  assert.ok(code === 0 || command === 'cluster health', `${command}: ${run.output}`);
  return run.output;
}

const [first, second] = [await start(releaseProgram, 1), await start(releaseProgram, 2)];
const client = await Cluster.connect({ bootstrapServers, deadlineMs: 5_000 });
const store = async (resource: ConfigResource, configs: Record<string, string>): Promise<void> => {
  const changes = Object.entries(configs).map(([key, value]) => ({ key, value, operation: 'set' as const }));
  assert.ifError((await alterConfigs(client, resource, changes)).error);
};
await store({ type: 'broker', name: '2' }, { 'max.connections': '0' });
await second.stop('SIGTERM', waiting.timeoutMs);
await store({ type: 'broker', name: '' }, { 'log.retention.ms': '-1' });
assert.ifError((await createTopics(client, [{ name: 'orders', partitions: 1, replicationFactor: 1 }]))[0]?.error);
const producer = new Producer(client);
await producer.send({ topic: 'orders', value: 'kept', timestamp: Date.now() - 3_600_000 });
await producer.close();
await store({ type: 'group', name: 'mail' }, { 'share.auto.offset.reset': 'by_duration:P1W' });
const fatal = { 'log.roll.ms': '-1', 'log.retention.ms': '-5', 'jackdaw.console.max.bytes': '0' };
// The release crashes while it applies these values, usually before it responds.
await store({ type: 'broker', name: '' }, fatal).catch(() => undefined);
await client.close();
assert.notEqual((await first.whenEnded(waiting.timeoutMs)).code, 0);

const broker = await start(jackdawBin, 1);
const removals = [
  'broker config unset 2 max.connections',
  'broker config unset default jackdaw.console.max.bytes',
  'broker config unset default log.roll.ms',
  'group config unset mail share.auto.offset.reset',
];
const advised = async (): Promise<string[]> =>
  ((await jackdaw('cluster health')).replaceAll(/\s+/g, ' ').match(/\w+ config unset [\w.]+ [\w.]*\w/g) ?? []).toSorted();
assert.deepEqual(await advised(), removals);
assert.match(await jackdaw('broker config get default'), /log\.roll\.ms +-1/);
await jackdaw('broker config set default log.roll.jitter.ms=5');
await jackdaw('group config set mail share.isolation.level=read_committed');
for (const command of removals) assert.doesNotMatch(await jackdaw(command), /warning/i);
await retryUntil('health has no ignored config', async () => (await advised()).length === 0, waiting);
assert.match(await jackdaw('consume orders --from-beginning -n 1 --timeout-ms 10000'), /^kept$/m);
await broker.stop('SIGTERM', waiting.timeoutMs);
console.log('ok    invalid configs that the release stored are ignored, reported and removed');
