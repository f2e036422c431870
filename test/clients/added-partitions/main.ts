/**
 * Checks with Java, librdkafka and kafkajs that no group skips records when partitions are added and its coordinator is killed
 * (D20). Each client has groups that keep running, and groups that are stopped meanwhile.
 *
 *     node dist/test/clients/added-partitions/main.js
 *
 * A client program takes the bootstrap servers and a role, which is the suffix of its group ids. It prints the group and the
 * value of each record, and exits after a record whose value is its role.
 *
 * Exits with 77 if Java, Kafka's jars or Python are not available.
 */
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import {
  Cluster,
  createPartitions,
  createTopics,
  describeGroup,
  describeGroupLag,
  fetchOffsets,
  Producer,
} from '@jackdaw/client';
import { makeDirectory, TestProcess, untilWith } from '@jackdaw/harness';
import { FaultCluster } from '../../faults/cluster.ts';
import { installPython } from '../../faults/payments/programs.ts';
import { installJava, kafkaLibraries } from '../../peer/java.ts';
import { MissingProgramError } from '../../peer/missing-program.ts';
import { jvmFlags } from '../streams/billing.ts';

type Role = 'running' | 'stopped';

const skippedCode = 77;
const timeoutMs = 120_000;
const topic = 'orders';
const recordCount = 400;
const sources = fileURLToPath(new URL('../../../../test/clients/added-partitions/', import.meta.url));
const kinds = ['java-classic', 'java-consumer', 'java-share', 'librdkafka-classic', 'librdkafka-consumer', 'kafkajs-classic'];
const groups = kinds.flatMap((kind) => [`${kind}-running`, `${kind}-stopped`]);
const programs = installPrograms();
const started: TestProcess[] = [];
const until = untilWith({ timeoutMs, intervalMs: 500, shouldRetryErrors: true });

const settings = ['offsets.topic.num.partitions=1', 'share.coordinator.state.topic.num.partitions=1'];
const brokers = await FaultCluster.start({ settings });
const bootstrapServers = brokers.bootstrap.join(',');
const cluster = await Cluster.connect({ bootstrapServers, deadlineMs: timeoutMs });
const producer = new Producer(cluster);
try {
  await growTopic();
  assert.deepEqual(brokers.crashes, []);
} catch (error) {
  for (const { stderr } of started) console.error(stderr.slice(-2_000));
  throw error;
} finally {
  for (const group of groups) console.log(`${group} got ${receivedBy(group, 'after')} of ${recordCount} records`);
  await Promise.all([...started.map((one) => one.stop('SIGKILL')), brokers.stopAll('SIGKILL'), cluster.close()]);
}
brokers.removeFiles();

async function growTopic(): Promise<void> {
  await createTopics(cluster, [{ name: topic, partitions: 1, replicationFactor: 3 }]);
  const [running, stopped] = [start('running'), start('stopped')];
  for (const group of groups) {
    await until(`${group} has consumed and committed`, async () => {
      await producer.send({ topic, value: 'before-0' });
      return receivedBy(group, 'before') > 0 && (group.includes('share') || (await fetchOffsets(cluster, group)).length > 0);
    });
  }
  await producer.send({ topic, value: 'stopped' });
  await Promise.all(stopped.map((one) => one.whenEnded(timeoutMs)));
  await until('the stopped groups have no lag', () => stoppedGroupsHaveLag(0));

  // Suspend the running clients, so that the records reach the new partitions before the groups do.
  for (const { child } of running) child.kill('SIGSTOP');
  const coordinator = (await describeGroup(cluster, 'java-classic-running')).group?.coordinatorId ?? assert.fail();
  await createPartitions(cluster, [{ name: topic, partitions: 4 }]);
  await brokers.kill(coordinator);
  await until('the new partitions', async () => (await cluster.fetchMetadata([topic])).topics[0]?.partitions.length === 4);
  await Promise.all(
    Array.from({ length: recordCount }, (_, i) => producer.send({ topic, partition: i % 4, value: `after-${i}` })),
  );
  for (const { child } of running) child.kill('SIGCONT');

  await until('the lag includes the added partitions', () => stoppedGroupsHaveLag(recordCount));
  start('stopped');
  await until('every group has every record', () => groups.every((group) => receivedBy(group, 'after') === recordCount));
}

async function stoppedGroupsHaveLag(lag: number): Promise<true> {
  for (const kind of kinds) assert.deepEqual([kind, (await describeGroupLag(cluster, `${kind}-stopped`))?.lag], [kind, lag]);
  return true;
}

function receivedBy(group: string, prefix: 'before' | 'after'): number {
  return new Set(started.flatMap(({ stdout }) => stdout.match(new RegExp(`^${group} ${prefix}-\\d+\n`, 'gm')) ?? [])).size;
}

function start(role: Role): TestProcess[] {
  const processes = programs.map(
    ([file, ...args]) => new TestProcess({ file, args: [...args, bootstrapServers, role], env: process.env }, { name: file }),
  );
  started.push(...processes);
  return processes;
}

function installPrograms(): [file: string, ...args: string[]][] {
  try {
    installJava();
    return [
      ['java', ...jvmFlags, '-cp', kafkaLibraries(), `${sources}Groups.java`],
      [installPython(makeDirectory('added-partitions')), `${sources}groups.py`],
      [process.execPath, fileURLToPath(new URL('./kafkajs-main.js', import.meta.url))],
    ];
  } catch (error) {
    if (!(error instanceof MissingProgramError)) throw error;
    console.error(`SKIPPED: ${error.message}; ${error.hint}`);
    return process.exit(skippedCode);
  }
}
