/**
 * `jackdaw server format`: writes meta.properties into the data directories, like kafka-storage.
 *
 * This step is optional, because a broker formats its directories on first start. It pins the cluster id and reveals permission
 * problems early.
 */
import { defineCommand } from '../../command.ts';
import { UsageError } from '../../failure.ts';
import { flag, repeated, text } from '../../input/options.ts';
import { serverOptions } from '../../server-config.ts';
import { formatNode } from '../../server/format-node.ts';

export const command = defineCommand({
  build: (yargs) =>
    serverOptions(yargs)
      .option('cluster-id', {
        ...text('cluster-id', 'Any printable text; the default is cluster.id, or is derived from the voters'),
        alias: 't',
      })
      .option('ignore-formatted', {
        ...flag('Skip directories that are already formatted for this cluster'),
        alias: 'g',
      })
      .option('add-scram', {
        ...repeated(
          'An initial user, such as SCRAM-SHA-256=[name=alice,password-file=FILE]; must be the same on all controllers',
        ),
        alias: 'S',
      })
      .option('release-version', {
        ...text('release-version', 'The Kafka release whose feature levels to start with, such as 4.1. Same on every controller'),
        alias: 'r',
      })
      .option('feature', {
        ...repeated('The first level of one feature, such as group.version=0. Same on every controller'),
        alias: 'f',
      })
      .option('standalone', { ...flag('Form a new cluster with this controller as its only voter'), alias: 's' })
      .option('initial-controllers', {
        describe: 'The initial voters, as id@host:port:directory-id,…; must be the same on all nodes',
        alias: 'I',
        coerce: givenVoters,
      })
      .option('join-later', {
        ...flag('Join an existing cluster instead of forming one. Same as --no-initial-controllers'),
        alias: 'N',
      }),
  run: async (args, context) => {
    const { clusterId, directories } = await formatNode(args, context);
    for (const { dir, isNew } of directories)
      context.out.line(isNew ? `formatted ${dir} for cluster ${clusterId}` : `${dir} is already formatted`);
  },
});

/** Parses `--initial-controllers`. Returns undefined if it is absent, and false for `--no-initial-controllers`. */
function givenVoters(value: unknown): string | false | undefined {
  if (value === undefined || value === false) return value;
  if (typeof value === 'string' && value !== '') return value;
  throw new UsageError('--initial-controllers requires a single list of voters', 'write id@host:port:directory-id,…');
}
