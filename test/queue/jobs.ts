/** Sets up share groups and dead letters for the queue tests. */
import assert from 'node:assert/strict';
import { alterConfigs, ShareConsumer } from '@jackdaw/client';
import type { TestCluster } from '@jackdaw/testing';

export const takesDeadLetters = { 'errors.deadletterqueue.group.enable': 'true' };

/** Broker configs with which a new worker gets its partitions without waiting for seconds. */
export const fastAssignment = {
  'group.share.heartbeat.interval.ms': 100,
  'group.share.min.heartbeat.interval.ms': 100,
  'group.share.assignment.interval.ms': 0,
};

export async function configureGroup(
  cluster: TestCluster,
  name: string,
  configs: Readonly<Record<string, string>>,
): Promise<void> {
  const changes = Object.entries(configs).map(([key, value]) => ({ key, value, operation: 'set' }) as const);
  assert.equal((await alterConfigs(await cluster.client(), { type: 'group', name }, changes)).error, undefined);
}

/** Creates the topic `name`, and a group of that name that writes its dead letters to `dlq.<name>`. */
export async function createQueue(
  cluster: TestCluster,
  name: string,
  { partitions = 1, copiesRecords = true } = {},
): Promise<void> {
  await configureGroup(cluster, name, {
    'share.auto.offset.reset': 'earliest',
    'errors.deadletterqueue.topic.name': `dlq.${name}`,
    'errors.deadletterqueue.copy.record.enable': String(copiesRecords),
  });
  await cluster.createTopic(name, { partitions });
  await cluster.createTopic(`dlq.${name}`, { configs: takesDeadLetters });
}

/** Rejects the next `count` jobs of the queue, and waits for their dead letters. */
export async function rejectJobs(cluster: TestCluster, name: string, count: number): Promise<void> {
  const before = (await cluster.messages(`dlq.${name}`)).length;
  const worker = new ShareConsumer(await cluster.client(), { groupId: name, topics: [name], maxWaitMs: 50 });
  let rejected = 0;
  await cluster.waitFor(`${count} jobs are rejected`, async () => {
    const jobs = await worker.poll(200);
    await worker.acknowledge(jobs, 'reject');
    rejected += jobs.length;
    return rejected >= count;
  });
  await worker.close();
  await cluster.messages(`dlq.${name}`, { count: before + count });
}
