/**
 * `jackdaw group describe`: shows a group's offsets and lag per partition, its members or its state, or a streams group's tasks
 * or topology.
 */
import { abridged } from '@jackdaw/base';
import {
  describeProcessors,
  listGroups,
  partitionKey,
  protectedOffsetsText,
  type Cluster,
  type GroupLag,
  type LagOptions,
  type LagStatus,
} from '@jackdaw/client';
import { defineCommand, type Context } from '../../command.ts';
import { describeFailure, exitCodes, failureLines, UsageError, type ExitCode } from '../../failure.ts';
import { viewGroup, type GroupRow, type GroupView } from '../../group-view.ts';
import { expectNames, flag, repeated } from '../../input/options.ts';
import { describeLags, stuckAfterOption } from '../../lag/group-lags.ts';
import { lagFieldsOf, noHistoryWarning, reportWarnings, secondsText, trendSentence } from '../../lag/lag-output.ts';
import { kafkaGroupMembers, kafkaGroupOffsets, kafkaGroupState } from '../../output/kafka-groups.ts';
import { kafkaShareMembers, kafkaShareOffsets, kafkaShareState } from '../../output/kafka-share-groups.ts';
import { listingLines, type Listing } from '../../output/output.ts';
import { printable } from '../../output/printable.ts';
import { taskRowsOf, tasksListing, topologyLines } from '../../output/streams-groups.ts';
import type { Column } from '../../output/table.ts';
import { SilentBrokers } from '../../silent-brokers.ts';
import { partitionArgs } from '../../unread-records.ts';

type Aspect = 'offsets' | 'members' | 'state';
type StreamsAspect = 'tasks' | 'topology';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('groups', { type: 'string', array: true, describe: 'Group ids' })
      .option('group', repeated('Group id, as in kafka-consumer-groups'))
      .option('all-groups', flag('Describe all groups'))
      .option('offsets', flag('Offsets and lag by partition (the default)'))
      .option('members', flag('Members and their assignments'))
      .option('state', flag('Coordinator, assignor, state, number of members'))
      .option('tasks', flag("A streams group's tasks, with their lag and members"))
      .option('topology', flag("A streams group's topics and processors"))
      .option('lag-only', flag('Only partitions or tasks with lag'))
      .option('stuck-after', stuckAfterOption),
  run: async (args, context) => {
    const streamsAspect = streamsAspectOf(args);
    const cluster = await context.connect();
    const silent = new SilentBrokers();
    const names = args['all-groups']
      ? (await listGroups(cluster, { onSilent: silent.onSilent, types: streamsAspect === null ? [] : ['streams'] })).map(
          (group) => group.groupId,
        )
      : expectNames('group', args.groups, args.group);
    if (streamsAspect !== null) {
      const options = { aspect: streamsAspect, isLagOnly: args['lag-only'] === true, stuckAfterMs: args['stuck-after'] };
      const code = await describeStreamsGroups(context, cluster, names, options);
      return code === exitCodes.done ? silent.report(context.out, 'the groups that they coordinate') : code;
    }
    const aspect: Aspect = args.members ? 'members' : args.state ? 'state' : 'offsets';
    const showsLag = aspect === 'offsets' && context.out.format !== 'name' && context.out.format !== 'kafka';
    const lagOptions = showsLag ? { stuckAfterMs: args['stuck-after'] } : undefined;
    const views: GroupView[] = [];
    let failures = 0;
    let hadRows = false;
    for (const name of names) {
      const view = await viewOrExplain(context, cluster, name, lagOptions);
      hadRows ||= view !== undefined && view.rows.length > 0;
      if (view === undefined) failures++;
      else views.push(args['lag-only'] ? { ...view, rows: view.rows.filter(mayLag) } : view);
    }
    const whenEmpty = hadRows ? 'no partition has lag' : 'no committed offsets or assigned partitions';
    const { lags, isFromBrokers } = await describeLags(cluster, showsLag ? views : []);
    if (!isFromBrokers && args['stuck-after'] !== undefined) context.out.warn(noHistoryWarning);
    if (views.length > 0) await printViews(context, views, { aspect, whenEmpty, lags });
    for (const view of views) reportNotReady(context, view);
    const code = exitCodeOf(failures, names.length);
    return code === exitCodes.done ? silent.report(context.out, 'the groups that they coordinate') : code;
  },
});

