/**
 * Joins a KIP-848 consumer group, prints the assignment and leaves. `run.sh` runs it before and after raising the cluster's
 * feature levels.
 *
 *     node dist/test/upgrade/new-member.js GROUP TOPIC      prints the partitions, as in "0 1 2"
 *
 * JACKDAW_BOOTSTRAP_SERVER names the brokers. If the join is rejected, it prints the error's name and exits with code 1.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { apis, Cluster, KafkaError } from '@jackdaw/client';

const [groupId = '', topic = ''] = process.argv.slice(2);
const timeoutMs = 20_000;

const cluster = await Cluster.connect({ bootstrapServers: process.env['JACKDAW_BOOTSTRAP_SERVER'] ?? '' });
try {
  const partitions = await joinUntilAssigned();
  await beat({ memberEpoch: -1 });
  console.log(partitions.toSorted((a, b) => a - b).join(' '));
} catch (error) {
  if (!(error instanceof KafkaError)) throw error;
  console.log(error.codeName);
  process.exitCode = 1;
} finally {
  await cluster.close();
}

/** Rejoins until it has an assignment. Rejoining is harmless, and always returns the full assignment. */
async function joinUntilAssigned(): Promise<readonly number[]> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const joining = { memberEpoch: 0, rebalanceTimeoutMs: 10_000, subscribedTopicNames: [topic], topicPartitions: [] };
    const { assignment } = await beat(joining);
    const partitions = assignment?.topicPartitions.flatMap((one) => one.partitions) ?? [];
    if (partitions.length > 0 || performance.now() > deadline) return partitions;
    await sleep(200);
  }
}

async function beat(fields: { readonly memberEpoch: number }) {
  const coordinator = await cluster.coordinatorOf('group', groupId);
  const response = await cluster.callNode(coordinator, apis.consumerGroupHeartbeat, { groupId, memberId: 'new', ...fields });
  if (response.errorCode !== 0) throw new KafkaError(response.errorCode, response.errorMessage);
  return response;
}
