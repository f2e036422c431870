/**
 * `jackdaw mirror alter`: changes a mirror's source address and credentials, its rate limit, or what it selects.
 */
import { pushAll } from '@jackdaw/base';
import { describeConfigs, describeMirrorSource, type Cluster, type ConfigChange } from '@jackdaw/client';
import { isSelected, mirrorStatus } from '@jackdaw/mirror';
import { zeroUuid } from '@jackdaw/protocol';
import { defineCommand, type Context } from '../../command.ts';
import { CommandError, UsageError } from '../../failure.ts';
import { duration, flag, namesFrom, repeated, text } from '../../input/options.ts';
import { parseBytes } from '../../input/quantities.ts';
import { shellQuote } from '../../invocation.ts';
import { warnWithoutAuthorizer } from '../../mirror/authorizer-check.ts';
import { changeMirror, expectMirror, mirrorOverrides } from '../../mirror/change-mirror.ts';
import { mirrorSettings } from '../../mirror/connection-keys.ts';
import { quickTimeoutMs } from '../../mirror/findings.ts';
import { withSource } from '../../mirror/source-connection.ts';
import { keptProperties } from '../../mirror/source-properties.ts';
import { sourceProperties } from '../../settings.ts';

/** The most mirrored topics whose topic ids are compared to tell whether a new source address leads to the same cluster. */
const maxComparedTopics = 100;

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('name', { type: 'string', demandOption: true, describe: 'Name of the mirror' })
      .option('source', text('source', 'Replace the address and credentials: host:port, or a client properties file'))
      .option('force', flag('Accept a --source that is a different cluster, or --acls without an authorizer'))
      .option('rate', text('rate', 'Rate limit per broker, in bytes per second, such as 50MB, or none'))
      .option('topic', repeated('Replace the topics to copy, such as orders*'))
      .option('add-topic', repeated('Add topics to those to copy'))
      .option('exclude', repeated('Add topics to the exclusions'))
      .option('unexclude', repeated('Remove topics from the exclusions'))
      .option('group', repeated('Replace the groups whose offsets are copied'))
      .option('add-group', repeated('Add groups to those whose offsets are copied'))
      .option('exclude-group', repeated('Add groups to the exclusions'))
      .option('unexclude-group', repeated('Remove groups from the exclusions'))
      .option('acls', { type: 'boolean', describe: 'Copy all ACLs; --no-acls stops copying them' })
      .option('quotas', { type: 'boolean', describe: 'Copy quotas; --no-quotas stops copying them' })
      .option('promotion-idle', duration('promotion-idle', 'How long the source must be idle before a promotion completes')),
  run: async (args, context) => {
    const { name, source: argument } = args;
    const target = await context.connect();
    await expectMirror(target, name);
    if (args.acls === true) await warnWithoutAuthorizer(context.out, target);
    const before = await mirrorOverrides(target, name);
    const topics = args.topic && namesFrom([], args.topic).join(',');
    const groups = args.group && namesFrom([], args.group).join(',');
    const topicExclusions = editedList(before.get('topics.exclude'), args.exclude, args.unexclude);
    const groupExclusions = editedList(before.get('groups.exclude'), args['exclude-group'], args['unexclude-group']);
    const values = new Map<string, string | number | boolean | undefined>([
      ['bytes.per.second', args.rate === undefined ? undefined : args.rate === 'none' ? -1 : parseBytes(args.rate, '--rate')],
      ['topics', editedList(topics ?? before.get('topics'), args['add-topic']) ?? topics],
      ['topics.exclude', topicExclusions],
      ['groups', editedList(groups ?? before.get('groups') ?? '*', args['add-group']) ?? groups],
      ['groups.exclude', groupExclusions],
      ['acl.sync.enable', args.acls],
      ['quota.sync.enable', args.quotas],
      ['promotion.idle.ms', args['promotion-idle']],
    ]);
    const changes = [...values].flatMap(([key, value]): ConfigChange[] =>
      value === undefined ? [] : [{ key, value: String(value), operation: 'set' }],
    );
    if (args.acls !== undefined && before.has('acl.sync.scope'))
      changes.push({ key: 'acl.sync.scope', value: null, operation: 'delete' });
    if (argument !== undefined) {
      const properties = sourceProperties(argument, context.env);
      await withSource({ argument, properties, target, context }, async (source) =>
        checkIdentity(context, await isSameSource(target, name, source), args.force),
      );
      pushAll(changes, connectionChanges(before, keptProperties(properties)));
    }
    if (changes.length === 0) throw new UsageError('nothing to change', 'see `jackdaw mirror alter --help`');
    await changeMirror(target, name, changes);
    context.out.note(`changed mirror ${name}`);
    warnIfExcluded(context, 'topic', namesFrom(args.topic, args['add-topic']), topicExclusions ?? before.get('topics.exclude'));
    warnIfExcluded(context, 'group', namesFrom(args.group, args['add-group']), groupExclusions ?? before.get('groups.exclude'));
    if (args.topic !== undefined || args.exclude !== undefined) {
      context.out.note('topics that already have a copy are still mirrored, until you promote or delete them');
    }
  },
});

