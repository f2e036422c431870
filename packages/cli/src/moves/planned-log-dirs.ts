/**
 * Checks the `log_dirs` of a plan. The rollback plan that Kafka's tool prints names the directory of every replica, but
 * `partition reassign` leaves that choice to the brokers.
 */
import { posix } from 'node:path';
import type { LogDirDescription } from '@jackdaw/client';
import { UsageError } from '../failure.ts';
import { anyLogDir, type PlannedPartition } from './plan-file.ts';

/**
 * Throws if the plan names a directory that a broker does not have, or would move a replica between a broker's directories.
 * Returns the new replicas that may land in another directory than the plan names, because their broker has several.
 */
export async function checkLogDirs(
  plan: readonly PlannedPartition[],
  describe: (brokerId: number) => Promise<readonly LogDirDescription[]>,
): Promise<string[]> {
  const brokers = new Map<number, Promise<BrokerDirectories>>();
  const undecided: string[] = [];
  for (const { topic, partition, replicas, logDirs = [] } of plan) {
    for (const [brokerId, planned] of replicas.map((id, i) => [id, logDirs[i] ?? anyLogDir] as const)) {
      if (planned === anyLogDir) continue;
      const { paths, pathsByPartition } = await brokers.getOrInsertComputed(brokerId, (id) => describe(id).then(indexOf));
      const replica = `${topic}-${partition} on broker ${brokerId}`;
      const path = posix.resolve('/', planned);
      if (!paths.includes(path))
        throw new UsageError(
          `the plan puts ${replica} into ${planned}, which is not a log directory`,
          `it has ${paths.join(', ')}`,
        );
      const current = pathsByPartition.get(`${topic}-${partition}`);
      if (current === undefined && paths.length > 1) undecided.push(replica);
      if (current === undefined || current === path) continue;
      throw new UsageError(
        `the plan moves ${replica} from ${current} to ${planned}, but this command cannot choose log directories with log_dirs`,
        'omit log_dirs, or use "any". To move a replica between disks, run the Java tool kafka-reassign-partitions.sh from ' +
          "Apache Kafka's distribution with this plan",
      );
    }
  }
  return undecided;
}

interface BrokerDirectories {
  readonly paths: readonly string[];
  readonly pathsByPartition: ReadonlyMap<string, string>;
}

function indexOf(directories: readonly LogDirDescription[]): BrokerDirectories {
  const pathsByPartition = new Map<string, string>();
  for (const { path, partitions } of directories) {
    for (const { topic, partition, isFuture } of partitions)
      if (!isFuture) pathsByPartition.set(`${topic}-${partition}`, posix.resolve('/', path));
  }
  return { paths: directories.map(({ path }) => posix.resolve('/', path)), pathsByPartition };
}