function streamsAspectOf(flags: Partial<Record<Aspect | StreamsAspect, boolean | undefined>>): StreamsAspect | null {
  const [aspect, other] = (['tasks', 'topology', 'offsets', 'members', 'state'] as const).filter((name) => flags[name] === true);
  if (aspect !== 'tasks' && aspect !== 'topology') return null;
  if (other !== undefined) throw new UsageError(`--${aspect} and --${other} cannot be combined: give one of them`);
  return aspect;
}

interface StreamsOptions {
  readonly aspect: StreamsAspect;
  readonly isLagOnly: boolean;
  readonly stuckAfterMs: LagOptions['stuckAfterMs'];
}

async function describeStreamsGroups(
  context: Context,
  cluster: Cluster,
  names: readonly string[],
  { aspect, isLagOnly, stuckAfterMs }: StreamsOptions,
): Promise<ExitCode> {
  const { out } = context;
  const views: GroupView[] = [];
  for (const name of names) {
    const view = await viewOrExplain(context, cluster, name, aspect === 'tasks' ? { stuckAfterMs } : undefined);
    if (view?.group.type === 'streams') views.push(view);
    else if (view !== undefined) {
      const message = `--${aspect} needs a streams group, but "${name}" is a ${view.group.type} group`;
      out.errorLines(
        failureLines(describeFailure(new UsageError(`${message}: run the application with group.protocol=streams`))),
      );
    }
  }
  if (views.length === 0 && names.length > 0) return exitCodes.failed;
  if (aspect === 'topology') await printTopologies(context, cluster, views);
  else {
    const { lags } = await describeLags(cluster, views);
    const rows = views.flatMap((view) => taskRowsOf(view, lags.get(view.group.groupId)));
    const whenEmpty = rows.length > 0 ? 'no task has lag' : 'no tasks';
    await out.listing({ ...tasksListing(isLagOnly ? rows.filter(mayLag) : rows), whenEmpty });
    for (const lag of lags.values()) reportWarnings(out, lag);
  }
  for (const view of views) reportNotReady(context, view);
  return exitCodeOf(names.length - views.length, names.length);
}

async function printTopologies({ out }: Context, cluster: Cluster, views: readonly GroupView[]): Promise<void> {
  const topologies = [];
  for (const { groupId, streams } of views.map(({ group }) => group)) {
    if (streams === undefined) continue;
    const processors = await describeProcessors(cluster, groupId);
    if (processors === null)
      out.note(`the processors of ${groupId} are unknown until a member with Kafka Streams 4.4 or later runs`);
    const data = { groupId, subtopologies: streams.subtopologies, processors };
    topologies.push({ data, lines: [`group ${groupId}`, ...topologyLines(streams, processors)] });
  }
  const lines = topologies.flatMap((topology) => topology.lines.map(printable));
  const name = views.map(({ group }) => group.groupId).join('\n');
  await out.sheet({ data: topologies.map(({ data }) => data), name, lines: () => lines });
}

function reportNotReady({ out }: Context, { group }: GroupView): void {
  const reason = group.streams?.notReadyReason ?? null;
  if (reason !== null) out.warn(`${group.groupId} is not ready: ${reason}`);
}

/** Whether the partition may have unread records: its lag is not zero, or is unknown. */
function mayLag({ lag }: Pick<GroupRow, 'lag'>): boolean {
  return lag !== 0;
}

function exitCodeOf(failures: number, total: number): ExitCode {
  if (failures === 0) return exitCodes.done;
  return failures === total ? exitCodes.failed : exitCodes.partial;
}

async function viewOrExplain(
  context: Context,
  cluster: Cluster,
  name: string,
  lag: LagOptions | undefined,
): Promise<GroupView | undefined> {
  try {
    return await viewGroup(cluster, name, lag);
  } catch (error) {
    if (!(error instanceof Error) || error.name !== 'KafkaError') throw error;
    context.out.errorLines(failureLines(describeFailure(error)));
    return undefined;
  }
}

interface Shown {
  readonly aspect: Aspect;
  readonly whenEmpty: string;
  readonly lags: ReadonlyMap<string, GroupLag>;
}

