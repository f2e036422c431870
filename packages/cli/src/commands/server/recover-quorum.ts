/**
 * `jackdaw server recover-quorum`: makes a stopped node the only voter, after the majority of the voters was lost for good.
 */
import type { RecoveryPlan } from '@jackdaw/broker';
import { fromBroker } from '../../broker-package.ts';
import { defineCommand } from '../../command.ts';
import { confirm } from '../../input/confirm.ts';
import { flag } from '../../input/options.ts';
import { renderFacts } from '../../output/table.ts';
import { serverOptions } from '../../server-config.ts';
import { runOffline } from '../../server/offline-command.ts';

const maxListedPartitions = 20;
const tierConsequence = [
  '- The tiered records of a partition whose replicas are all lost, although the store still has them. The partition',
  '  starts again empty, and its pieces are deleted after seven days. Copy its folder; `jackdaw log dump` reads the pieces.',
];

export const command = defineCommand({
  build: (yargs) => serverOptions(yargs).option('dry-run', flag('Show what may be lost, without changing anything')),
  run: (args, context) =>
    runOffline(args, context, async (config, platform) => {
      const { out } = context;
      const recoverQuorum = await fromBroker('recoverQuorum');
      await recoverQuorum(config, platform, async (plan, obstacle) => {
        if (obstacle !== null && !args['dry-run']) throw obstacle;
        await out.sheet({
          data: { ...plan, obstacle: obstacle?.code ?? null },
          name: String(plan.nodeId),
          lines: (paint) => [...renderFacts(factsOf(plan), paint), '', ...consequencesOf(plan)],
        });
        out.note('never recover on a node that lost its data directory, even if its epoch is the highest');
        if (obstacle !== null) out.warn(`the recovery would be rejected: ${obstacle.message}; ${obstacle.remedy}`);
        if (args['dry-run']) return false;
        const warning = `node ${plan.nodeId} will become the only voter of cluster ${plan.clusterId}, which cannot be undone`;
        await confirm(context, { warning, answer: 'recover' });
        return true;
      });
      if (args['dry-run']) out.note('nothing was changed');
      else
        out.note(
          'the quorum is recovered. Run `jackdaw server rejoin` on every other surviving node, and start all nodes together',
        );
    }),
});

function factsOf(plan: RecoveryPlan): [name: string, value: string][] {
  return [
    ['Cluster id', plan.clusterId],
    ['Node', String(plan.nodeId)],
    ['Metadata epoch', String(plan.metadataEpoch)],
    ['Metadata offset', String(plan.metadataOffset)],
    ['Voters', plan.voters.join(', ')],
    ['Brokers', plan.brokers.join(', ')],
    ['Topics', `${plan.topics}, with ${plan.partitions} partition(s)`],
  ];
}

function consequencesOf({ metadataOffset, partitionsElsewhere, hasStaticVoters }: RecoveryPlan): string[] {
  const listed = partitionsElsewhere.slice(0, maxListedPartitions);
  const unlisted = partitionsElsewhere.length - listed.length;
  return [
    'What may be lost:',
    `- Metadata changes after offset ${metadataOffset}: topics, partitions, configs, users and ACLs. Recover on the node`,
    '  with the highest metadata epoch, and then the highest offset.',
    '- Records that only the lost brokers have, including committed offsets and transaction state.',
    listed.length === 0
      ? '  As far as this metadata shows, this node is in sync for every partition.'
      : `  This node is not in sync for ${partitionsElsewhere.length} partition(s), which need one of these brokers:`,
    ...listed.map(
      ({ topic, partition, brokers, tierFolder }) =>
        `    ${topic}-${partition}: ${brokers.join(', ')}${tierFolder === null ? '' : `; tiered in ${tierFolder}`}`,
    ),
    ...(unlisted > 0 ? [`    … and ${unlisted} more; -o json lists them all`] : []),
    ...(partitionsElsewhere.some(({ tierFolder }) => tierFolder !== null) ? tierConsequence : []),
    ...(hasStaticVoters ? ['', 'The voters are static, so the recovery also raises kraft.version to 1.'] : []),
  ];
}
