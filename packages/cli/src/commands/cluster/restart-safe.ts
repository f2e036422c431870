/**
 * `jackdaw cluster restart-safe [ID]`: checks whether a broker can be stopped now, for rolling-restart scripts.
 *
 * Exits with code 0 if, without the broker, every partition keeps `min.insync.replicas` and the quorum keeps a majority.
 * Partitions that any restart would interrupt are listed but do not affect the result.
 */
import { maxOf } from '@jackdaw/base';
import { describeCluster, describeQuorum, type Cluster, type QuorumDescription } from '@jackdaw/client';
import { hasVoterToSpare, restartVerdict, someNames, votersThatSpareOne, type SyncedPartition } from '@jackdaw/metadata';
import { setTimeout as sleep } from 'node:timers/promises';
import { defineCommand } from '../../command.ts';
import { exitCodes, UsageError } from '../../failure.ts';
import { duration } from '../../input/options.ts';
import { parseInteger } from '../../input/quantities.ts';
import { addingReplicasOf, missingReplicas } from '../../moves/adding-replicas.ts';
import { readMovingTopics } from '../../moves/moving-topics.ts';
import { minIsrByTopic } from '../topic/list.ts';

interface Verdict {
  readonly safe: boolean;
  /** The broker that was checked. Null if the check covers any single broker. */
  readonly broker: number | null;
  /** Partitions that would fall below `min.insync.replicas`. */
  readonly atRisk: readonly string[];
  /** Partitions with too few replicas to stay available during any restart of their broker. */
  readonly interrupted: readonly string[];
  /** The reason why the quorum cannot lose a voter, or null if it can. */
  readonly quorum: string | null;
}

const pollIntervalMs = 500;

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('id', {
        type: 'string',
        describe: "The broker's node.id; by default, checks whether any one broker can be stopped",
      })
      .option('wait', { ...duration('wait', 'Wait up to this long until it is safe') }),
  run: async (args, context) => {
    const broker = args.id === undefined ? null : parseInteger(args.id, 'id', { min: 0 });
    const cluster = await context.connect();
    const endMs = Date.now() + Number(args.wait ?? 0);
    let verdict = await checkRestart(cluster, broker);
    while (!verdict.safe && Date.now() < endMs) {
      await sleep(Math.min(pollIntervalMs, endMs - Date.now()));
      verdict = await checkRestart(cluster, broker);
    }
    await context.out.sheet({
      data: verdict,
      name: verdict.safe ? 'safe' : 'unsafe',
      lines: () => linesOf(verdict),
    });
    return verdict.safe ? exitCodes.done : exitCodes.failed;
  },
});

async function checkRestart(cluster: Cluster, broker: number | null): Promise<Verdict> {
  const { brokers } = await describeCluster(cluster);
  if (broker !== null && !brokers.some(({ nodeId }) => nodeId === broker)) {
    throw new UsageError(`broker ${broker} does not exist; the brokers are ${brokers.map(({ nodeId }) => nodeId).join(', ')}`);
  }
  const found = { spared: [] as string[], atRisk: [] as string[], interrupted: [] as string[] };
  for (const partition of await syncedPartitions(cluster)) {
    found[restartVerdict(partition, (id) => broker === null || id === broker)].push(partition.name);
  }
  const fenced = new Set(brokers.filter(({ isFenced }) => isFenced).map(({ nodeId }) => nodeId));
  const quorum = await quorumObstacle(cluster, broker, fenced);
  const { atRisk, interrupted } = found;
  return { safe: atRisk.length === 0 && quorum === null, broker, atRisk, interrupted, quorum };
}

async function syncedPartitions(cluster: Cluster): Promise<(SyncedPartition & { readonly name: string })[]> {
  const { topics, ongoing } = await readMovingTopics(cluster);
  const names = topics.map(({ name }) => name);
  const minima = await minIsrByTopic(cluster, names);
  const arriving = addingReplicasOf(ongoing);
  return topics.flatMap(({ name, partitions }) =>
    partitions.map((one) => {
      // Count all replicas except those that a reassignment is still adding.
      const replicaCount = one.isr.length + missingReplicas(name, one, arriving).length;
      const minIsr = Math.max(1, Math.min(minima.get(name) ?? 1, replicaCount));
      return { name: `${name}-${one.partition}`, replicaCount, isr: one.isr, minIsr };
    }),
  );
}

async function quorumObstacle(cluster: Cluster, broker: number | null, fenced: ReadonlySet<number>): Promise<string | null> {
  const quorum = await describeQuorum(cluster);
  const voters = quorum.voters.map(({ replicaId }) => replicaId);
  const away = new Set([...silentVoters(quorum), ...voters.filter((id) => fenced.has(id))]);
  const isAsked = broker === null || (voters.includes(broker) && !away.has(broker));
  if (!isAsked || voters.length < votersThatSpareOne) return null;
  if (hasVoterToSpare({ voters: voters.length, running: voters.length - away.size })) return null;
  return `${away.size} of ${voters.length} voters down: ${[...away].join(', ')}`;
}

/**
 * A voter that has not fetched for this long is considered down; voters normally fetch several times a second. Controller-only
 * nodes have no other liveness signal.
 */
const silentMs = 5_000;

export function silentVoters({ voters }: Pick<QuorumDescription, 'voters'>): number[] {
  const newest = maxOf(voters.map(({ lastFetchTimestamp }) => lastFetchTimestamp));
  return voters.filter(({ lastFetchTimestamp }) => newest - lastFetchTimestamp > silentMs).map(({ replicaId }) => replicaId);
}

function linesOf({ safe, broker, atRisk, interrupted, quorum }: Verdict): string[] {
  const who = broker === null ? 'Any one broker' : `Broker ${broker}`;
  return [
    `${who} ${safe ? 'can' : 'cannot'} be stopped now${safe ? '' : ' without an interruption'}.`,
    ...(atRisk.length === 0 ? [] : [`Would fall below min.insync.replicas: ${someNames(atRisk)}`]),
    ...(quorum === null ? [] : [`The quorum would lose its majority, with ${quorum}`]),
    ...(interrupted.length === 0 ? [] : [`Unavailable during any restart of their broker: ${someNames(interrupted)}`]),
  ];
}
