/**
 * `jackdaw mirror create`: starts copying topics from a running Kafka cluster, preserving offsets.
 */
import { alterConfigs, Cluster, listMirrors, type ConfigChange } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { CommandError, UsageError } from '../../failure.ts';
import { flag, namesFrom, repeated, text } from '../../input/options.ts';
import { parseBytes } from '../../input/quantities.ts';
import { securityOptions } from '../../input/security.ts';
import { preview, type PreviewedTopic } from '../../mirror/preview.ts';
import { keptProperties } from '../../mirror/source-properties.ts';
import { sourceProperties } from '../../settings.ts';
import type { Listing } from '../../output/output.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('name', { type: 'string', demandOption: true, describe: 'Name of the mirror' })
      .option(
        'source',
        text('source', 'The source: host:port, or a file with client properties (bootstrap.servers and the login)'),
      )
      .option('topic', repeated('Topics to copy, such as orders*; default: all'))
      .option('exclude', repeated('Topics not to copy'))
      .option('group', repeated('Groups whose offsets are copied, such as billing*; default: all'))
      .option('prefix', text('prefix', 'Prefix for the names of the copied topics'))
      .option('rate', text('rate', 'Limit for each broker, in bytes a second, such as 50MB'))
      .option('acls', flag('Also copy access control lists'))
      .option('quotas', flag('Also copy quotas'))
      .option('dry-run', flag('Only show what would be copied, and what would not')),
  run: async (args, context) => {
    if (args.source === undefined)
      throw new UsageError('which Kafka? --source is missing', 'give host:port, or a file with client properties');
    const properties = sourceProperties(args.source, context.env);
    const target = await context.connect();
    if ((await listMirrors(target)).includes(args.name)) {
      throw new CommandError('MIRROR_EXISTS', `mirror ${args.name} already exists`, {
        hint: '`jackdaw mirror status` shows it',
      });
    }
    const topics = { included: orAll(namesFrom([], args.topic)), excluded: namesFrom([], args.exclude) };
    const prefix = args.prefix ?? '';
    const bootstrapServers = properties.get('bootstrap.servers') ?? '';
    const source = await Cluster.connect({ bootstrapServers, ...securityOptions(properties) });
    try {
      if (source.clusterId === target.clusterId)
        throw new UsageError(`--source: ${bootstrapServers} is the cluster that would be copied into`);
      const found = await preview(source, target, { topics, prefix });
      await context.out.listing(listingOf(found));
    } finally {
      await source.close();
    }
    context.out.note('not copied: users (`jackdaw user import` takes them over), delegation tokens, transactional ids');
    if (args['dry-run']) return;
    const settings = new Map([
      ...keptProperties(properties),
      ...given('topics', topics.included.join(',')),
      ...given('topics.exclude', topics.excluded.join(',')),
      ...given('groups', namesFrom([], args.group).join(',')),
      ...given('prefix', prefix),
      ...given('bytes.per.second', args.rate === undefined ? '' : String(parseBytes(args.rate, '--rate'))),
      ...given('acl.sync.enable', args.acls ? 'true' : ''),
      ...given('quota.sync.enable', args.quotas ? 'true' : ''),
    ]);
    const changes = Array.from(settings, ([key, value]): ConfigChange => ({ key, value, operation: 'set' }));
    const { error } = await alterConfigs(target, { type: 'mirror', name: args.name }, changes);
    if (error !== undefined) throw error;
    context.out.note(`mirror ${args.name} has begun to copy; \`jackdaw mirror status ${args.name} --watch\` shows its progress`);
  },
});

function orAll(names: readonly string[]): readonly string[] {
  return names.length === 0 ? ['*'] : names;
}

function given(name: string, value: string): [string, string][] {
  return value === '' ? [] : [[name, value]];
}

function listingOf(rows: readonly PreviewedTopic[]): Listing<PreviewedTopic> {
  return {
    rows,
    columns: [
      { header: 'TOPIC', value: ({ name }) => name },
      { header: 'HERE', value: ({ nameHere }) => nameHere },
      { header: 'PARTITIONS', align: 'right', value: ({ partitions }) => partitions },
      { header: 'NOT COPIED', value: ({ obstacle }) => obstacle, tone: () => 'warn' },
    ],
    name: ({ name }) => name,
    whenEmpty: 'the source has no topics with these names yet',
  };
}