async function printViews(context: Context, views: readonly GroupView[], { aspect, whenEmpty, lags }: Shown): Promise<void> {
  const { out } = context;
  if (out.format === 'kafka') {
    const write = { offsets: kafkaGroupOffsets, members: kafkaGroupMembers, state: kafkaGroupState }[aspect];
    const writeShared = { offsets: kafkaShareOffsets, members: kafkaShareMembers, state: kafkaShareState }[aspect];
    for (const view of views) {
      const lines = (view.group.type === 'share' ? writeShared : write)(view, { isVerbose: out.isVerbose });
      for (const line of lines) out.line(line);
    }
    return;
  }
  if (aspect === 'offsets') {
    await out.listing({ ...offsetsListing(views, lags), whenEmpty });
    for (const view of views) reportUncommitted(context, view);
    for (const view of views) reportProtection(context, view);
    for (const lag of lags.values()) {
      if (lag.mayOmitTopics) {
        out.note(
          `${lag.groupId} may also read topics that are not listed: its subscription is unknown, or you may not describe them`,
        );
      }
      const trend = trendSentence(lag);
      if (trend !== null) out.note(trend);
      reportWarnings(out, lag);
      const stalled = lag.partitions.find(({ warnings }) => warnings.includes('stuck') || warnings.includes('stopped'));
      if (stalled !== undefined && views.some(({ group }) => group.groupId === lag.groupId && group.type !== 'share'))
        out.note(`to see the record that it reads next, run \`jackdaw ${partitionArgs('peek', lag.groupId, stalled)}\``);
    }
    return;
  }
  if (aspect === 'state') return out.listing(stateListing(views));
  for (const line of await listingLines(membersListing(views), out.format, out.paint)) out.line(line);
}

/** The maximum number of partitions named in one message. */
const maxNamedPartitions = 10;

function reportUncommitted({ out }: Context, { group, rows, coverage }: GroupView): void {
  const unknown = rows.filter(({ lag }) => lag === null).length;
  if (unknown > 0) out.note(`the lag of ${group.groupId} is unknown in ${unknown} partition(s)`);
  if (group.type === 'share') return;
  const { countedPartitions: counted, omittedPartitions: omitted } = coverage;
  if (omitted > 0) {
    out.note(
      `${omitted} of ${counted + omitted} partitions in the topics of ${group.groupId} have no committed offset and no member; ` +
        'they are not listed, and their records do not count as lag',
    );
  }
  const names = rows
    .filter(({ currentOffset, lag }) => currentOffset === null && lag !== 0)
    .map(({ topic, partition }) => `${topic}-${partition}`);
  if (names.length === 0) return;
  const named = abridged(names, maxNamedPartitions, { hasSerialComma: true });
  out.note(
    `${group.groupId} has no committed offset for ${named}, so all ${names.length === 1 ? 'its' : 'their'} records ` +
      'count as lag',
  );
}

function reportProtection({ out }: Context, { group, rows, measured }: GroupView): void {
  const committed = new Map(rows.map((row) => [partitionKey(row.topic, row.partition), row.currentOffset]));
  const texts = protectedOffsetsText(
    measured?.protectedOffsets ?? [],
    ({ topic, partition }) => committed.get(partitionKey(topic, partition)) ?? null,
    Date.now(),
  );
  for (const text of texts) out.note(`${group.groupId}: ${text}`);
}

type OffsetRow = GroupRow & Pick<LagStatus, 'lagSeconds' | 'warnings'>;

function withTimeLag(rows: readonly GroupRow[], lag: GroupLag | undefined): OffsetRow[] {
  const partitions = new Map(lag?.partitions.map((one) => [partitionKey(one.topic, one.partition), one]));
  return rows.map((row) => {
    const { lagSeconds = null, warnings = [] } = partitions.get(partitionKey(row.topic, row.partition)) ?? {};
    return { ...row, lagSeconds, warnings };
  });
}

function offsetsListing(views: readonly GroupView[], lags: ReadonlyMap<string, GroupLag>): Listing<OffsetRow> {
  const groups = views.map(({ group, rows, coverage }) => ({
    group,
    coverage,
    rows: withTimeLag(rows, lags.get(group.groupId)),
  }));
  return {
    rows: groups.flatMap(({ rows }) => rows),
    columns: [
      { header: 'GROUP', value: (row) => row.group },
      { header: 'TOPIC', value: (row) => row.topic },
      { header: 'PARTITION', align: 'right', value: (row) => row.partition },
      { header: 'LEADER EPOCH', align: 'right', value: (row) => row.leaderEpoch, wide: true },
      { header: 'CURRENT', align: 'right', value: (row) => row.currentOffset },
      { header: 'END', align: 'right', value: (row) => row.logEndOffset },
      {
        header: 'LAG',
        align: 'right',
        value: (row) => row.lag,
        tone: (row) => (row.lag === null ? 'dim' : row.lag > 0 ? 'warn' : 'good'),
      },
      {
        header: 'TIME LAG',
        align: 'right',
        value: (row) => secondsText(row.lagSeconds),
        tone: (row) => (row.warnings.length > 0 ? 'warn' : 'plain'),
      },
      { header: 'CLIENT', value: (row) => row.clientId },
      { header: 'HOST', value: (row) => row.host },
      { header: 'MEMBER', value: (row) => row.consumerId, wide: true },
    ],
    name: (row) => `${row.topic}-${row.partition}`,
    document: groups.map(({ group, rows, coverage }) => ({
      ...group,
      offsets: rows,
      totalLag: totalLagOf(rows, lags.get(group.groupId)),
      ...lagFieldsOf(lags.get(group.groupId)),
      ...coverage,
      protectedOffsets: lags.get(group.groupId)?.protectedOffsets ?? [],
    })),
  };
}

