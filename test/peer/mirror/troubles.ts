/**
 * Faults at the source during mirroring, each followed by the recovery steps from docs/operate/migration.md ("Failures").
 * Each throws if the mirror does not behave as documented.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { deleteTopics, listOffsets, problemOf, Producer, TransactionalProducer, type Cluster } from '@jackdaw/client';
import { mirroredTopics } from '../../mirror/two-clusters.ts';
import { recordsOf } from './compare.ts';
import { createAtSource, runCommand, until, type Stage } from './stage.ts';

/**
 * Prepares a log with offset gaps before mirroring starts, by having Kafka compact away records, tombstones and aborted
 * transactions.
 */
export async function compactAtSource(stage: Stage, topic: string): Promise<void> {
  const { from } = stage;
  const eager = { 'segment.ms': '200', 'min.cleanable.dirty.ratio': '0.01', 'delete.retention.ms': '1000' };
  await createAtSource(stage, { name: topic, partitions: 1, configs: { 'cleanup.policy': 'compact', ...eager } });
  const producer = await TransactionalProducer.open(from, { transactionalId: topic, compression: 'lz4' });
  const write = async (records: readonly { key: string; value: string | null }[], isKept = true): Promise<void> => {
    producer.begin();
    await Promise.all(records.map((record) => producer.send({ topic, ...record })));
    await (isKept ? producer.commit() : producer.abort());
  };
  for (let round = 0; round < 30; round++) {
    const changes = Array.from({ length: 20 }, (_, i) => ({ key: `${i}`, value: round > 20 && i < 5 ? null : `${round}` }));
    await write([...changes, { key: `once-${round}`, value: 'stays' }], round % 3 !== 1);
  }
  // A segment is rolled, and so becomes cleanable, only when another record is written.
  await until(`the compaction of ${topic}`, async () => {
    await write([{ key: 'last', value: 'written' }]);
    await sleep(200);
    return (await recordsOf(from, topic)).every(({ key }) => !/^[0-4]$/.test(key));
  });
  await producer.close();
  console.log(`${topic}: Kafka has left ${(await recordsOf(from, topic)).length} records in ${await endOf(from, topic)} offsets`);
}

/** Deletes the topic at the source, and recreates it with more records than it had. */
export async function createAgain(stage: Stage, topic: string): Promise<void> {
  const { from } = stage;
  await createAtSource(stage, { name: topic, partitions: 1 });
  await write(from, topic, { value: 'of the first topic', count: 10 });
  await whenCopied(stage, topic);
  for (const { error } of await deleteTopics(from, [topic])) if (error !== undefined) throw error;
  await createAtSource(stage, { name: topic, partitions: 1 });
  from.forgetTopic(topic);
  await write(from, topic, { value: 'of the second topic', count: 25 });
  await expectStopAndCopyAgain(stage, topic, {
    problem: /deleted and recreated|differs from the one that was copied/,
    copied: 10,
  });
}

/** Kills the only in-sync replica, so that a replica without the mirrored records becomes leader and writes different ones. */
export async function electUncleanly(stage: Stage, topic: string): Promise<void> {
  const { from, kafka } = stage;
  const configs = { 'unclean.leader.election.enable': 'true', 'min.insync.replicas': '1' };
  await createAtSource(stage, { name: topic, assignments: [[2, 3]], configs });
  const whenLeaderIs = (leader: number, inSync: number): Promise<true> =>
    until(`broker ${leader} as the leader of ${topic}, with ${inSync} in sync`, async () => {
      const [partition] = (await from.topic(topic, { isFresh: true })).partitions;
      return partition?.leaderId === leader && partition.isr.length === inSync;
    });
  await write(from, topic, { value: 'on both replicas', count: 10 });
  await kafka.stopBroker(3);
  await whenLeaderIs(2, 1);
  await write(from, topic, { value: 'lost', count: 10 });
  await whenCopied(stage, topic);
  await kafka.killBroker(2);
  await kafka.startBroker(3);
  await whenLeaderIs(3, 1);
  await write(from, topic, { value: 'of the new leader', count: 25 });
  await kafka.startBroker(2);
  await expectStopAndCopyAgain(stage, topic, {
    problem: /has lost records|no longer has offset|differs from the one/,
    copied: 20,
  });
  await whenInSync(from);
}

/** Kills one broker of each cluster with SIGKILL and restarts it. */
export async function killOnBothSides({ kafka, jackdaw, from, to }: Stage, brokerId: number, targetId = brokerId): Promise<void> {
  await Promise.all([kafka.killBroker(brokerId), jackdaw.kill(targetId)]);
  console.log(`Kafka's broker ${brokerId} and Jackdaw's broker ${targetId} are killed`);
  await until('leaders elsewhere', async () => {
    const { topics } = await from.fetchMetadata(null);
    return topics.every(({ partitions }) => partitions.every(({ leaderId }) => leaderId !== brokerId));
  });
  jackdaw.start(targetId);
  await kafka.startBroker(brokerId);
  await Promise.all([whenInSync(from), whenInSync(to)]);
  console.log('both brokers are in sync again');
}

async function expectStopAndCopyAgain(
  stage: Stage,
  topic: string,
  { problem, copied }: { readonly problem: RegExp; readonly copied: number },
): Promise<void> {
  const { to } = stage;
  await until(`the stop of ${topic}`, async () => {
    await sleep(500);
    return (await mirroredTopics(to)).some((one) => one.topic === topic && problem.test(problemOf(one) ?? ''));
  });
  await runCommand(stage, 'jackdaw mirror status kafka');
  assert.equal(await endOf(to, topic), copied, `${topic} keeps what was copied, and gets nothing else`);
  await runCommand(stage, `jackdaw topic delete ${topic} --yes`);
  to.forgetTopic(topic);
  await whenCopied(stage, topic);
}

async function write(cluster: Cluster, topic: string, { value, count }: { value: string; count: number }): Promise<void> {
  const producer = new Producer(cluster);
  for (let i = 0; i < count; i++) await producer.send({ topic, partition: 0, value });
  await producer.close();
}

function whenCopied({ from, to }: Stage, topic: string): Promise<true> {
  return until(`the copy of ${topic}`, async () => {
    const isThere = (await mirroredTopics(to)).some((one) => one.topic === topic);
    return isThere && (await endOf(from, topic)) === (await endOf(to, topic));
  });
}

function whenInSync(cluster: Cluster): Promise<true> {
  return until('all replicas in sync', async () => {
    await sleep(500);
    const { topics } = await cluster.fetchMetadata(null);
    return topics.every(({ partitions }) => partitions.every(({ isr, replicas }) => isr.length === replicas.length));
  });
}

async function endOf(cluster: Cluster, topic: string): Promise<number | undefined> {
  return (await listOffsets(cluster, [{ topic, partition: 0, at: 'latest' }]))[0]?.offset;
}
