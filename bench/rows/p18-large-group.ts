/**
 * P18: a KIP-848 consumer group with 1,000 members. Measures a simultaneous join, a rolling restart and a coordinator failure.
 * Both sides use Jackdaw's client and the default group settings.
 *
 * The topic has replication factor 1, so that group coordination is almost the only load. Killing a broker would spoil the
 * shared warm cluster, so this row starts its own and warms up every coordinator with earlier groups.
 */
import type { BenchCluster } from '../cluster/bench-cluster.ts';
import { cpuSeconds } from '../measure/proc.ts';
import { AssignedGroup } from '../tools/assigned-group.ts';
import { shippedSides, type MetricSpec, type Workload, type WorkloadContext } from '../run/workload.ts';
import { uniqueName } from './topics.ts';

const members = 1_000;
const restartedAtOnce = 20;
const steps = [
  ['join', `${members} members join`],
  ['restart', 'each member restarted'],
  ['kill', 'coordinator killed'],
] as const;

export const largeGroup: Workload = {
  name: 'large-group',
  title: `a group of ${members} members with group.protocol=consumer: joining, a rolling restart, a killed coordinator`,
  rows: ['P18'],
  sides: shippedSides,
  figures: steps.flatMap(([key, what]): MetricSpec[] => [
    { row: 'P18', key: `assigned.${key}`, label: `${what}: until stable`, unit: 's', better: 'less', goal: { ratio: 1 } },
    { row: 'P18', key: `assigned.${key}.cpu`, label: `${what}: brokers' CPU`, unit: 's', better: 'less', goal: { ratio: 0.5 } },
  ]),
  async run(context) {
    const cluster = await context.own({ nodes: 3 });
    const topic = uniqueName('p18');
    const partitions = context.scaled(members, 10);
    await cluster.createTopics([{ name: topic, partitions, replicationFactor: 1 }]);
    const groupOf = (groupId: string): Promise<AssignedGroup> =>
      AssignedGroup.connect({ bootstrap: cluster.bootstrap, groupId, topic, partitions, members: partitions });
    for (const groupId of await warmGroupIds(cluster)) {
      context.progress(`warming up: ${groupId}`);
      const group = await groupOf(groupId);
      group.join();
      await group.whenStable();
      await group.restartAll(restartedAtOnce);
      await group.close();
    }
    const group = await groupOf(uniqueName('measured'));
    await measureSteps(context, cluster, group);
    await group.close();
  },
};

/** Returns one group id per broker, chosen so that each broker coordinates one of them. */
async function warmGroupIds(cluster: BenchCluster): Promise<string[]> {
  const admin = await cluster.admin();
  const groupIds = new Map<number, string>();
  while (groupIds.size < cluster.brokers.length) {
    const groupId = uniqueName('warm');
    groupIds.set(await admin.retrying(() => admin.coordinatorOf('group', groupId), { what: 'find a coordinator' }), groupId);
  }
  return [...groupIds.values()];
}

async function measureSteps(context: WorkloadContext, cluster: BenchCluster, group: AssignedGroup): Promise<void> {
  const [[, joins], [, restarts], [, kills]] = steps;
  context.progress(joins);
  const joined = await context.measured(cluster, 'P18-join', () => {
    group.join();
    return group.whenStable();
  });
  context.record('assigned.join', joined.usage.seconds);
  context.record('assigned.join.cpu', joined.usage.cpuSeconds);
  context.progress(restarts);
  const restarted = await context.measured(cluster, 'P18-restart', async () => {
    await group.restartAll(restartedAtOnce);
    await group.whenStable();
  });
  context.record('assigned.restart', restarted.usage.seconds);
  context.record('assigned.restart.cpu', restarted.usage.cpuSeconds);
  context.progress(kills);
  const victim = cluster.broker(await group.coordinator());
  const survivors = cluster.brokers.filter((broker) => broker !== victim).map(({ pid }) => pid);
  const before = cpuSeconds(survivors);
  const began = performance.now();
  await victim.stop('SIGKILL');
  await group.whenStable(began);
  const after = cpuSeconds(survivors);
  context.record('assigned.kill', (performance.now() - began) / 1000);
  context.record('assigned.kill.cpu', after.user + after.system - before.user - before.system);
}