function totalLagOf(rows: readonly GroupRow[], measured: GroupLag | undefined): number | null {
  // Without rows, rely on the broker's measurement to tell whether the lag is unknown. There are no rows if the user is not
  // authorized to describe any of the group's topics.
  const isUnknown = rows.length === 0 ? measured?.lag === null : rows.some(({ lag }) => lag === null);
  return isUnknown ? null : rows.reduce((sum, row) => sum + (row.lag ?? 0), 0);
}

type MemberRow = GroupView['group']['members'][number] & { readonly group: string };

function membersListing(views: readonly GroupView[]): Listing<MemberRow> {
  // Classic groups have no member epochs or target assignments.
  const assigned: readonly Column<MemberRow>[] = [
    { header: 'EPOCH', align: 'right', value: (row) => row.assigned?.memberEpoch ?? null },
    {
      header: 'SHALL HAVE',
      value: (row) => (row.assigned === null ? null : partitionNames(row.assigned.targetPartitions)),
      wide: true,
    },
  ];
  return {
    rows: views.flatMap(({ group }) => group.members.map((member) => ({ group: group.groupId, ...member }))),
    columns: [
      { header: 'GROUP', value: (row) => row.group },
      { header: 'MEMBER', value: (row) => row.memberId },
      { header: 'INSTANCE', value: (row) => row.groupInstanceId, wide: true },
      { header: 'HOST', value: (row) => row.host },
      { header: 'CLIENT', value: (row) => row.clientId },
      { header: '#PARTITIONS', align: 'right', value: (row) => row.partitions.length },
      { header: 'ASSIGNMENT', value: (row) => partitionNames(row.partitions), wide: true },
      ...(hasEpochs(views) ? assigned : []),
      ...(views.some(({ group }) => group.type === 'streams') ? streamsColumns : []),
    ],
    name: (row) => row.memberId,
  };
}

const streamsColumns: readonly Column<MemberRow>[] = [
  { header: 'ACTIVE TASKS', value: (row) => row.streams?.activeTasks.join(',') ?? null },
  { header: 'STANDBY TASKS', value: (row) => row.streams?.standbyTasks.join(',') ?? null },
  { header: 'PROCESS', value: (row) => row.streams?.processId ?? null, wide: true },
  { header: 'ENDPOINT', value: (row) => row.streams?.endpoint ?? null, wide: true },
];

function partitionNames(partitions: MemberRow['partitions']): string {
  return partitions.map((one) => `${one.topic}-${one.partition}`).join(',');
}

function hasEpochs(views: readonly GroupView[]): boolean {
  return views.some(({ group }) => group.type === 'consumer' || group.type === 'streams');
}

function stateListing(views: readonly GroupView[]): Listing<GroupView['group']> {
  const epochs: readonly Column<GroupView['group']>[] = [
    { header: 'TYPE', value: (row) => row.type },
    { header: 'EPOCH', align: 'right', value: (row) => row.groupEpoch },
    { header: 'ASSIGNED', align: 'right', value: (row) => row.assignmentEpoch },
  ];
  return {
    rows: views.map(({ group }) => group),
    columns: [
      { header: 'GROUP', value: (row) => row.groupId },
      { header: 'COORDINATOR', align: 'right', value: (row) => row.coordinatorId },
      { header: 'ASSIGNOR', value: (row) => row.protocol },
      { header: 'STATE', value: (row) => row.state, tone: (row) => (row.state === 'Stable' ? 'good' : 'warn') },
      { header: '#MEMBERS', align: 'right', value: (row) => row.members.length },
      ...(hasEpochs(views) ? epochs : []),
    ],
    name: (row) => row.groupId,
  };
}