/** Returns undefined if there is nothing to add or remove. */
function editedList(before: string | undefined, added?: readonly string[], removed?: readonly string[]): string | undefined {
  if (added === undefined && removed === undefined) return undefined;
  const items = new Set(namesFrom([before ?? ''], added));
  for (const item of namesFrom([], removed)) {
    if (!items.delete(item)) throw new UsageError(`${item} is not excluded`, `the exclusions are: ${before ?? 'none'}`);
  }
  return [...items].join(',');
}

/** Warns about each newly selected name or pattern that an exclusion covers completely, because selecting it has no effect. */
function warnIfExcluded({ out }: Context, kind: 'topic' | 'group', selected: readonly string[], exclusions = ''): void {
  const option = kind === 'topic' ? '--unexclude' : '--unexclude-group';
  const patterns = namesFrom([exclusions], []);
  for (const name of selected) {
    const covering = patterns.filter((pattern) => isSelected(name, { included: [pattern], excluded: [] }));
    if (covering.length === 0) continue;
    out.warn(`${kind} ${name} is still excluded; to mirror it, repeat this with ${option} ${shellQuote(covering.join(','))}`);
  }
}

/** Deletes the old connection configs that the new ones lack, so that no stored password is sent to the new address. */
function connectionChanges(before: ReadonlyMap<string, string>, after: ReadonlyMap<string, string>): ConfigChange[] {
  const obsolete = [...before.keys()].filter((key) => mirrorSettings.has(key) && !after.has(key));
  return [
    ...obsolete.map((key): ConfigChange => ({ key, value: null, operation: 'delete' })),
    ...Array.from(after, ([key, value]): ConfigChange => ({ key, value, operation: 'set' })),
  ];
}

function checkIdentity({ out }: Context, isSame: boolean | null, isForced: boolean): void {
  if (isSame === null) out.warn('cannot tell whether --source is the cluster that the mirror has copied so far');
  if (isSame !== false) return;
  const message = '--source is not the cluster that the mirror has copied so far, so its offsets would not match the copies';
  if (!isForced) throw new CommandError('DIFFERENT_CLUSTER', message, { hint: 'create another mirror for it, or pass --force' });
  out.warn(message);
}

/** Compares cluster ids, or topic ids if the old address or credentials no longer work. Returns null if neither is known. */
async function isSameSource(target: Cluster, mirror: string, source: Cluster): Promise<boolean | null> {
  const { sourceClusterId: clusterId } = await describeMirrorSource(target, 'topics', {
    mirror,
    topics: [],
    timeoutMs: quickTimeoutMs,
  });
  if (clusterId !== null && source.clusterId !== null) return clusterId === source.clusterId;
  const copies = (await mirrorStatus(target, mirror)).topics.slice(0, maxComparedTopics);
  if (copies.length === 0) return null;
  const resources = copies.map(({ topic }) => ({ type: 'topic' as const, name: topic }));
  const configs = await describeConfigs(target, resources, { keys: ['mirror.source.topic.id'] });
  const ids = new Set(configs.flatMap(({ entries }) => entries.map(({ value }) => value ?? '')).filter((id) => id !== ''));
  const { topics } = await source.fetchMetadata(copies.map(({ sourceTopic }) => sourceTopic));
  if (ids.size === 0) return null;
  return topics.some(({ topicId }) => topicId !== zeroUuid && ids.has(topicId));
}
