/**
 * `jackdaw broker remove ID`: unregisters an empty, stopped broker, and removes it from the metadata quorum if it is a voter.
 */
import {
  describeCluster,
  describeQuorum,
  listTopics,
  unregisterBroker,
  type Cluster,
  type QuorumDescription,
} from '@jackdaw/client';
import { expectKnown } from '../../balance/drain-plan.ts';
import { withCurrentMetadata } from '../../cluster-survey.ts';
import { defineCommand } from '../../command.ts';
import { expectAllTopicsVisible } from '../../hidden-topics.ts';
import { CommandError } from '../../failure.ts';
import { parseInteger } from '../../input/quantities.ts';
import { confirmRemoval, dropVoter } from '../../quorum/change-voters.ts';

/** A voter that has not fetched for this long is considered down. */
const silentAfterMs = 10_000;

export const command = defineCommand({
  build: (yargs) => yargs.positional('id', { type: 'string', demandOption: true, describe: "The broker's node.id" }),
  run: async (args, context) => {
    const id = parseInteger(args.id, 'id', { min: 0 });
    const cluster = await withCurrentMetadata(await context.connect(), `broker ${id} is empty`);
    const { brokers } = await describeCluster(cluster);
    expectKnown({ brokers }, id);
    await expectEmpty(cluster, id);
    const quorum = await describeQuorum(cluster);
    if (brokers.some(({ nodeId, isFenced }) => nodeId === id && !isFenced)) throw brokerRunningError(quorum, id);
    if (quorum.voters.some(({ replicaId }) => replicaId === id)) {
      await confirmRemoval(context, cluster, id);
      const left = await dropVoter(cluster, id);
      context.out.note(`node ${id} is no longer a voter; the voters are ${left.join(', ')}`);
    }
    await unregisterBroker(cluster, id);
    context.out.note(`broker ${id} was removed; its data directories can be deleted`);
  },
});

async function expectEmpty(cluster: Cluster, id: number): Promise<void> {
  await expectAllTopicsVisible(cluster, `broker ${id} is empty`);
  const partitions = (await listTopics(cluster)).flatMap((topic) => topic.partitions);
  const count = partitions.filter(({ replicas }) => replicas.includes(id)).length;
  if (count === 0) return;
  throw new CommandError('BROKER_NOT_EMPTY', `broker ${id} still has ${count} replica(s)`, {
    hint: `drain it first: \`jackdaw broker drain ${id} --watch\``,
  });
}

/**
 * Builds the error for a broker that is still running. If stopping it would cost the quorum its majority, the hint says to
 * remove it from the quorum first.
 */
function brokerRunningError({ voters, leaderId }: QuorumDescription, id: number): CommandError {
  const message = `broker ${id} is running, and would register again immediately`;
  const isUp = ({ replicaId, lastFetchTimestamp }: QuorumDescription['voters'][number]): boolean =>
    replicaId === leaderId || Date.now() - lastFetchTimestamp < silentAfterMs;
  const others = voters.filter((voter) => voter.replicaId !== id && isUp(voter)).length;
  const majority = Math.floor(voters.length / 2) + 1;
  if (!voters.some(({ replicaId }) => replicaId === id) || others >= majority) {
    return new CommandError('BROKER_RUNNING', message, { hint: `stop it, then try again` });
  }
  const hint = `remove it from the quorum with \`jackdaw quorum remove ${id}\`, then stop it`;
  return new CommandError(
    'BROKER_RUNNING',
    `${message}; without it, ${others} of ${voters.length} voters are running, and ${majority} are required`,
    {
      hint,
    },
  );
}
