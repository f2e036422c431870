/**
 * Follows the manual's steps for rolling back a broker that cannot stop cleanly. The broker is the only replica, and its latest
 * acknowledged records are only in its journal. The release must serve them, also if this tree has recovered and crashed again.
 *
 *     node dist/test/upgrade/crash-rollback.js PROGRAM-OF-THE-RELEASE
 */
import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, createTopics, Producer } from '@jackdaw/client';
import { brokerCommand, jackdawBin, makeDirectory, retryUntil, TestProcess } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';

const [releaseProgram] = process.argv.slice(2);
assert.ok(releaseProgram !== undefined, 'usage: crash-rollback.js PROGRAM-OF-THE-RELEASE');

const topic = 'orders';
const partitions = [0, 1, 2, 3, 4, 5, 6, 7];
const waiting = { timeoutMs: 60_000 };
const directory = makeDirectory('crash-rollback');
const [data, copy] = [join(directory, 'data'), join(directory, 'copy')];
const [port, rpcPort] = await freePorts(2);
const bootstrapServers = `127.0.0.1:${port}`;
const acknowledged: string[] = [];

/** Runs `work` beside a broker, and then ends the broker with `signal`. Returns its output. */
async function withBroker(
  { program, logDir = data, signal }: { program: string; logDir?: string; signal: NodeJS.Signals },
  work: (client: Cluster) => Promise<void>,
): Promise<string> {
  const settings = [
    'node.id=1',
    `listeners=PLAINTEXT://${bootstrapServers},CONTROLLER://127.0.0.1:${rpcPort}`,
    `controller.quorum.voters=1@127.0.0.1:${rpcPort}`,
    `log.dirs=${logDir}`,
    'admin.port=-1',
  ];
  const broker = new TestProcess(brokerCommand({ program, settings }));
  await broker.whenReady(() => broker.output.includes('clients are served'), waiting);
  const client = await retryUntil('the broker serves', () => Cluster.connect({ bootstrapServers }), waiting);
  await work(client);
  await client.close();
  return (await broker.stop(signal, waiting.timeoutMs)).output;
}

/** Writes one record to every partition in one request. */
async function write(client: Cluster, name: string): Promise<void> {
  const producer = new Producer(client, { acks: -1, lingerMs: 20 });
  await Promise.all(partitions.map((partition) => producer.send({ topic, partition, value: `${name}-${partition}` })));
  await producer.close();
  acknowledged.push(...partitions.map((partition) => `${name}-${partition}`));
}

async function expectAllRecords(): Promise<void> {
  const limits = ['-n', String(acknowledged.length), '--timeout-ms', '20000'];
  const args = [jackdawBin, 'consume', topic, '--from-beginning', ...limits, '-b', bootstrapServers];
  const consumer = new TestProcess({ file: process.execPath, args, env: process.env });
  await consumer.whenEnded(waiting.timeoutMs);
  assert.deepEqual(consumer.stdout.trim().split('\n').toSorted(), acknowledged.toSorted());
}

function segmentOf(partition: number): string {
  return join(data, `${topic}-${partition}`, '00000000000000000000.log');
}

await withBroker({ program: releaseProgram, signal: 'SIGTERM' }, async (client) => {
  const [created] = await createTopics(client, [{ name: topic, partitions: partitions.length, replicationFactor: 1 }]);
  assert.equal(created?.error, undefined);
  await write(client, 'before');
});

let formerSizes: number[] = [];
await withBroker({ program: jackdawBin, signal: 'SIGKILL' }, async (client) => {
  await write(client, 'upgraded');
  formerSizes = partitions.map((partition) => statSync(segmentOf(partition)).size);
  await write(client, 'latest');
});

// Imitate a power cut, which takes the journaled records from the segments.
const journalNames = readdirSync(data).filter((name) => name.startsWith('.jackdaw-journal-'));
const journal = Buffer.concat(journalNames.map((name) => readFileSync(join(data, name))));
const journaled = partitions.filter((partition) => journal.includes(`latest-${partition}`));
assert.ok(journaled.length > 0, 'the journal has none of the latest records');
for (const partition of journaled) truncateSync(segmentOf(partition), formerSizes[partition]);
cpSync(data, copy, { recursive: true });

const rolledBack = await withBroker({ program: releaseProgram, signal: 'SIGTERM' }, expectAllRecords);
await withBroker({ program: jackdawBin, logDir: copy, signal: 'SIGKILL' }, () => Promise.resolve());
const afterRecovery = await withBroker({ program: releaseProgram, logDir: copy, signal: 'SIGTERM' }, expectAllRecords);
assert.doesNotMatch(rolledBack + afterRecovery, /corrupt/);
console.log(`ok    a crashed broker is rolled back with the records of ${journaled.length} partitions only in its journal`);
