/**
 * `jackdaw server rejoin`: lets a stopped node join a quorum that was recovered on another node.
 */
import { fromBroker } from '../../broker-package.ts';
import { defineCommand } from '../../command.ts';
import { confirm } from '../../input/confirm.ts';
import { serverOptions } from '../../server-config.ts';
import { runOffline } from '../../server/offline-command.ts';

export const command = defineCommand({
  build: (yargs) => serverOptions(yargs),
  run: (args, context) =>
    runOffline(args, context, async (config, platform) => {
      const rejoinQuorum = await fromBroker('rejoinQuorum');
      const plan = await rejoinQuorum(config, platform, ({ nodeId, clusterId }) => {
        const warning = `node ${nodeId} of cluster ${clusterId} will give up its metadata and its vote, and keep its partitions`;
        return confirm(context, { warning, answer: 'rejoin' });
      });
      await context.out.sheet({
        data: plan,
        name: String(plan.nodeId),
        lines: (paint) => [
          `${paint('good', 'ok:')} node ${plan.nodeId} can start; its old metadata is in ${plan.formerMetadata}`,
        ],
      });
    }),
});
