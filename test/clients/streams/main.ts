/**
 * Runs Kafka Streams with `group.protocol=streams` against three broker processes: two instances with two threads each, a join
 * with repartitioning, and one standby. The results must be exact after kills of an instance and of the coordinator, and after
 * switching to the classic protocol and back. Kafka's tools then inspect, reset and delete the application.
 *
 *     node dist/test/clients/streams/main.js
 *
 * Exits with 77 if Java or Kafka's jars are not available.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Cluster, describeGroup, describeProcessors, fetchOffsets, listGroups } from '@jackdaw/client';
import { nodeCodecs } from '@jackdaw/codecs';
import { FaultCluster } from '../../faults/cluster.ts';
import { installJava, kafkaLibraries } from '../../peer/java.ts';
import { MissingProgramError } from '../../peer/missing-program.ts';
import { Billing, groupId, jvmFlags, partitionCounts } from './billing.ts';

const skippedCode = 77;
const program = fileURLToPath(new URL('../../../../packages/cli/bin/jackdaw.js', import.meta.url));
const tasks = partitionCounts.orders + partitionCounts.customers;
const settings = [
  'offsets.topic.num.partitions=1',
  'transaction.state.log.num.partitions=1',
  'group.streams.min.session.timeout.ms=10000',
  'group.streams.min.heartbeat.interval.ms=1000',
];

try {
  installJava();
} catch (error) {
  if (!(error instanceof MissingProgramError)) throw error;
  console.error(`SKIPPED: ${error.message}; ${error.hint}`);
  process.exit(skippedCode);
}

const brokers = await FaultCluster.start({ settings });
const bootstrap = brokers.bootstrap.join(',');
const cluster = await Cluster.connect({ bootstrapServers: bootstrap, codecs: nodeCodecs, deadlineMs: 120_000 });
const billing = new Billing(brokers, cluster);
const stopAll = async (): Promise<void> => {
  try {
    await billing.close();
  } finally {
    await Promise.all([brokers.stopAll('SIGKILL'), cluster.close()]);
  }
};

try {
  await billing.prepare();
  await surviveKills();
  await inspect();
  await switchProtocols();
  await resetAndDelete();
  assert.deepEqual(brokers.crashes, []);
} catch (error) {
  console.error(`the output of the brokers and instances stays in ${brokers.directory}`);
  throw error;
} finally {
  await stopAll();
}
brokers.removeFiles();
console.log('Kafka Streams passed');

async function surviveKills(): Promise<void> {
  const configs = ['streams.num.standby.replicas=1', 'streams.session.timeout.ms=10000', 'streams.heartbeat.interval.ms=1000'];
  await jackdaw('group', 'config', 'set', groupId, ...configs);
  billing.start('a');
  billing.start('b');
  await untilStable(2);
  await billing.whileOrdering(async () => {
    await billing.stop('a', 'SIGKILL');
    await untilStable(1);
  });
  await billing.whileOrdering(async () => {
    billing.start('a');
    await untilStable(2);
  });
  await billing.whileOrdering(async () => {
    const coordinator = (await describeGroup(cluster, groupId)).group?.coordinatorId ?? assert.fail('no coordinator');
    // The instance's tasks must move while the new coordinator takes over.
    await Promise.all([brokers.kill(coordinator), billing.stop('b', 'SIGKILL')]);
    await untilStable(1);
    brokers.start(coordinator);
    billing.start('b');
    await untilStable(2);
  });
  await billing.expectExactInvoices();
}

/** Waits until each task is active, and each stateful task has a standby in another process if there is one. */
async function untilStable(processes: number): Promise<void> {
  await billing.until(`the group is stable with ${processes} process(es)`, async () => {
    const { state, members = [], streams } = (await describeGroup(cluster, groupId)).group ?? {};
    const processOf = (id: string | null) => members.find(({ memberId }) => memberId === id)?.streams?.processId;
    const isPlaced = streams?.tasks.map(({ subtopologyId, activeMemberId, standbyMemberIds }) => {
      const holders = new Set([activeMemberId, ...standbyMemberIds].map(processOf));
      return activeMemberId !== null && holders.size === (subtopologyId === '1' ? 1 : processes);
    });
    return state === 'Stable' && members.length === 2 * processes && isPlaced?.filter(Boolean).length === tasks;
  });
  await billing.untilHostsAreKnown();
}

