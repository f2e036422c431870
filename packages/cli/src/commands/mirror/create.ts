/**
 * `jackdaw mirror create`: starts copying topics from a running Kafka cluster, preserving offsets.
 */
import { abridged } from '@jackdaw/base';
import { alterConfigs, listMirrors, type ConfigChange } from '@jackdaw/client';
import type { Selection } from '@jackdaw/mirror';
import { schemasTopic } from '@jackdaw/protocol';
import { defineCommand } from '../../command.ts';
import { CommandError, UsageError } from '../../failure.ts';
import { flag, namesFrom, repeated, text } from '../../input/options.ts';
import { formatBytes, parseBytes } from '../../input/quantities.ts';
import { checkAccess, warnWithoutAuthorizer } from '../../mirror/authorizer-check.ts';
import { preview, type Preview, type PreviewedTopic } from '../../mirror/preview.ts';
import { withSource } from '../../mirror/source-connection.ts';
import { keptProperties } from '../../mirror/source-properties.ts';
import { checkSchemas, unselectedCompanions } from '../../mirror/topic-selection.ts';
import { acceptOption, expectNoObstacles, parseAccepted } from '../../obstacles.ts';
import type { Output } from '../../output/output.ts';
import { escapeControls } from '../../output/table.ts';
import { sourceProperties } from '../../settings.ts';
import { shellQuote } from '../../invocation.ts';

const maxShownGroups = 20;
const obstacleCodes = ['open-target', 'schemas', 'source-unreadable'];

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('name', { type: 'string', demandOption: true, describe: 'Name of the mirror' })
      .option(
        'source',
        text('source', 'The source cluster: host:port, or a client properties file with bootstrap.servers and credentials'),
      )
      .option('topic', repeated('Topics to copy, such as orders*; default: all'))
      .option('exclude', repeated('Topics to exclude'))
      .option('group', repeated('Groups whose offsets are copied, such as billing*; default: all'))
      .option('exclude-group', repeated('Groups to exclude'))
      .option('prefix', text('prefix', 'Prefix for the names of the copied topics'))
      .option('rate', text('rate', 'Rate limit per broker, in bytes per second, such as 50MB'))
      .option('acls', {
        type: 'boolean',
        describe: 'Copy all ACLs, or none with --no-acls; default: those of the copied topics and groups',
      })
      .option('quotas', flag('Also copy quotas'))
      .option('accept', acceptOption)
      .option('dry-run', flag('Show what would be copied and skipped, without creating the mirror')),
  run: async (args, context) => {
    if (args.source === undefined) throw new UsageError('--source is required', 'specify host:port or a client properties file');
    const accepted = parseAccepted(args.accept, obstacleCodes);
    const properties = sourceProperties(args.source, context.env);
    const target = await context.connect();
    if ((await listMirrors(target)).includes(args.name)) {
      throw new CommandError('MIRROR_EXISTS', `mirror ${args.name} already exists`, {
        hint: 'see `jackdaw mirror status`',
      });
    }
    const prefix = args.prefix ?? '';
    const named: Selection = {
      included: orAll(namesFrom([], args.topic)),
      excluded: namesFrom([], args.exclude),
      implied: prefix === '' ? [schemasTopic] : [],
    };
    const groups = { included: orAll(namesFrom([], args.group)), excluded: namesFrom([], args['exclude-group']) };
    const rate = args.rate === undefined ? '' : String(parseBytes(args.rate, '--rate'));
    const { topics, found, access, obstacles } = await withSource(
      { argument: args.source, properties, target, context },
      async (source) => {
        const first = await preview(source, target, { topics: named, groups, prefix });
        const companions = await unselectedCompanions(source, named, [...new Set(first.topics.flatMap((topic) => topic.groups))]);
        if (companions.length > 0)
          context.out.note(`including the topics that belong with the selected ones: ${companions.join(', ')}`);
        const all = { ...named, included: [...named.included, ...companions] };
        const previewed = companions.length === 0 ? first : await preview(source, target, { topics: all, groups, prefix });
        return {
          topics: all,
          found: previewed,
          access: await checkAccess(source, target, { copiesAcls: args.acls !== false, topics: previewed.topics }),
          obstacles: await checkSchemas(source, target, all, prefix),
        };
      },
    );
    await printPreview(context.out, found);
    context.out.note('not copied: users (use `jackdaw user import`), delegation tokens and transactional ids');
    if (args.acls === true) await warnWithoutAuthorizer(context.out, target);
    expectNoObstacles(context.out, [...access.obstacles, ...obstacles], accepted, {
      code: 'MIRROR_INCOMPLETE',
      message: `mirror ${args.name} was not created`,
    });
    // An accepted obstacle must not stop the mirror later.
    const canReadAcls = !access.obstacles.some(({ code }) => code === 'source-unreadable');
    const copiesSelectedAcls = args.acls === undefined && access.isEnforcedByBoth && canReadAcls;
    const excluded = [...topics.excluded, ...(obstacles.length > 0 && prefix === '' ? [schemasTopic] : [])];
    if (copiesSelectedAcls) context.out.note('ACLs to copy: those of the selected topics and groups; --acls copies all');
    if (args['dry-run']) return;
    const settings = new Map([
      ...keptProperties(properties),
      ...given('topics', topics.included.join(',')),
      ...given('topics.exclude', excluded.join(',')),
      ...given('groups', namesFrom([], args.group).join(',')),
      ...given('groups.exclude', groups.excluded.join(',')),
      ...given('prefix', prefix),
      ...given('bytes.per.second', rate),
      ...given('acl.sync.enable', args.acls === true || copiesSelectedAcls ? 'true' : ''),
      ...given('acl.sync.scope', copiesSelectedAcls ? 'selected' : ''),
      ...given('quota.sync.enable', args.quotas ? 'true' : ''),
    ]);
    const changes = Array.from(settings, ([key, value]): ConfigChange => ({ key, value, operation: 'set' }));
    const { error } = await alterConfigs(target, { type: 'mirror', name: args.name }, changes);
    if (error !== undefined) throw error;
    context.out.note(
      `started mirror ${args.name}; follow its progress with \`jackdaw mirror status ${shellQuote(args.name)} --watch\``,
    );
  },
});