async function inspect(): Promise<void> {
  await billing.until(
    'the new coordinator has the description',
    async () => (await describeProcessors(cluster, groupId)) !== null,
  );
  const thread = '[ab]-StreamThread-\\d-consumer';
  assert.match(await jackdaw('group', 'describe', groupId, '--tasks'), new RegExp(`billing +0_2 +\\d+ .*${thread} +${thread}`));
  assert.match(await jackdaw('group', 'describe', groupId, '--topology'), /sink +KSTREAM-SINK-\d+ \(invoices\)/);
  assert.match(await groupTool('--list', '--state'), /billing +Stable/);
  assert.match(await groupTool('--describe', '--group', groupId, '--state'), /Stable +4/);
  assert.match(await groupTool('--describe', '--group', groupId, '--members'), /ACTIVE: .*STANDBY: /);
  assert.match(await groupTool('--describe', '--group', groupId), /billing +orders +1 +0/);
  assert.match(await groupTool('--describe', '--group', groupId, '--topology'), /Sink: KSTREAM-SINK-\d+ \(topic: invoices\)/);
}

async function switchProtocols(): Promise<void> {
  await stopApplication();
  for (const protocol of ['classic', 'streams'] as const) {
    billing.start('a', protocol);
    await billing.whileOrdering(async () => assert.equal((await listGroups(cluster))[0]?.type, protocol));
    await billing.expectExactInvoices();
    await stopApplication();
  }
}

async function stopApplication(): Promise<void> {
  await Promise.all([billing.stop('a', 'SIGTERM'), billing.stop('b', 'SIGTERM')]);
  await billing.until('the group is empty', async () => (await describeGroup(cluster, groupId)).group?.state === 'Empty');
}

async function resetAndDelete(): Promise<void> {
  const offsetsOf = async (topic: string): Promise<number[]> =>
    (await fetchOffsets(cluster, groupId)).filter((one) => one.topic === topic).map(({ offset }) => offset);
  const internalTopics = async (): Promise<string[]> =>
    (await cluster.fetchMetadata(null)).topics.map(({ name }) => name).filter((name) => name.startsWith(`${groupId}-`));

  await groupTool('--reset-offsets', '--group', groupId, '--input-topic', 'orders', '--to-offset', '5', '--execute');
  assert.deepEqual(await offsetsOf('orders'), [5, 5]);
  await groupTool('--delete-offsets', '--group', groupId, '--input-topic', 'customers');
  assert.deepEqual(await offsetsOf('customers'), []);
  assert.equal((await internalTopics()).length, 3);
  await kafkaTool('StreamsResetter', '--application-id', groupId, '--input-topics', 'orders,customers');
  assert.deepEqual(await offsetsOf('orders'), [0, 0]);
  await billing.until('the reset tool has deleted the internal topics', async () => (await internalTopics()).length === 0);

  billing.start('c');
  await untilStable(1);
  await billing.stop('c', 'SIGTERM');
  await stopApplication();
  assert.match(await groupTool('--delete', '--group', groupId, '--delete-all-internal-topics'), /was successful/);
  assert.deepEqual(await listGroups(cluster), []);
  await billing.until('the group tool has deleted the internal topics', async () => (await internalTopics()).length === 0);
}

function groupTool(...args: readonly string[]): Promise<string> {
  return kafkaTool('streams.StreamsGroupCommand', ...args);
}

function kafkaTool(name: string, ...args: readonly string[]): Promise<string> {
  const java = [...jvmFlags, '-cp', kafkaLibraries(), `org.apache.kafka.tools.${name}`];
  return run(name, args, ['java', ...java, '--bootstrap-server', bootstrap]);
}

function jackdaw(...args: readonly string[]): Promise<string> {
  return run('jackdaw', args, [process.execPath, program]);
}

/** Runs a command, and echoes and returns its output. Throws if it fails. */
async function run(name: string, args: readonly string[], [file = '', ...first]: readonly string[]): Promise<string> {
  const env = { ...process.env, JACKDAW_BOOTSTRAP_SERVER: bootstrap };
  const { stdout } = await promisify(execFile)(file, [...first, ...args], { env, timeout: 180_000 });
  console.log(`$ ${name} ${args.join(' ')}\n${stdout}`);
  return stdout;
}