function orAll(names: readonly string[]): readonly string[] {
  return names.length === 0 ? ['*'] : names;
}

function given(name: string, value: string): [string, string][] {
  return value === '' ? [] : [[name, value]];
}

/** Prints a table of topics, followed by the totals and the groups. */
async function printPreview(out: Output, { topics, freeBytes, groupProblems }: Preview): Promise<void> {
  await out.listing({
    rows: topics,
    columns: [
      { header: 'TOPIC', value: ({ name }) => name },
      { header: 'HERE', value: ({ nameHere }) => nameHere },
      { header: 'PARTITIONS', align: 'right', value: ({ partitions }) => partitions },
      { header: 'SIZE', align: 'right', value: ({ sizeBytes }) => sizeText(sizeBytes) },
      { header: 'REPLICAS', align: 'right', value: ({ replicationFactor }) => replicationFactor },
      { header: 'GROUPS', align: 'right', value: ({ groups }) => groups.length },
      { header: 'NOT COPIED', value: notCopied, tone: () => 'warn' },
    ],
    name: ({ name }) => name,
    whenEmpty: 'the source has no matching topics yet',
  });
  const copied = topics.filter(({ obstacle }) => obstacle === null);
  if (copied.length > 0) printTotals(out, copied, freeBytes);
  const groups = [...new Set(copied.flatMap((topic) => topic.groups))].sort();
  out.note(`groups to copy: ${groups.length === 0 ? 'none' : escapeControls(abridged(groups, maxShownGroups))}`);
  for (const problem of groupProblems) out.warn(escapeControls(problem));
}

function printTotals(out: Output, topics: readonly PreviewedTopic[], freeBytes: number | null): void {
  const unknown = topics.filter(({ sizeBytes }) => sizeBytes === null).length;
  const bytes = topics.reduce((sum, { sizeBytes }) => sum + (sizeBytes ?? 0), 0);
  const diskBytes = topics.reduce((sum, { sizeBytes, replicationFactor }) => sum + (sizeBytes ?? 0) * replicationFactor, 0);
  const total = (value: number): string =>
    unknown === topics.length ? 'unknown' : `${unknown > 0 ? 'at least ' : ''}${formatBytes(value)}`;
  out.note(`to copy: ${total(bytes)}; disk space needed with replication: ${total(diskBytes)}; free: ${sizeText(freeBytes)}`);
  if (unknown > 0) out.note(`the size of ${unknown} topic(s) is unknown; reading sizes needs DESCRIBE on the source cluster`);
  if (freeBytes !== null && diskBytes > freeBytes) {
    out.warn(`the copies need ${formatBytes(diskBytes)}, but this cluster has only ${formatBytes(freeBytes)} free`);
  }
}

function sizeText(bytes: number | null): string {
  return bytes === null ? 'unknown' : formatBytes(bytes);
}

function notCopied({ obstacle, skippedConfigs }: PreviewedTopic): string | null {
  return obstacle ?? (skippedConfigs.length === 0 ? null : `configs: ${skippedConfigs.join(', ')}`);
}
